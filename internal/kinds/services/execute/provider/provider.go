// Package provider stands in for an outside API, such as a payment provider or a mail service.
// It records each call that takes effect as a row, so that a double charge shows like any other change of data.
package provider

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// IDColumn is the key of each recorded call. It has the number that {id} stands for in the answer.
const IDColumn = "(id)"

// API is the stand-in. Its methods may be called concurrently, and its zero value is ready.
type API struct {
	// Answers replace the default answer; the first that matches counts. They must not change after the first call.
	Answers []request.Answer

	mu     sync.Mutex
	ledger ledger
	fails  func(route string) bool // chooses the calls that get an error; nil unless Fail is in force
	epoch  int                     // the number of times that Forget has been called

	mocks      Mocks                    // may be nil
	consulting map[string]chan struct{} // the calls at a mock, by route and key; a channel is closed when the mock has answered
	trouble    error
}

// reply is the answer to a call.
type reply struct {
	status int
	header http.Header // nil unless the reply comes from a mock
	body   string
}

// These error bodies follow Stripe's format, because Stripe's libraries choose an exception by the field "type".
const (
	injected   = `{"error": {"message": "lockcheck has injected this error"}}`
	keyChanged = `{"error": {"type": "idempotency_error", "message": "this key was used with other parameters"}}`
	keyInUse   = `{"error": {"type": "idempotency_error", "code": "idempotency_key_in_use", ` +
		`"message": "a call with this key is still in progress"}}`
)

// ServeHTTP implements [http.Handler].
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c, err := readCall(r)
	if err != nil {
		return // an incomplete call has no effect
	}
	answer := a.answer(r, c)
	maps.Copy(w.Header(), answer.header)
	if answer.header == nil && json.Valid([]byte(answer.body)) {
		w.Header().Set("Content-Type", "application/json")
	}
	// Without a length the answer could be chunked, and the proxy would take each chunk for a message.
	length := cmp.Or(answer.header.Get("Content-Length"), strconv.Itoa(len(answer.body)))
	w.Header().Set("Content-Length", length)
	w.WriteHeader(answer.status)
	_, _ = io.WriteString(w, answer.body) // a story may have ended the connection
}

// answer returns the reply to c, and records the effect of c if the call succeeds.
func (a *API) answer(r *http.Request, c call) reply {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fails != nil && a.fails(r.Method+" "+r.URL.Path) {
		a.ledger.fail(c)
		return reply{status: http.StatusInternalServerError, body: injected}
	}
	if c.keepsError && a.ledger.hasFailed(c) {
		a.ledger.note(noteKeptError, c.route)
		return reply{status: http.StatusInternalServerError, body: injected}
	}
	epoch := a.epoch
	answer, mocked := a.chooseAnswer(r, c)
	sameStory := a.epoch == epoch // a slow mock may answer after its story has ended

	id := 0
	if c.hasEffect() && answer.Status < http.StatusBadRequest && sameStory {
		accepted, refusal := a.ledger.submit(c, mocked)
		if refusal != nil {
			return *refusal
		}
		id = accepted.id
	}
	if mocked != nil {
		return *mocked
	}
	return reply{status: answer.Status, body: strings.ReplaceAll(answer.Body, "{id}", strconv.Itoa(id))}
}

// chooseAnswer tries a.Answers, then a mock, and then the default. If mocked is not nil, answer has only the mock's status.
// The caller must hold a.mu. chooseAnswer unlocks a.mu while it waits for a mock.
func (a *API) chooseAnswer(r *http.Request, c call) (answer request.Answer, mocked *reply) {
	for _, configured := range a.Answers {
		if configured.Matches(r) {
			return configured, nil
		}
	}
	mocked = a.consult(r, c)
	if mocked != nil {
		return request.Answer{Status: mocked.status}, mocked
	}
	return request.Answer{Status: http.StatusOK, Body: c.defaultAnswer()}, nil
}

// TakeNotes returns and forgets the notes about misused idempotency keys, and about what was assumed of the provider.
// The notes have no field values, but the caller must mask secrets in their routes.
func (a *API) TakeNotes() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	notes := a.ledger.notes
	a.ledger.notes = nil
	return notes
}

// Fail answers the next call with 500. If repeats is true, later calls with the same method and path fail too.
// heal ends the fault, but a provider that stores errors repeats them for their idempotency keys until Forget.
func (a *API) Fail(repeats bool) (heal func()) {
	failedRoute := ""
	fails := func(route string) bool {
		if failedRoute == "" {
			failedRoute = route
			return true
		}
		return repeats && route == failedRoute
	}
	a.locked(func() { a.fails = fails })
	return func() {
		a.locked(func() { a.fails = nil })
	}
}

// Prolong keeps the last successful call in progress until Complete or Forget.
// Meanwhile a repeat of that call gets 409, if the policy of its idempotency key refuses overlaps.
func (a *API) Prolong() {
	a.locked(func() { a.ledger.running = a.ledger.latest })
}

// Complete ends the call that is in progress, if there is one.
func (a *API) Complete() {
	a.locked(func() { a.ledger.running = nil })
}

// Calls returns a new row for each call that was carried out since Forget, in order.
func (a *API) Calls() []contents.Change {
	a.mu.Lock()
	defer a.mu.Unlock()
	var all []contents.Change
	for _, e := range a.ledger.effects {
		all = append(all, e.asChange())
	}
	return all
}

// Forget discards the recorded calls and their idempotency keys. Notes stay, and ids are not used again.
func (a *API) Forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ledger = ledger{issued: a.ledger.issued, notes: a.ledger.notes}
	a.epoch++
}

// locked runs f while it holds a.mu.
func (a *API) locked(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}
