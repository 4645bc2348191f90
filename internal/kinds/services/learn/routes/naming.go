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

var (
	// wordWithDigit matches path segments that are fixed although they have a digit, such as v2, v1beta1, 2fa and oauth2.
	wordWithDigit = regexp.MustCompile(`^(?:v\d[a-z\d.]{0,7}|2fa|oauth\d|[sS]3)$`)
	// pathInQuery matches a target whose query holds the real path, such as /index.php?route=/orders.
	pathInQuery   = regexp.MustCompile(`^((?:/[^?]*\.php|/)\?)(?:[^#]*?&)?(\w+=/[^&]*)`)
	fileExtension = regexp.MustCompile(`\.[a-z]{2,5}$`)
)

// namer decides which segments of a path are parameters. A segment is a parameter if it looks generated, or if it
// first appeared in a new row of a table that the request uses.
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

// name sets r.Path and r.Route, and adds the ids in the path to r.Values. changes has the rows that r changed.
// The caller must pass the requests in the order of the recording.
func (n *namer) name(r *Request, changes []recorder.Change) {
	if r.Method == http.MethodPut {
		n.storeChosenIDs(r.Status, changes)
	}
	path, ids := n.replaceParameters(r)
	r.Values = append(r.Values, ids...)
	r.Path = n.hide(path)
	r.Route = strings.TrimSpace(r.Method + " " + r.Path + " " + n.hide(r.Recorded.Operation()))
	for _, change := range changes {
		if change.Old == nil {
			n.storeNewRow(change)
		}
	}
}

// replaceParameters returns the path of r with {id} for each parameter, and the ids that were replaced.
func (n *namer) replaceParameters(r *Request) (path string, ids []string) {
	segments := strings.Split(pathOf(r.Target), "/")
	for i, escaped := range segments {
		segment, _ := url.PathUnescape(escaped) // the proxy has already parsed the path
		id, extension := splitExtension(segment)
		prefix := strings.Join(segments[:i], "/") + "/" + id
		isObvious := n.parameters[prefix] || looksGenerated(id)
		if isObvious || n.comesFromData(id, r.Calls) || n.comesFromData(segment, r.Calls) {
			n.parameters[prefix] = true
			segments[i] = Parameter + extension
			ids = append(ids, id)
		} else if n.tables[segment] == nil {
			n.fixed[segment] = true
		}
	}
	return strings.Join(segments, "/"), ids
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
	const shortestToken = 16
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
