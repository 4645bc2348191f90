package routes

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// mostFields limits how many fields of one request are read into [Request.Values].
const mostFields = 50

var (
	word = regexp.MustCompile(`[[:alnum:]]+`)
	// laterWord matches a separator and the word after it, such as ":ada" in credit:ada.
	laterWord = regexp.MustCompile(`[^[:alnum:]][[:alpha:]]+\*?`)
	// value matches an id, a name, an email address or a token.
	value = regexp.MustCompile(`[\w@.+-]+`)
	// fieldValue captures the text of a JSON field in group 1, or the text of a form field in group 2.
	fieldValue = regexp.MustCompile(`":\s*\[?\s*"([\w@.+ -]{1,100})"|(?:^|[?&])[\w%.\[\]-]+=([\w%@.+-]{1,100})`)
)

// idTracker follows ids through a recording: which request created an id, and which requests mention it.
type idTracker struct {
	creators map[string]int  // for each id that the service generated, the index of the request that created it
	keyWords map[string]bool // the words in the new keys of key-value stores so far
	words    idWords
}

func newIDTracker() *idTracker {
	return &idTracker{creators: map[string]int{}, keyWords: map[string]bool{}, words: idWords{}}
}

// track sets r.Rows and r.DependsOn, and adds the request's fields to r.Values. changes has the rows that r changed.
// The caller must pass the requests in the order of the recording.
func (t *idTracker) track(r *Request, changes []recorder.Change) {
	r.Values = append(r.Values, fieldValues(r)...)
	t.noteSentWords(r.Values)

	text := strings.Join(append(r.Texts(), r.Values...), " ")
	mentioned := value.FindAllString(text, -1)
	r.DependsOn = t.latestCreator(mentioned)
	for _, change := range changes {
		r.Rows = append(r.Rows, rowIdentity(change))
		if change.Old == nil {
			t.noteNewRow(change, r.Index, mentioned)
		}
	}
}

// fieldValues returns the texts in the fields of a request's query and body.
func fieldValues(r *Request) []string {
	var values []string
	for _, match := range fieldValue.FindAllStringSubmatch(r.Target+"&"+r.Beginning(), mostFields) {
		inJSON := match[1]
		inForm, _ := url.QueryUnescape(match[2]) // a malformed field counts as empty
		values = append(values, inJSON+inForm)
	}
	return values
}

// noteSentWords takes the words in values for ids. A word that a key had first belongs to the service, and is skipped.
func (t *idTracker) noteSentWords(values []string) {
	const shortestWord = 3
	for _, text := range values {
		for _, w := range word.FindAllString(text, -1) {
			if len(w) >= shortestWord && !t.keyWords[w] {
				t.words[contents.Pattern(w)] = true
			}
		}
	}
}

// latestCreator returns the index of the latest request that created one of ids, or -1.
func (t *idTracker) latestCreator(ids []string) int {
	latest := -1
	for _, id := range ids {
		if creator, known := t.creators[id]; known {
			latest = max(latest, creator)
		}
	}
	return latest
}

// noteNewRow records the generated ids and the words in the key of a new row. creator is the index of the request
// that inserted the row. The ids in mentioned came with that request, so the service has not generated them.
func (t *idTracker) noteNewRow(change recorder.Change, creator int, mentioned []string) {
	const shortestID = 12 // a shorter id may appear in a request by chance
	for _, id := range keyParts(change) {
		if _, known := t.creators[id]; known {
			continue
		}
		if len(id) >= shortestID && looksGenerated(id) && !slices.Contains(mentioned, id) {
			t.creators[id] = creator
		}
	}
	if change.OfKey {
		for _, w := range word.FindAllString(change.New[contents.KeyColumn], -1) {
			t.keyWords[w] = true
		}
	}
}

// keyParts splits the key of a new row at its separators: cart:ada has the parts "cart" and "ada".
func keyParts(change recorder.Change) []string {
	var parts []string
	for _, column := range change.Key {
		parts = append(parts, value.FindAllString(change.New[column], -1)...)
	}
	return parts
}

// rowIdentity returns a string that is equal for all changes of one row.
func rowIdentity(change recorder.Change) string {
	row := change.New
	if row == nil {
		row = change.Old
	}
	identity := change.Table
	for _, column := range change.Key {
		identity += "\x00" + row[column]
	}
	return identity
}

// idWords is the set of words that may be ids, because the tests sent them as values. Their numbers are replaced by *.
type idWords map[string]bool

// generalize replaces the set's words in a key pattern by *. The pattern's first word is a namespace, and always stays.
func (ids idWords) generalize(pattern string) string {
	return laterWord.ReplaceAllStringFunc(pattern, func(match string) string {
		separator := match[:1]
		if ids[match[1:]] {
			return separator + "*"
		}
		return match
	})
}
