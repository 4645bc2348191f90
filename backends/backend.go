// Package backends lists the lock systems that can be tested. Each is a
// sub-package that registers a [Backend] under the name that users type. It says
// which servers the system needs and how a client takes a lock there.
package backends

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Backend describes one lock system. Nil functions and zero fields have the
// documented default.
type Backend struct {
	Name    string // as users type it: "redis"
	Summary string // one line

	// Servers returns the servers that the lock needs, in starting order. Nil
	// means none.
	Servers func(Options) []Server
	// Nodes lists the numbers of servers that users may choose with
	// Options.Nodes, the default first. Empty means that there is no choice.
	Nodes []int
	// Open connects one client, which the caller must close. It is nil if the program
	// contains no client: see [Register].
	Open func(context.Context, Config) (Client, error)
	// Command returns the command that runs one client, which speaks the client protocol.
	// It is for clients whose libraries lockcheck does not contain; Open then returns an
	// error. The error wraps [exec.ErrNotFound] if the program is missing. Nil means that
	// lockcheck runs a client with Open.
	Command func() ([]string, error)
	// Obtainable is for a Command that may have to build its program. It builds nothing, and
	// returns an error if the program is missing and cannot be built. It may be nil.
	Obtainable func() error

	// Observe connects an observer for the clients that Open creates. The caller
	// must close it. Nil means that there is none, and so does [errors.ErrUnsupported].
	Observe func(context.Context, Config) (Observer, error)

	// MinTTL returns the smallest lease that the service grants with the options
	// o. Nil means that any positive TTL works.
	MinTTL func(o Options) time.Duration
	// Traits are the names of the [Traits] that the lock has.
	Traits []string
	// Cancellable means that lockcheck may cancel the context of any call, even before the call.
	Cancellable bool
	// ConfirmsRelease means that Release fails if the lock was gone from the servers.
	ConfirmsRelease bool
	// Default is the rank of the backend when users do not choose one: of those that suit the
	// scenarios, they get the one with the lowest rank whose servers are installed. 0 ranks last.
	Default int
	// Apart is the reason to leave the backend out when a user requests all backends,
	// for example that it is broken on purpose. "" means that it is included.
	Apart string
	// WithReplicas names the backend that has the same lock on servers that can fail over, or is "".
	WithReplicas string
	// Resource names the default resource; "" means "unfenced".
	Resource string
	// Resources lists the resources that the backend can protect. Empty means
	// all.
	Resources []string

	// Register keeps these fields in step with the traits Lease, Token, Deadline, KeepAlive and Reentrant.
	//
	// Deprecated: Use Traits.
	Leased, Tokens, Deadline, KeepsAlive, Reentrant bool
}

// Options are the parts of a backend's topology that users may choose.
type Options struct {
	Nodes int           // one of Backend.Nodes; 0 means the first
	TTL   time.Duration // lease to request
}

// Server is one server that a backend needs.
type Server struct {
	Name     string // unique within the run: "redis", "etcd-1"
	Software string // what it runs: "redis", "etcd", "postgres", "memory"
	// Options configure the software, for example etcd's election timeout.
	Options map[string]string
	// Hidden says that only other servers use it. Users who run the servers themselves do
	// not name it.
	Hidden bool
}

// Cluster returns n servers with the same software and options, called SOFTWARE-1,
// SOFTWARE-2 and so on.
func Cluster(software string, n int, options map[string]string) []Server {
	all := make([]Server, n)
	for i := range all {
		all[i] = Server{Name: fmt.Sprintf("%s-%d", software, i+1), Software: software, Options: options}
	}
	return all
}

// Endpoint is a started server as clients see it.
type Endpoint struct {
	Name     string `json:"name"`
	Software string `json:"software"`
	URL      string `json:"url"` // "redis://127.0.0.1:6379", "http://…" for etcd, "postgres://…"
	// Origin has the hosts of the user's own URL, as HOST:PORT with commas between them. Those in
	// URL may be proxies. It is "" for a server that lockcheck has started.
	Origin string `json:"origin,omitempty"`
	// Group is the name under which a Sentinel knows the primary and its replicas. It is "" for other servers.
	Group string `json:"group,omitempty"`
}

// Config is what a client needs to open a lock.
type Config struct {
	Process string // name of the client in the history
	Servers []Endpoint
	TTL     time.Duration
	// ResourceDSN is the database of the resource if that is "postgres", else "".
	ResourceDSN string
	// Dial connects to the servers. Nil means over the machine's network.
	Dial Dialer
}

// Dialer opens connections, like [net.Dialer.DialContext].
type Dialer = func(ctx context.Context, network, addr string) (net.Conn, error)

// URLs returns the URLs of the servers that run the software.
func (c Config) URLs(software string) []string {
	var urls []string
	for _, s := range c.Servers {
		if s.Software == software {
			urls = append(urls, s.URL)
		}
	}
	return urls
}

