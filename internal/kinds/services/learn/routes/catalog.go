// Package routes learns what an application does from the requests that its own tests have sent. It names the route of
// each request, and groups the requests of a route into operations. It touches no process, server or clock.
package routes

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Catalog holds the recorded requests of an application, grouped into operations.
type Catalog struct {
	Requests   []*Request   // in the order of the recording
	Operations []*Operation // in the order of their first requests

	idWords     idWords
	chosenWords idWords             // those of idWords that only origins has found
	renamed     map[string][]string // the routes that each former name stands for
	routine     routine
}

// Request is a recorded request, with what the catalog has learnt about it.
// Its Calls have generalized keys, and are corrected for parallel tests, so they may differ from those in the recording.
type Request struct {
	recorder.Exchange

	Index int    // the position in the recording, from 0
	Path  string // such as "/orders/{id}/pay"
	Route string // such as "POST /orders/{id}/pay"
	// FormerRoute is the name of the route in a baseline without a scope.
	FormerRoute string
	// Operation is nil if a read, such as that of an image, or a request with a wrong method made no call.
	Operation *Operation

	// Rows has an opaque identity for each row that the request changed.
	Rows []string
	// Values has the ids in the path, and the texts in the fields of the query and the body.
	Values []string
	// DependsOn is the index of the latest request that created an id which this request mentions, or -1.
	DependsOn int
	// Replayed has the compared changes of the request's replay in [Catalog.Survey]. It is nil without such a replay.
	Replayed []contents.Change
	// Change tells the user how a derived request differs from the recording. It is "" for a recorded request.
	Change string
	// Steps is nil unless the request stands for a sequence, whose last step it is. Label then names that sequence.
	Steps []request.Step
	Label string

	changed  bool     // the request changed data, or called a server whose data cannot be read
	lasting  []string // the tables and keys that changed until the next request, without the keys that expire
	segments []segment
	outline  string // equal for requests with the same write commands and class of status
}

// New returns the catalog of a recording. hide masks the secrets in a route. New does not modify exchanges or their calls.
func New(exchanges []recorder.Exchange, hide func(string) string) *Catalog {
	c := &Catalog{chosenWords: idWords{}, renamed: map[string][]string{}}
	origins := newOrigins(exchanges)
	namer := newNamer(hide)
	ids := newIDTracker()
	for i, exchange := range exchanges {
		r := &Request{Exchange: exchange, Index: i}
		changes := r.Changes()
		r.changed = changes != nil || slices.ContainsFunc(r.Calls, mayChangeUnseen)
		r.lasting = lastingTables(changes)
		if r.isWebSocket() {
			r.Obstacle = "it opens a WebSocket, whose messages are not raced"
		}
		namer.name(r, changes)
		origins.add(r, changes)
		ids.track(r, changes)
		c.Requests = append(c.Requests, r)
	}
	c.idWords = ids.words
	origins.apply(c.Requests)
	for _, r := range c.Requests {
		c.setRoute(r, hide)
	}
	maps.Copy(c.idWords, c.chosenWords)
	c.generalizeCalls()
	returnStrayWrites(c.Requests)
	c.routine = findRoutine(c.Requests)
	c.Operations = groupIntoOperations(c.Requests, c.routine)
	c.nameOperations()
	return c
}

// setRoute names a request whose segments have been decided.
func (c *Catalog) setRoute(r *Request, hide func(string) string) {
	r.Path = hide(joinSegments(r.segments))
	r.Route = strings.TrimSpace(r.Method + " " + r.Path + " " + hide(r.Action()))
	if !slices.Contains(c.renamed[r.FormerRoute], r.Route) {
		c.renamed[r.FormerRoute] = append(c.renamed[r.FormerRoute], r.Route)
	}
	for _, s := range r.segments {
		if !s.isID || r.isRefused() || slices.Contains(r.Values, s.word) {
			continue
		}
		r.Values = append(r.Values, s.word)
		for _, part := range word.FindAllString(s.word, -1) {
			c.chosenWords[part] = true
		}
	}
	r.segments = nil
}

// generalizeCalls replaces the calls of each request by clones whose keys have * for their ids.
// Requests that shared a call also share its clone, to save memory.
func (c *Catalog) generalizeCalls() {
	clones := map[*servicelog.Call]*servicelog.Call{}
	for _, r := range c.Requests {
		r.Calls = slices.Clone(r.Calls)
		for i, call := range r.Calls {
			if clones[call] == nil {
				clones[call] = new(*call)
				clones[call].Generalize(c.Generalize)
			}
			r.Calls[i] = clones[call]
		}
	}
}

// Generalize replaces the ids in a key pattern by *. If the tests have sent the name "ada", credit:ada becomes credit:*.
// [contents.Pattern] cannot recognize such an id, because the id has only letters.
func (c *Catalog) Generalize(pattern string) string { return c.idWords.generalize(pattern) }

// Routes returns the distinct routes of all operations, sorted by path and then by method.
func (c *Catalog) Routes() []string {
	var all []string
	for _, o := range c.Operations {
		all = append(all, o.Route)
	}
	path := func(route string) string { return route[strings.Index(route, " "):] }
	slices.SortFunc(all, func(a, b string) int {
		return cmp.Or(strings.Compare(path(a), path(b)), strings.Compare(a, b))
	})
	return slices.Compact(all)
}

func (r *Request) isWebSocket() bool { return r.Status == http.StatusSwitchingProtocols }

func (r *Request) isRefused() bool { return r.Status >= http.StatusBadRequest }

// isTurnedAway reports whether the service refused the request before any call to a server.
func (r *Request) isTurnedAway() bool { return r.isRefused() && len(r.Calls) == 0 }

// isSafe reports whether HTTP defines the request's method as read-only.
func (r *Request) isSafe() bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodOptions
}

// shouldWrite reports whether the method and the status suggest a write, as a POST with 201 does.
func (r *Request) shouldWrite() bool { return !r.isSafe() && !r.isRefused() }
