package tour

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file finds the ids in requests. A route must have the same name when the tests make other ids.

// Parameter stands for an id in a path.
const Parameter = "{id}"

var (
	word = regexp.MustCompile(`[[:alnum:]]+`)
	// value matches an id, a name, an address or a token.
	value = regexp.MustCompile(`[\w@.+-]+`)
	// sentValue matches the text in a field of JSON or of a form.
	sentValue = regexp.MustCompile(`":\s*\[?\s*"([\w@.+ -]{1,100})"|(?:^|[?&])[\w%.\[\]-]+=([\w%@.+-]{1,100})`)
	// wordWithDigit matches the fixed segments of paths that have a digit, such as v2, v1beta1, 2fa and oauth2.
	wordWithDigit = regexp.MustCompile(`^(?:v\d[a-z\d.]{0,7}|2fa|oauth\d|[sS]3)$`)
	// pathInQuery matches the target of a service with a single script, such as /index.php?route=/orders.
	pathInQuery = regexp.MustCompile(`^((?:/[^?]*\.php|/)\?)(?:[^#]*?&)?(\w+=/[^&]*)`)
	extension   = regexp.MustCompile(`\.[a-z]{2,5}$`)
)

// looksGenerated reports whether a segment of a path has a digit, an address or a token.
func looksGenerated(segment string) bool {
	return !wordWithDigit.MatchString(segment) && strings.ContainsAny(segment, "0123456789@") || contents.Pattern(segment) == "*" && len(segment) >= 16
}

// reader follows a recording, and remembers where each value has first appeared.
type reader struct {
	stored map[string][]string // the tables of the values in new rows
	fixed  map[string]bool     // the segments that a path had before any row did
	taken  map[string]bool     // the path prefixes that are known to end in a parameter
	made   map[string]int      // the ids that the service has generated, with the places of their requests
	inKeys map[string]bool     // the words that keys have had
	ids    words
}

func newReader(ids words) *reader {
	return &reader{stored: map[string][]string{}, fixed: map[string]bool{}, taken: map[string]bool{}, made: map[string]int{}, inKeys: map[string]bool{}, ids: ids}
}

// read completes an exchange. It must be called with each in turn.
func (r *reader) read(e *Exchange) {
	changes := e.Changes()
	e.changed = changes != nil || slices.ContainsFunc(e.Calls, func(c *servicelog.Call) bool { return c.Server == servicelog.API || c.Protocol == "" })
	for _, c := range changes { // a PUT names its new row itself
		for column, text := range c.New {
			if e.Method == http.MethodPut && !c.OfKey && c.Old == nil && (e.Status == http.StatusCreated || slices.Contains(c.Key, column)) {
				r.store(text, c.Table)
			}
		}
	}
	r.readPath(e)
	for _, m := range sentValue.FindAllStringSubmatch(e.Target+"&"+e.Beginning(), mostNames) {
		sent, _ := url.QueryUnescape(m[2]) // it may be in JSON instead
		e.names = append(e.names, m[1]+sent)
	}
	for _, name := range e.names {
		for _, w := range word.FindAllString(name, -1) {
			if len(w) > 2 && !r.inKeys[w] {
				r.ids[contents.Pattern(w)] = true
			}
		}
	}
	mentioned := value.FindAllString(strings.Join(append(e.Texts(), e.names...), " "), -1)
	e.needs = -1
	for _, id := range mentioned {
		if place, known := r.made[id]; known {
			e.needs = max(e.needs, place)
		}
	}
	for _, c := range changes {
		r.readChange(e, c, mentioned)
	}
}

// mostNames limits the values and the rows by which a request is linked to others.
const mostNames = 50

// readPath takes a segment for a parameter if it looks generated, or if it came from data that the request uses.
func (r *reader) readPath(e *Exchange) {
	path, _, _ := strings.Cut(e.Target, "?")
	if m := pathInQuery.FindStringSubmatch(strings.ReplaceAll(e.Target, "%2F", "/")); m != nil {
		path = m[1] + m[2]
	}
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		segment, _ = url.PathUnescape(segment) // the proxy has parsed the path
		ending := extension.FindString(segment)
		if strings.Contains(segment, "@") {
			ending = ""
		}
		id := strings.TrimSuffix(segment, ending)
		isData := func(text string) bool {
			return !r.fixed[text] && slices.ContainsFunc(e.Calls.Objects(), func(name string) bool { return slices.Contains(r.stored[text], bare(name)) })
		}
		if place := strings.Join(segments[:i], "/") + "/" + id; r.taken[place] || looksGenerated(id) || isData(id) || isData(segment) {
			r.taken[place] = true
			segments[i], e.names = Parameter+ending, append(e.names, id)
		} else if r.stored[segment] == nil {
			r.fixed[segment] = true
		}
	}
	e.Path = strings.Join(segments, "/")
}

func (r *reader) store(text, table string) {
	const longest = 100
	if text != "" && len(text) <= longest && !looksGenerated(text) && !slices.Contains(r.stored[text], bare(table)) {
		r.stored[text] = append(r.stored[text], bare(table))
	}
}

// readChange notes a row that a request has changed. mentioned has the values in that request.
func (r *reader) readChange(e *Exchange, c Change, mentioned []string) {
	const shortestID = 12 // a shorter one may be in a request by chance
	row, identity := c.New, c.Table
	if row == nil {
		row = c.Old
	}
	var keys []string
	for _, column := range c.Key {
		identity, keys = identity+"\x00"+row[column], append(keys, value.FindAllString(row[column], -1)...)
	}
	if e.rows = append(e.rows, identity); c.Old != nil {
		return
	}
	for _, id := range keys {
		if _, known := r.made[id]; !known && len(id) >= shortestID && looksGenerated(id) && !slices.Contains(mentioned, id) {
			r.made[id] = e.place
		}
	}
	for _, text := range row {
		r.store(text, c.Table)
	}
	if c.OfKey {
		for _, w := range word.FindAllString(row[contents.KeyColumn], -1) {
			r.inKeys[w] = true
		}
		for _, part := range keys[min(1, len(keys)):] { // the first part says what the key is for
			r.store(part, c.Table)
		}
	}
}

// words has the words in the values that the tests have sent, as [contents.Pattern] spells them.
type words map[string]bool

// laterWord matches a word in a pattern that is not its first.
var laterWord = regexp.MustCompile(`[^[:alnum:]][[:alpha:]]+\*?`)

func (ids words) generalize(pattern string) string {
	return laterWord.ReplaceAllStringFunc(pattern, func(match string) string {
		if ids[match[1:]] {
			return match[:1] + "*"
		}
		return match
	})
}
