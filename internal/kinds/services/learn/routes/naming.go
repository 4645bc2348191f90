package routes

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file names the route of a request: POST /orders/17/pay has the route "POST /orders/{id}/pay".
// Baselines store these names, so a route must keep its name when the tests generate other ids.

// Parameter stands for an id in a path.
const Parameter = "{id}"

// shortestToken is the length from which a run of letters can be told from a word.
const shortestToken = 16

var (
	// wordWithDigit matches path segments that are fixed although they have a digit, such as v2, v1beta1, 2fa and oauth2.
	wordWithDigit = regexp.MustCompile(`^(?:v\d[a-z\d.]{0,7}|2fa|oauth\d|[sS]3)$`)
	// pathInQuery matches a target whose query holds the real path, such as /index.php?route=/orders.
	pathInQuery   = regexp.MustCompile(`^((?:/[^?]*\.php|/)\?)(?:[^#]*?&)?(\w+=/[^&]*)`)
	fileExtension = regexp.MustCompile(`\.[a-z]{2,5}$`)
)

// namer makes the first guess at which segments of a path are parameters, and origins.go corrects it. A segment
// is a parameter if it looks generated, or if it first appeared in a new row of a table that the request uses.
//
// For example, a sign-up inserts "ada" into users. Then POST /users/ada/follow reads that table, so "ada" is a parameter.
// "follow" stays fixed even if an audit log stores that word later, because a path had the word first.
type namer struct {
	hide       func(string) string
	tables     map[string][]string // for each value in a new row, the tables that have stored the value
	fixed      map[string]bool     // the segments that appeared in a path before any row had them
	parameters map[string]bool     // the path prefixes that are known to end in a parameter, such as /users/ada
}

func newNamer(hide func(string) string) *namer {
	return &namer{hide: hide, tables: map[string][]string{}, fixed: map[string]bool{}, parameters: map[string]bool{}}
}

// name sets r.segments and r.FormerRoute, and adds the ids in the path to r.Values. changes has the rows that r changed.
// The caller must pass the requests in the order of the recording.
func (n *namer) name(r *Request, changes []recorder.Change) {
	if r.Method == http.MethodPut {
		n.storeChosenIDs(r.Status, changes)
	}
	n.findParameters(r)
	r.FormerRoute = strings.TrimSpace(r.Method + " " + n.hide(joinSegments(r.segments)) + " " + n.hide(r.Recorded.Operation()))
	for _, change := range changes {
		if change.Old == nil {
			n.storeNewRow(change)
		}
	}
}

func (n *namer) findParameters(r *Request) {
	r.segments = segmentsOf(r.Target)
	for i, s := range r.segments {
		whole := s.word + s.extension
		isObvious := n.parameters[s.prefix] || looksGenerated(s.word)
		if isObvious || n.comesFromData(s.word, r.Calls) || n.comesFromData(whole, r.Calls) {
			n.parameters[s.prefix] = true
			r.segments[i].isID = true
			r.Values = append(r.Values, s.word)
		} else if n.tables[whole] == nil {
			n.fixed[whole] = true
		}
	}
}

// segmentsOf splits the path of a target. The first segment is what precedes the first slash.
func segmentsOf(target string) (segments []segment) {
	before := ""
	for escaped := range strings.SplitSeq(pathOf(target), "/") {
		whole, _ := url.PathUnescape(escaped) // the proxy has already parsed the path
		s := segment{escaped: escaped}
		s.word, s.extension = splitExtension(whole)
		s.prefix = before + s.word
		segments = append(segments, s)
		before += escaped + "/"
	}
	return segments
}

// joinSegments returns a path with {id} for each id.
func joinSegments(segments []segment) string {
	parts := make([]string, len(segments))
	for i, s := range segments {
		parts[i] = s.escaped
		if s.isID {
			parts[i] = Parameter + s.extension
		}
	}
	return strings.Join(parts, "/")
}

// pathOf returns the part of a request's target that selects the route.
func pathOf(target string) string {
	if match := pathInQuery.FindStringSubmatch(strings.ReplaceAll(target, "%2F", "/")); match != nil {
		return match[1] + match[2]
	}
	path, _, _ := strings.Cut(target, "?")
	return path
}

// splitExtension splits "17.json" into "17" and ".json". An email address stays whole.
func splitExtension(segment string) (base, extension string) {
	if strings.Contains(segment, "@") {
		return segment, ""
	}
	extension = fileExtension.FindString(segment)
	return strings.TrimSuffix(segment, extension), extension
}

// looksGenerated reports whether text has a digit, or is an email address or a long token. Words such as v2 are exempt.
func looksGenerated(text string) bool {
	if strings.ContainsAny(text, "0123456789@") && !wordWithDigit.MatchString(text) {
		return true
	}
	return len(text) >= shortestToken && contents.Pattern(text) == "*"
}

// comesFromData reports whether text appeared in a row before any path had it, and one of calls uses that row's table.
func (n *namer) comesFromData(text string, calls servicelog.Calls) bool {
	if n.fixed[text] {
		return false
	}
	return slices.ContainsFunc(calls.Objects(), func(table string) bool {
		return slices.Contains(n.tables[text], schema.Fold(table))
	})
}

// storeChosenIDs remembers the values that may identify the rows which a PUT has inserted.
// The client chooses such an id, so "intro" in PUT /docs/intro is a parameter although no earlier row has it.
func (n *namer) storeChosenIDs(status int, changes []recorder.Change) {
	for _, change := range changes {
		if change.OfKey || change.Old != nil {
			continue
		}
		for column, text := range change.New {
			if status == http.StatusCreated || slices.Contains(change.Key, column) {
				n.store(text, change.Table)
			}
		}
	}
}

// storeNewRow remembers the values of an inserted row or key, because later paths may use them as ids.
func (n *namer) storeNewRow(change recorder.Change) {
	for _, text := range change.New {
		n.store(text, change.Table)
	}
	if !change.OfKey {
		return
	}
	for i, part := range keyParts(change) {
		if i > 0 { // the first part is a namespace, such as cart in cart:ada
			n.store(part, change.Table)
		}
	}
}

// store remembers that table has the value text. A value that looks generated needs no entry: it is always a parameter.
func (n *namer) store(text, table string) {
	const longestID = 100
	if text == "" || len(text) > longestID || looksGenerated(text) {
		return
	}
	table = schema.Fold(table)
	if !slices.Contains(n.tables[text], table) {
		n.tables[text] = append(n.tables[text], table)
	}
}
