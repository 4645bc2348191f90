// Package resource provides what a lock protects: a server that applies the clients'
// writes one at a time, and records each in the history in that order. The kinds
// differ in whether they check fencing tokens.
package resource

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Options say where a resource records events, and where it keeps its objects.
type Options struct {
	Recorder *history.Recorder
	DSN      string // database for the kind "postgres"
	// Standbys are databases with the same data. One of them may become the primary
	// while the resource is open.
	Standbys []string
	// Listener accepts the clients' connections, and is closed with the resource. Nil
	// means a port of the loopback interface.
	Listener net.Listener
}

// Kind is a kind of resource, registered under the name that users type.
type Kind struct {
	Name    string // "fenced"
	Summary string // one line
	// Software names the server software that keeps the objects; Options.DSN is then
	// required. "" means that the resource keeps them itself.
	Software string
	open     func(context.Context, Options) (store, error)
}

// store keeps the objects of a resource. It is safe for concurrent use. It records
// every request as an event of the history before it returns, in the order in which
// it applied them.
type store interface {
	write(context.Context, request) error // errStale if the token is too low
	read(context.Context, request) (string, error)
	// sync returns once everything applied before the call is recorded.
	sync(context.Context) error
	close() error
}

// request is a client's request to the resource.
type request struct {
	key, value string
	process    string
	op         *int64
	token      *int64
}

// event returns the event for an applied request.
func (r request) event(f string) history.Event {
	return history.Event{
		Process: history.Resource, Type: history.OK, F: f,
		Key: r.key, Token: r.token, Client: r.process, Op: r.op,
	}
}

// errStale means that a write was rejected because of its token.
type errStale struct{ token, highest int64 }

func (e errStale) Error() string {
	return fmt.Sprintf("token %d is lower than %d, which was accepted before", e.token, e.highest)
}

// noToken is the remark of a resource that checks tokens but received none.
const noToken = "accepted without a token: cannot judge"

var kinds = registry.New[Kind]("resource")

func register(k Kind) { kinds.Register(k.Name, k) }

// Names returns the names of all kinds, sorted.
func Names() []string { return kinds.Names() }

// Find returns the kind registered under name.
func Find(name string) (Kind, error) { return kinds.Find(name) }

// Resource is an open resource: an HTTP server. It is safe for concurrent use.
type Resource struct {
	At
	kind   Kind
	dsn    string
	store  store
	server *http.Server
	served chan error
}

// Open starts a resource of the named kind. The caller must close it, and only then
// the recorder.
func Open(ctx context.Context, kind string, o Options) (*Resource, error) {
	k, err := Find(kind)
	if err != nil {
		return nil, err
	}
	if k.Software != "" && o.DSN == "" {
		return nil, fmt.Errorf("resource %s is kept in %s: its address is missing", k.Name, k.Software)
	}
	s, err := k.open(ctx, o)
	if err != nil {
		return nil, fmt.Errorf("resource %s: %w", k.Name, err)
	}
	listener := o.Listener
	if listener == nil {
		if listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			return nil, errors.Join(fmt.Errorf("resource %s: %w", k.Name, err), s.close())
		}
	}
	r := &Resource{
		At:     At("http://" + listener.Addr().String()),
		kind:   k,
		store:  s,
		served: make(chan error, 1),
	}
	if k.Software != "" {
		r.dsn = o.DSN
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /write", r.write)
	mux.HandleFunc("GET /read", r.read)
	r.server = &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	go func() { r.served <- r.server.Serve(listener) }()
	return r, nil
}

// DSN returns the database that keeps the resource, or "" if there is none.
func (r *Resource) DSN() string { return r.dsn }

// At is the address of a resource for clients, such as "http://127.0.0.1:1234".
type At string

// WriteURL returns where a client POSTs a write. The client adds "&token=N" to writes
// and reads if it has a token. The harness adds "&op=N", the index of the invocation.
func (a At) WriteURL(process, key, value string) string {
	q := url.Values{"process": {process}, "key": {key}, "value": {value}}
	return string(a) + "/write?" + q.Encode()
}

// ReadURL returns where a client GETs the current value. The harness adds "&op=N".
func (a At) ReadURL(process, key string) string {
	q := url.Values{"process": {process}, "key": {key}}
	return string(a) + "/read?" + q.Encode()
}

// Sync returns once all writes applied before the call are in the history. After an
// error, some may be missing.
func (r *Resource) Sync(ctx context.Context) error {
	if err := r.store.sync(ctx); err != nil {
		return fmt.Errorf("resource %s: writes may be missing from the history: %w", r.kind.Name, err)
	}
	return nil
}

// Close ends the server. Requests that have not arrived yet are lost.
func (r *Resource) Close() error {
	err := r.server.Close()
	if served := <-r.served; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	return errors.Join(err, r.store.close())
}

func (r *Resource) write(w http.ResponseWriter, q *http.Request) {
	req, err := parse(q.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	err = r.store.write(q.Context(), req)
	if _, stale := errors.AsType[errStale](err); stale {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func (r *Resource) read(w http.ResponseWriter, q *http.Request) {
	req, err := parse(q.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	value, err := r.store.read(q.Context(), req)
	if _, stale := errors.AsType[errStale](err); stale {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	fmt.Fprint(w, value) // a client that gets no answer notices
}

func parse(q url.Values) (request, error) {
	req := request{key: q.Get("key"), value: q.Get("value"), process: q.Get("process")}
	if req.key == "" {
		return request{}, errors.New("the request has no key")
	}
	var err error
	if req.op, err = number(q, "op"); err != nil {
		return request{}, err
	}
	req.token, err = number(q, "token")
	return req, err
}

// number returns an optional parameter.
func number(q url.Values, name string) (*int64, error) {
	if !q.Has(name) {
		return nil, nil
	}
	n, err := strconv.ParseInt(q.Get(name), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%s=%q is not a whole number", name, q.Get(name))
	}
	return &n, nil
}

// text encodes a value as in the history.
func text(s string) json.RawMessage {
	b, _ := json.Marshal(s) // strings always encode
	return b
}
