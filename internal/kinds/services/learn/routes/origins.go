package routes

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file corrects the namer's guesses with the whole recording. A word in a path is an id only if the tests or the
// data made it. So "step1" in /checkout/step1 stays, and "kqzabc" in POST /teams/kqzabc becomes an id.

// writtenWord matches a word with a short number as people write it, such as step1, b2b, 3ds, i18n or the version 3.1.
var writtenWord = regexp.MustCompile(`^(?:\d{1,2}(?:\.\d{1,2}){1,2}|[a-z][a-z_.-]*\d{1,3}[a-z_.-]*|\d{1,2}[a-z][a-z_-]*)$`)

// segment is a part of a request's path.
type segment struct {
	escaped   string // as it was sent
	word      string // unescaped, and without its extension
	extension string
	prefix    string // the path up to and including word
	isID      bool
}

// origins collects the evidence that the words in paths are ids.
type origins struct {
	inPaths map[string]bool // the words of all paths; no other value needs to be remembered
	stored  map[string]bool // the words that the data or a field of a request had before any path
	inRoute map[string]bool // the words that a path had first, and to which the service did not answer 404
	ids     map[string]bool // the prefixes that end in an id

	// chosen has the prefixes whose last word their own request has stored outside a key. A later request must confirm them.
	chosen map[string]choice
}

// choice says which request has stored the last word of its path, and in which tables.
type choice struct {
	request *Request
	tables  []string
}

func newOrigins(exchanges []recorder.Exchange) *origins {
	o := &origins{
		inPaths: map[string]bool{},
		stored:  map[string]bool{},
		inRoute: map[string]bool{},
		ids:     map[string]bool{},
		chosen:  map[string]choice{},
	}
	for _, e := range exchanges {
		for _, s := range segmentsOf(e.Target) {
			o.inPaths[s.word] = true
		}
	}
	return o
}

// add takes the evidence of a request that the namer has named. The caller must keep the order of the recording.
func (o *origins) add(r *Request, changes []recorder.Change) {
	for i, s := range r.segments {
		if s.word != "" && o.showsID(r, i, changes) {
			o.ids[s.prefix] = true
		} else if r.Status != http.StatusNotFound && !o.stored[s.word] {
			o.inRoute[s.word] = true
		}
	}
	o.store(fieldValues(r))
	for _, change := range changes {
		o.store(valuesOf(change))
	}
}

func (o *origins) store(values []string) {
	for _, text := range values {
		if o.inPaths[text] && !o.inRoute[text] {
			o.stored[text] = true
		}
	}
}

// showsID reports whether r proves that its segment i is an id.
func (o *origins) showsID(r *Request, i int, changes []recorder.Change) bool {
	s := r.segments[i]
	if !s.isID {
		return o.isChosenName(r, i, changes)
	}
	isToken := len(s.word) >= shortestToken && contents.Pattern(s.word) == "*"
	isFile := s.extension != ""
	if isToken || isFile || !writtenWord.MatchString(s.word) {
		return true
	}
	wasAnswered := slices.Contains(r.AnsweredIDs, s.word) && !o.inRoute[s.word]
	isInRow := slices.ContainsFunc(changes, func(c recorder.Change) bool { return slices.Contains(valuesOf(c), s.word) })
	return o.stored[s.word] || wasAnswered || isInRow
}

// isChosenName reports whether segment i, which looks like an ordinary word, is a name that the tests have chosen.
// It is not enough that r stores the word: an audit log stores "cancel" for POST /orders/1/cancel.
func (o *origins) isChosenName(r *Request, i int, changes []recorder.Change) bool {
	s := r.segments[i]
	namesTable := func(c *servicelog.Call) bool { return c.IsSQL() && isNamedAfter(strings.Join(c.Objects, " "), s.word) }
	if i <= 1 || slices.ContainsFunc(r.Calls, namesTable) {
		return false
	}
	if first, found := o.chosen[s.prefix]; found && first.isConfirmedBy(r) {
		return true
	}
	var tables []string
	for _, c := range changes {
		if !slices.Contains(valuesOf(c), s.word) {
			continue
		}
		if o.identifies(r, i, c) {
			return true
		}
		if c.Old == nil && !c.OfKey {
			tables = append(tables, c.Table)
		}
	}
	if isLast(r.segments, i) && tables != nil && !o.inRoute[s.word] {
		o.chosen[s.prefix] = choice{request: r, tables: tables}
	}
	return false
}

