// Package tour plans the test of a whole application from the requests that its own tests have sent. It names their
// routes, sorts them into kinds, and chooses which of them meet in which data. It touches no process, server or clock.
package tour

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Exchange is a recorded request, with what has followed it until the next one began.
type Exchange struct {
	request.Recorded
	Status  int // 0 if there was no answer
	Sent    time.Time
	Calls   servicelog.Calls // one of each sort, without the background
	Changes func() []Change  // they include what the tests have written themselves
	Pending []*Exchange      // the latest of the earlier requests that had no answer yet
	// Obstacle says why the request cannot be sent again in its data, or is "".
	Obstacle string

	Path  string // with {id} for its parameters; [New] sets it
	Route string // likewise

	place   int // in the recording
	kind    *Kind
	changed bool     // it has changed data, or has called a server whose data cannot be read
	rows    []string // the rows that it has changed
	names   []string // the ids and values that it mentions
	needs   int      // the place of the last request that has made an id which it mentions, or -1
	needed  bool     // a later request mentions an id that it has made
}

// Change is a row or a key that has changed.
type Change struct {
	contents.Change
	OfKey bool
}

// Kind stands for the requests of one route that do the same.
type Kind struct {
	Route     string
	Exchanges []*Exchange // in their order
	// Changed says that its requests change data. The others read, or were refused.
	Changed bool
	// Pause is the longest silence before a call that follows the answer, or 0 if there is no such call.
	Pause time.Duration
	// Suspects are routes that were left out of the survey, and whose late work may have been recorded with this kind.
	Suspects []string

	name    string          // is the same for each run of the tests
	effects map[string]bool // the commands with which it wrote during the tests
	footprint
}

// Refused reports whether the kind's requests got a status of 400 or more.
func (k *Kind) Refused() bool { return k.Exchanges[0].Status >= http.StatusBadRequest }

// MayChange reports whether the kind's requests change data, or might in other data.
func (k *Kind) MayChange() bool { return k.Changed || !isSafe(k.Exchanges[0].Method) }

func isSafe(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

// Tour holds the recorded requests of an application, grouped into kinds.
type Tour struct {
	Kinds []*Kind // in the order of their first requests

	exchanges []*Exchange
	ids       words
	routine   routine
}

// New sorts the requests of a recording into kinds. hide masks the secrets in a route.
func New(exchanges []*Exchange, hide func(string) string) *Tour {
	t := &Tour{exchanges: exchanges, ids: words{}}
	r := newReader(t.ids)
	for i, e := range exchanges {
		e.place = i
		r.read(e)
		e.Path = hide(e.Path)
		e.Route = strings.TrimSpace(e.Method + " " + e.Path + " " + hide(e.Operation()))
	}
	general := map[*servicelog.Call]*servicelog.Call{}
	for _, e := range exchanges {
		for i, c := range e.Calls {
			if general[c] == nil {
				general[c] = new(*c)
				general[c].Generalize(t.Generalize)
			}
			e.Calls[i] = general[c]
		}
	}
	returnWrites(exchanges)
	t.routine = routineOf(exchanges)
	t.sort()
	return t
}

// sort gives each request that may have used data its kind.
func (t *Tour) sort() {
	kinds := map[string]*Kind{}
	for _, e := range t.exchanges {
		if e.Status == http.StatusSwitchingProtocols || len(e.Calls) == 0 && (isSafe(e.Method) || e.Status >= http.StatusBadRequest) {
			continue
		}
		calls := t.routine.own(e, e.Calls)
		effects := effectsOf(calls)
		changed := e.changed && len(effects) > 0
		signature := fmt.Sprintf("%s\n%t %d %q", e.Route, !changed, e.Status/100, slices.Sorted(maps.Keys(effects)))
		if kinds[signature] == nil {
			kinds[signature] = &Kind{Route: e.Route, Changed: changed, effects: effects, footprint: newFootprint()}
			t.Kinds = append(t.Kinds, kinds[signature])
		}
		e.kind = kinds[signature]
		e.kind.Exchanges = append(e.kind.Exchanges, e)
		e.kind.add(calls)
	}
	taken := map[string]int{}
	for _, signature := range slices.Sorted(maps.Keys(kinds)) { // parallel tests have another order each time
		k := kinds[signature]
		k.name = strings.Join(word.FindAllString(strings.ToLower(k.Route), -1), "-")
		if taken[k.name]++; taken[k.name] > 1 {
			k.name += fmt.Sprint(".", taken[k.name])
		}
	}
}

// Generalize replaces the ids that the tests have made in the pattern of a key by *. [contents.Pattern] alone
// takes an id for a word if it happens to have only letters.
func (t *Tour) Generalize(pattern string) string { return t.ids.generalize(pattern) }

// HasWebSockets reports whether the service has accepted a WebSocket.
func (t *Tour) HasWebSockets() bool {
	return slices.ContainsFunc(t.exchanges, func(e *Exchange) bool { return e.Status == http.StatusSwitchingProtocols })
}

// hasEffect reports whether a call may have changed data.
func hasEffect(c *servicelog.Call) bool {
	return !c.Failed && (c.Role == servicelog.Writes || c.Does.Any(fact.Writes)) && !c.HadNoEffect() || c.Does.Any(fact.Unknown)
}

// effectsOf returns the commands of the calls that may have changed data.
func effectsOf(calls servicelog.Calls) map[string]bool {
	effects := map[string]bool{}
	for _, c := range calls.Where(hasEffect) {
		effects[c.Command] = true
	}
	return effects
}

// samples returns the requests that can stand for the kind: the first and the last, whose token is the youngest.
func (k *Kind) samples() []*Exchange {
	first := slices.IndexFunc(k.Exchanges, func(e *Exchange) bool { return e.Obstacle == "" })
	if first < 0 {
		return nil
	}
	if last := k.Exchanges[len(k.Exchanges)-1]; last.Obstacle == "" && last != k.Exchanges[first] {
		return []*Exchange{k.Exchanges[first], last}
	}
	return k.Exchanges[first : first+1]
}

// footprint has the tables and keys that a kind of request uses.
type footprint struct{ named, written map[string]bool }

func newFootprint() footprint { return footprint{named: map[string]bool{}, written: map[string]bool{}} }

// bare returns the name of a table as calls and changes both spell it.
func bare(name string) string { return strings.ToLower(name[strings.LastIndex(name, ".")+1:]) }

func (f footprint) write(name string) { f.named[bare(name)], f.written[bare(name)] = true, true }

func (f footprint) add(calls servicelog.Calls) {
	for _, c := range calls.Where(func(c *servicelog.Call) bool { return c.Server != servicelog.API }) {
		for _, name := range c.Objects {
			f.named[bare(name)] = true
		}
		for _, name := range c.Written {
			f.write(name)
		}
	}
}

// affects reports whether f writes something that another footprint names.
func (f footprint) affects(other footprint) bool {
	for name := range f.written {
		if other.named[name] {
			return true
		}
	}
	return false
}

// Routes returns the routes that have reached a server, sorted by their paths.
func (t *Tour) Routes() (all []string) {
	for _, k := range t.Kinds {
		all = append(all, k.Route)
	}
	path := func(route string) string { return route[strings.Index(route, " "):] }
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(strings.Compare(path(a), path(b)), strings.Compare(a, b)) })
	return slices.Compact(all)
}
