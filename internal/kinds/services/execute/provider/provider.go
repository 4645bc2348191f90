// Package provider stands in for an outside API, such as a payment provider or a mail service. Its calls are data.
package provider

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// IDColumn is the key of each recorded call. It has the number that {id} stands for in the answer.
const IDColumn = "(id)"

// firstID is far from the ids of tables, so that no row has the number of a call by chance.
const firstID = 700001

// API is the stand-in. Its methods may be called concurrently, and its zero value is ready.
type API struct {
	// Answers replace the default answer; the first that matches counts. They must not change after the first call.
	Answers []request.Answer

	mu      sync.Mutex
	count   int // of all effects; Forget keeps it, so that serial runs show the ids as generated
	effects []*effect
	byKey   map[string][]*effect // one for each route that has had the key
	notes   []string
	fails   func(route string) bool // chooses the calls that get an error; nil outside that fault
	latest  *effect                 // of the last call that was carried out or repeated
	running *effect                 // see Prolong
	epoch   int                     // counts the calls of Forget

	mocks      Mocks                    // may be nil
	consulting map[string]chan struct{} // by route and key; each is closed when the mock has answered
	trouble    error
}

// effect is a call that was carried out.
type effect struct {
	call
	id     int
	mocked *reply // the answer of a mock, or nil
}

// reply is the answer to a call.
type reply struct {
	status int
	header http.Header // nil unless it is a mock's
	body   string
}

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c, err := readCall(r)
	if err != nil {
		return // the call has not arrived
	}
	answer := a.answer(r, c)
	if maps.Copy(w.Header(), answer.header); answer.header == nil && json.Valid([]byte(answer.body)) {
		w.Header().Set("Content-Type", "application/json")
	}
	w.Header().Set("Content-Length", cmp.Or(answer.header.Get("Content-Length"), strconv.Itoa(len(answer.body)))) // each chunk would be a message
	w.WriteHeader(answer.status)
	_, _ = io.WriteString(w, answer.body) // a story may have ended the connection
}

// The errors have the form of Stripe's, whose libraries choose an exception by the type.
const (
	injected   = `{"error": {"message": "lockcheck has injected this error"}}`
	keyInUse   = `{"error": {"type": "idempotency_error", "code": "idempotency_key_in_use", "message": "a call with this key is still in progress"}}`
	keyChanged = `{"error": {"type": "idempotency_error", "message": "this key was used with other parameters"}}`
)

func (a *API) answer(r *http.Request, c call) reply {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fails != nil && a.fails(r.Method+" "+r.URL.Path) {
		return reply{status: http.StatusInternalServerError, body: injected}
	}
	answer, id := request.Answer{Status: http.StatusOK, Body: c.defaultAnswer()}, 0
	var mocked *reply
	epoch := a.epoch
	if i := slices.IndexFunc(a.Answers, func(answer request.Answer) bool { return answer.Matches(r) }); i >= 0 {
		answer = a.Answers[i]
	} else if mocked = a.consult(r, c); mocked != nil {
		answer.Status = mocked.status
	}
	if c.body = nil; c.hasEffect() && answer.Status < http.StatusBadRequest && a.epoch == epoch { // a slow mock may outlast its story
		first := a.firstOf(c)
		if first == nil {
			first = a.carryOut(c)
			first.mocked = mocked
		}
		if first == a.running && c.refusesOverlap {
			return reply{status: http.StatusConflict, body: keyInUse}
		}
		if changed := differing(first.fields, c.fields); changed != nil {
			const note = "one idempotency key had two sets of parameters: they differ in %s of %s, so {api} %s"
			if c.refusesChange {
				a.note(note, strings.Join(changed, ", "), c.route, "refused the second call with 400")
				return reply{status: http.StatusBadRequest, body: keyChanged}
			}
			a.note(note, strings.Join(changed, ", "), c.route, "accepted the second call, and did not carry it out")
		}
		a.latest, id = first, first.id
	}
	return *cmp.Or(mocked, &reply{status: answer.Status, body: strings.ReplaceAll(answer.Body, "{id}", strconv.Itoa(id))})
}

// firstOf returns the effect that a call repeats, or nil.
func (a *API) firstOf(c call) *effect {
	for _, e := range a.byKey[c.identity()] {
		if e.route == c.route {
			return e
		}
	}
	return nil
}

func (a *API) carryOut(c call) *effect {
	e := &effect{call: c, id: firstID + a.count}
	a.count, a.effects = a.count+1, append(a.effects, e)
	if others := a.byKey[c.identity()]; others != nil && c.key != "" && c.refusesChange {
		a.note("one idempotency key went to two endpoints: %s and %s. {api} carried out both, but Stripe and some other providers refuse the second", others[0].route, c.route)
	}
	if name := c.falseKey(); name != "" {
		a.note("a field is no idempotency key: {api} knows no provider that takes one in %s of %s. Send it in the header Idempotency-Key", name, c.route)
	}
	if a.byKey == nil {
		a.byKey = map[string][]*effect{}
	}
	if c.identity() != "" {
		a.byKey[c.identity()] = append(a.byKey[c.identity()], e)
	}
	return e
}

// differing returns the sorted names of the first few fields that differ, or nil.
func differing(one, other contents.Row) (names []string) {
	const most = 3
	both := maps.Clone(one)
	maps.Copy(both, other)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		if one[name] != other[name] && len(names) < most {
			names = append(names, name)
		}
	}
	return names
}

func (a *API) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(a.notes, text) {
		a.notes = append(a.notes, text)
	}
}

func (a *API) update(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()
}

// TakeNotes returns what was wrong with the keys since it was last called. The notes have no values, but a route may have a secret.
func (a *API) TakeNotes() (notes []string) {
	a.update(func() { notes, a.notes = a.notes, nil })
	return notes
}

// Fail gives the next call an error. With repeats, the later calls to its path get one too, until heal is called.
func (a *API) Fail(repeats bool) (heal func()) {
	first := ""
	a.update(func() {
		a.fails = func(route string) bool {
			isFirst := first == ""
			first = cmp.Or(first, route)
			return isFirst || repeats && route == first
		}
	})
	return func() { a.update(func() { a.fails = nil }) }
}

// Prolong keeps the last successful call in progress until Complete or Forget. Its repeats get 409, if its kind of key says so.
func (a *API) Prolong() { a.update(func() { a.running = a.latest }) }

// Complete ends the call that is in progress, if there is one.
func (a *API) Complete() { a.update(func() { a.running = nil }) }

// Calls returns the calls that were carried out since Forget, in order.
func (a *API) Calls() (all []contents.Change) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, e := range a.effects {
		row := maps.Clone(e.fields)
		if row[IDColumn] = strconv.Itoa(e.id); e.key != "" {
			row[servicelog.KeyedColumn] = "yes"
		}
		all = append(all, contents.Change{Server: servicelog.API, Table: e.route, Key: []string{IDColumn}, New: row})
	}
	return all
}

// Forget forgets the calls and their keys.
func (a *API) Forget() {
	a.update(func() { a.effects, a.byKey, a.latest, a.running, a.epoch = nil, nil, nil, nil, a.epoch+1 })
}
