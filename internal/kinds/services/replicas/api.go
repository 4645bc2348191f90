package replicas

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// api stands in for a payment provider or a mail service. Its calls are data.
type api struct {
	answers []request.Answer

	mu      sync.Mutex
	made    outcome.Changes
	numbers map[string]int           // of the calls that count once, by what identifies them
	number  int                      // of the last call; it never begins again, so that serial runs show it as noise
	fails   func(*http.Request) bool // chooses the calls that get an error; nil outside that fault
}

func (s *session) openAPI() {
	s.api = &api{numbers: map[string]int{}}
	for _, text := range s.Config.Answers {
		answer, err := request.ParseAnswer(text)
		s.fail(err)
		s.api.answers = append(s.api.answers, answer)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if s.fail(err); err != nil {
		return
	}
	server := &http.Server{Handler: s.api, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = server.Serve(listener) }() // it ends when the server is closed
	s.rig.Values[program.API] = "http://" + listener.Addr().String()
	s.rig.Defer(server.Close)
}

// keyName matches the headers and fields in which providers take an idempotency key.
var keyName = regexp.MustCompile(`(?i)idempoten|paypal-request-id|repeatability-request-id|deduplication`)

// ServeHTTP implements http.Handler.
func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(io.LimitReader(r.Body, longestBody))
	if err != nil {
		return // the call has not arrived
	}
	answer := request.Answer{Status: http.StatusOK, Body: `{"id": "{id}"}`}
	if i := slices.IndexFunc(a.answers, func(answer request.Answer) bool { return answer.Matches(r) }); i >= 0 {
		answer = a.answers[i]
	}
	if a.isDown(r) {
		answer = request.Answer{Status: http.StatusInternalServerError, Body: `{"error": {"message": "lockcheck has injected this error"}}`}
	}
	number := 0
	if r.Method != http.MethodGet && r.Method != http.MethodHead && answer.Status < http.StatusBadRequest {
		number = a.add(r, string(body))
	}
	text := strings.ReplaceAll(answer.Body, "{id}", strconv.Itoa(number))
	if json.Valid([]byte(text)) {
		w.Header().Set("Content-Type", "application/json")
	}
	w.WriteHeader(answer.Status)
	_, _ = io.WriteString(w, text) // a story may have ended the connection
}

// fail gives the next call an error. With repeats, the later calls to its route get one too, until heal is called.
func (a *api) fail(repeats bool) (heal func()) {
	set := func(fails func(*http.Request) bool) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.fails = fails
	}
	route := ""
	set(func(r *http.Request) bool {
		isFirst := route == ""
		route = cmp.Or(route, routeOf(r))
		return isFirst || repeats && route == routeOf(r)
	})
	return func() { set(nil) }
}

func (a *api) isDown(r *http.Request) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.fails != nil && a.fails(r)
}

func routeOf(r *http.Request) string { return r.Method + " " + r.URL.Path }

// add records a call, and returns its number. A repeated call has the number of the first.
func (a *api) add(r *http.Request, body string) int {
	row := contents.Row(outcome.Fields(body))
	form := r.URL.Query()
	if fields, err := url.ParseQuery(body); err == nil && len(row) == 0 && strings.Contains(body, "=") && !strings.ContainsAny(body, " \n") {
		maps.Copy(form, fields)
	} else if len(row) == 0 {
		row["body"] = body
	}
	for name, values := range form {
		row[name] = strings.Join(values, ",")
	}
	table := r.Method + " " + contents.Pattern(r.URL.Path)
	if strings.Contains(table, "*") {
		row["path"] = r.URL.Path
	}
	identity := takeKey(r.Header, row)
	if identity != "" {
		row[servicelog.KeyedColumn] = "yes"
	} else if r.Method == http.MethodPut || r.Method == http.MethodDelete { // HTTP defines these as idempotent
		identity = fmt.Sprint(row)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if identity == "" || a.numbers[table+identity] == 0 {
		a.number++
		a.numbers[table+identity], a.made = a.number, append(a.made, contents.Change{Server: servicelog.API, Table: table, New: row})
	}
	return a.numbers[table+identity]
}

// takeKey returns the idempotency key of a call, or "". It removes the key from the call's fields.
func takeKey(header http.Header, fields contents.Row) (key string) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if keyName.MatchString(name) {
			key += fields[name]
			delete(fields, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		if keyName.MatchString(name) {
			key += header.Get(name)
		}
	}
	return key
}

func (a *api) calls() outcome.Changes {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.made)
}

func (a *api) forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.made, a.numbers = nil, map[string]int{}
}