// identifies reports whether segment i of a path selects a changed row or key, which has the segment's word as a value.
func (o *origins) identifies(r *Request, i int, c recorder.Change) bool {
	path := r.segments
	name := path[i].word
	collection := path[i-1].word
	key := keyValues(c)
	switch {
	case c.OfKey: // /carts/ada fits cart:ada, but /api/orders does not fit queue:orders
		namespace, _, found := strings.Cut(c.Table, name)
		return found && !c.Expires && isNamedAfter(namespace, collection)
	case isTableOf(c.Table, collection) && r.looksInto(c.Table): // /teams/red, but not /payments/card, which only inserts
		return true
	case c.Old != nil && o.stored[name]: // the namer misses a name that the tests looked up before they created it
		return true
	case isLast(path, i):
		return c.Old == nil && slices.Equal(key, []string{name})
	}
	return slices.Contains(key, name) && !path[i+1].isID
}

// isNamedAfter reports whether the name of a table or a key has a word of a path, as shop_order has "orders".
func isNamedAfter(name, pathWord string) bool {
	singular := func(w string) string { return strings.TrimSuffix(strings.ToLower(w), "s") }
	return slices.ContainsFunc(word.FindAllString(name, -1), func(w string) bool { return singular(w) == singular(pathWord) })
}

func isTableOf(table, collection string) bool {
	return isNamedAfter(table[strings.LastIndexAny(table, "._")+1:], collection)
}

func isLast(path []segment, i int) bool {
	return !slices.ContainsFunc(path[i+1:], func(later segment) bool { return later.word != "" })
}

// isConfirmedBy reports whether later is another kind of request that looks into a table with the chosen word.
func (c choice) isConfirmedBy(later *Request) bool {
	return later.FormerRoute != c.request.FormerRoute && slices.ContainsFunc(c.tables, later.looksInto)
}

// looksInto reports whether the request has used a table for more than an insert.
func (r *Request) looksInto(table string) bool {
	return slices.ContainsFunc(r.Calls, func(c *servicelog.Call) bool { return !c.Does.Any(fact.Inserts) && c.Uses(table) })
}

// keyValues returns the values that identify a row. For a key such as cart:ada, it leaves out the namespace.
func keyValues(c recorder.Change) (values []string) {
	for _, column := range c.Key {
		values = append(values, cmp.Or(c.New[column], c.Old[column]))
	}
	if !c.OfKey {
		return values
	}
	parts := value.FindAllString(strings.Join(values, " "), -1)
	return parts[min(1, len(parts)):]
}

// valuesOf returns the values by which a request may have found or named a row. An updated value is none of them.
func valuesOf(c recorder.Change) []string {
	values := keyValues(c)
	for column, text := range c.Old {
		if c.New == nil || c.New[column] == text {
			values = append(values, text)
		}
	}
	if c.Old == nil {
		values = slices.AppendSeq(values, maps.Values(c.New))
	}
	return values
}

// apply decides which segments of the requests are ids.
func (o *origins) apply(requests []*Request) {
	templates := map[string]*Request{} // a request for each path of which the service has accepted one
	for _, r := range requests {
		for i, s := range r.segments {
			r.segments[i].isID = o.ids[s.prefix]
		}
		if path := joinSegments(r.segments); !r.isRefused() && strings.Contains(path, Parameter) {
			templates[path] = r
		}
	}
	paths := slices.Sorted(maps.Keys(templates))
	for _, r := range requests {
		if r.isRefused() {
			for _, path := range paths {
				adoptIDs(r, templates[path])
			}
		}
	}
}

// adoptIDs gives a refused request the ids of an accepted one whose path fits, because no data has an id that does not exist.
// A plain word needs a 404: POST /users/login with a 401 does not belong to POST /users/{id}.
func adoptIDs(refused, accepted *Request) {
	fits := func(s, model segment) bool {
		isUnknown := refused.Status == http.StatusNotFound && s.word != ""
		mayBeID := s.isID || looksGenerated(s.word) || isUnknown
		return s.escaped == model.escaped || (model.isID && mayBeID)
	}
	if !slices.EqualFunc(refused.segments, accepted.segments, fits) {
		return
	}
	for i, model := range accepted.segments {
		if model.isID {
			refused.segments[i].isID = true
		}
	}
}
