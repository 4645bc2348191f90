package locktest

import (
	"context"
	"net"
	"time"

	"github.com/lockcheck/lockcheck/backends"
)

// Lock is one client of the lock under test, in its own process. Its methods are called one
// at a time. If it has a Close method, that is called at the end. It shows further
// abilities by implementing [Renewer], [Checker], [Notifier], [Tokener], [Leaser],
// [SharedLocker] or [MultiActor]. Abilities that it lacks are neither used nor judged.
//
// An error says whether it is certain that nothing happened. If it wraps [ErrBusy] or
// [ErrNotHeld], or was made by [Failed], the operation certainly had no effect and never
// will. After any other error, such as a timeout or a broken connection, the outcome is
// unknown. A failure that is wrongly marked as certain can make the verdict wrong. An
// unknown outcome only makes it less precise. So when in doubt, return the error as it is.
//
// In a story with a long lease, such as Config.ProductionTTL, ctx lasts for three leases.
// Methods should return soon after ctx ends. The ctx of an Acquire ends some seconds after
// its wait. If a method never returns, the run is inconclusive.
type Lock interface {
	// Acquire takes the lock named key, which may be any text. It waits for up to
	// wait; if wait is 0, it tries once. ErrBusy means that another client holds
	// the lock and that nothing remains of the attempt. A lock that cannot wait
	// returns ErrBusy at once. Acquire is then called again until wait has passed.
	//
	// Each Acquire should have its own identity, such as a random value.
	Acquire(ctx context.Context, key string, wait time.Duration) error

	// Release releases a lock that Acquire took. ErrNotHeld means that the lock was already
	// lost. A lock that cannot tell returns nil. If it had in fact been lost, the report
	// mentions the wrong answer.
	Release(ctx context.Context, key string) error
}

// Renewer is a Lock that extends its lease on request. ErrNotHeld means that the
// lock was already lost.
type Renewer interface {
	Renew(ctx context.Context, key string) error
}

// Checker is a Lock that can say whether it believes that it holds the lock. Check should
// find that out as users of the lock do: by a clock, a session, or a question to the
// server.
type Checker interface {
	Check(ctx context.Context, key string) (bool, error)
}

// Notifier is a Lock that learns by itself that it has lost the lock. Lost is
// called after each successful Acquire. It returns a channel that is closed when
// that grant is lost; nil means a channel that is never closed. After the notice,
// the client no longer counts as a holder.
type Notifier interface {
	Lost(key string) <-chan struct{}
}

// Tokener is a Lock whose grants carry fencing tokens: numbers that rise from grant
// to grant. Token is called after each successful Acquire. Each write to the
// resource then carries the token.
type Tokener interface {
	Token(key string) int64
}

// Leaser is a Lock whose grants may have a lease that differs from [Env.TTL]. Lease is
// called after each successful Acquire or Renew. It returns how long the service promised
// to keep the lock, counted from the call of Acquire or Renew; 0 means that it promised
// nothing.
type Leaser interface {
	Lease(key string) time.Duration
}

// SharedLocker is a Lock that is a read-write lock. Its Acquire takes the lock as the writer, and
// its Release ends either kind of grant.
type SharedLocker interface {
	// AcquireShared is like Acquire, but other readers may hold the lock at the same time.
	AcquireShared(ctx context.Context, key string, wait time.Duration) error
}

// MultiActor is a Lock that several actors of one process use at the same time, as the goroutines
// of a program share one connected library object. Actors must exclude each other as processes
// do. Of the MultiActor itself, only Actor and Close are called.
type MultiActor interface {
	// Actor returns the Lock of one actor. It must have the same abilities, share what
	// the users of the library share, and keep its own grants. It is never closed.
	//
	// Actor is called once for each name, on the goroutine that then makes all calls of
	// that actor. Other actors may be at work meanwhile.
	Actor(name string) Lock
}

// Env is the environment of one client of the lock.
type Env struct {
	Process string        // name of the client, such as "A"
	URLs    []string      // servers, like "redis://127.0.0.1:41381"; use them unchanged
	TTL     time.Duration // lease to request
	// Dial connects to the servers, like [net.Dialer.DialContext]. With [Simulate], they
	// can be reached in no other way. Most client libraries have an option for it.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)

	client context.Context // ends with the client
}

// Context returns a context that ends with the client, for libraries that work in the
// background. [Simulate] does not close a client that it kills, so only this context ends the
// client's work.
func (e Env) Context() context.Context { return e.client }

// URL returns the address of the first server, or "" if there is none.
func (e Env) URL() string {
	if len(e.URLs) == 0 {
		return ""
	}
	return e.URLs[0]
}

var (
	// ErrBusy: another client holds the lock, and it was certainly not granted.
	ErrBusy = backends.ErrBusy
	// ErrNotHeld: the client certainly did not (or no longer) hold the lock.
	ErrNotHeld = backends.ErrNotHeld
)

// Failed marks err as certain: the operation had no effect and never will. It
// returns nil if err is nil.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return backends.Failed(err)
}