// Client is one client of a lock service. Its methods are called one at a time.
// It shows further abilities by implementing Renewer, Checker, Notifier,
// Writer, MultiActor, SharedLocker, Semaphore or AllReleaser.
//
// Errors: if an error wraps ErrBusy or ErrNotHeld, or was made by [Failed], the
// operation certainly had no effect. After any other error, the outcome is
// unknown.
type Client interface {
	// Acquire takes the lock named key. It waits for up to wait; if wait is 0, it
	// tries once. ErrBusy means that the lock was not free.
	Acquire(ctx context.Context, key string, wait time.Duration) (Grant, error)
	// Release gives the lock up. ErrNotHeld means that it was already lost.
	Release(ctx context.Context, key string) error
	// Close ends the client's connections. It does not release locks, except those that
	// end with the connection.
	Close() error
}

// Renewer is a Client that extends leases on request.
type Renewer interface {
	Renew(ctx context.Context, key string) (Grant, error)
}

// Checker is a Client that can say whether it believes that it still holds the
// lock. It decides by its own means (a clock, a session's state) and need not ask
// the server.
type Checker interface {
	Check(ctx context.Context, key string) (bool, error)
}

// Notifier is a Client that notices by itself when it loses a lock. It then closes the
// channel that Lost returned for the current grant of key.
type Notifier interface {
	Lost(key string) <-chan struct{}
}

// MultiActor is a Client that several actors use at the same time, as threads share a
// connection pool. All operations then go to the actors' clients.
type MultiActor interface {
	// Actor returns the client of one actor, which has the same abilities and is never
	// closed. It is called once for each name, while other actors may be at work.
	Actor(name string) Client
}

// SharedLocker is a Client of a read-write lock. Its Acquire takes the lock as the writer.
type SharedLocker interface {
	// AcquireShared is like Acquire, but other readers may hold the lock too.
	AcquireShared(ctx context.Context, key string, wait time.Duration) (Grant, error)
}

// Semaphore is a Client of a lock that several may hold at a time. An Acquire takes one permit.
type Semaphore interface {
	Permits() int
}

// AllReleaser is a Client that releases its locks when it shuts down.
type AllReleaser interface {
	// ReleaseAll releases the locks of all actors. Only Close is called after it.
	ReleaseAll(ctx context.Context) error
}

// Observer reports who holds a lock according to the service itself, no matter what the
// clients were told. Its methods are called one at a time.
type Observer interface {
	Holder(ctx context.Context, key string) (Holder, error)
	Close() error
}

// Counter is an Observer that counts what the servers have done since they
// started. Counts may be called while Holder runs.
type Counter interface {
	Counts(ctx context.Context) (Counts, error)
}

// Counts are totals over all servers. A service that does not count something reports 0.
type Counts struct {
	Events int64 `json:"events,omitempty"` // sent to watchers
	Tries  int64 `json:"tries,omitempty"`  // attempts to take a lock by polling
}

// Holder is the holder of a lock: the client's name or, if the service does not
// know it, the token of its grant. The zero value means nobody.
type Holder struct {
	Process string `json:"holder,omitempty"`
	Token   *int64 `json:"token,omitempty"`
}

// Writer is a Client that performs the protected write itself, for example
// because the write and the lock share a database transaction.
type Writer interface {
	Write(ctx context.Context, w Write) error
}

// Write is a write to the protected resource.
type Write struct {
	Key     string
	Value   string
	Process string
	Op      int64 // index of the invocation in the history
	Token   *int64
}

// Grant is what a successful acquire or renewal returns.
type Grant struct {
	Token *int64        // fencing token, nil for none
	TTL   time.Duration // promised lease, counted from the invocation; 0 for none
	Valid time.Duration // how much longer the client will believe that it holds the lock; 0 if it keeps no deadline
}

var (
	// ErrBusy means that somebody else held the lock.
	ErrBusy = errors.New("lock is held by another")
	// ErrNotHeld means that the client did not hold the lock, or no longer did.
	ErrNotHeld = errors.New("lock is not held")
	// ErrRejected means that the resource rejected a write because of its token.
	ErrRejected = errors.New("rejected by the resource: stale token")
	// ErrPending means that a write is part of a transaction that the release
	// commits. Until then, its outcome is unknown.
	ErrPending = errors.New("takes effect when the release commits")
)

type failed struct{ error }

func (f failed) Unwrap() error { return f.error }

// Failed marks err to say that the operation certainly had no effect.
func Failed(err error) error { return failed{err} }

// IsFailed reports whether err means that the operation had no effect.
func IsFailed(err error) bool {
	var f failed
	return errors.Is(err, ErrBusy) || errors.Is(err, ErrNotHeld) || errors.Is(err, ErrRejected) || errors.As(err, &f)
}

var all = registry.New[Backend]("backend")

// Register adds a backend. Call it only from init functions. A backend without Open yields to
// one of the same name that has it, whichever is registered first.
func Register(b Backend) {
	if b.Open == nil {
		all.RegisterFallback(b.Name, b.withTraitFields())
		return
	}
	all.Register(b.Name, b.withTraitFields())
}

// Names returns the names of all backends, sorted.
func Names() []string { return all.Names() }

// aliases has the backend that each further name stands for.
var aliases = map[string]string{}

// RegisterAlias lets users choose a backend by another name, such as that of its server. Call it
// only from init functions.
func RegisterAlias(alias, name string) { aliases[alias] = name }

// Find returns the backend that is registered under a name or an alias.
func Find(name string) (Backend, error) { return all.Find(cmp.Or(aliases[name], name)) }
