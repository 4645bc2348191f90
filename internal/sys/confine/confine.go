// Package confine keeps the programs of a test away from the servers that do not belong to the test.
//
// A server on this machine belongs to the test if it has begun to listen after the test began. On Linux, each connect(2)
// of a confined program waits for that verdict. Elsewhere, the package looks at the open connections several times a second.
// That guards against a wrong setting, and is no sandbox for hostile code.
package confine

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Options describes the fence of one test.
type Options struct {
	// Enforce lets the fence refuse connections, and stop the test. Without it, the fence only warns.
	Enforce bool
	// Allowed has the further addresses that the programs may use, as HOST:PORT.
	Allowed []string
	// Dir is the folder in which messages look for the setting with an address.
	Dir string
}

// Subject is a program inside the fence.
type Subject struct {
	Name string   // such as "copy A"
	Env  []string // its variables, as NAME=VALUE
	// Downloads lets the program reach web servers, as the tools do that run tests and migrations.
	Downloads bool
}

// Fence watches the connections of the programs that it has started. Its methods may be called concurrently.
type Fence struct {
	options  Options
	world    *world
	stop     context.CancelCauseFunc
	closing  context.Context
	close    context.CancelFunc
	watchers sync.WaitGroup

	mu     sync.Mutex
	seen   map[destination]bool // those with a note
	notes  []string
	breach error
}

// Raise returns a new fence, which the caller must close. The fence treats each server that listens now as foreign, so call
// Raise before the test starts its servers. With Options.Enforce, a connection to a foreign database or cache cancels the
// returned context.
func Raise(ctx context.Context, o Options) (*Fence, context.Context) {
	f := &Fence{options: o, world: lookAround(o.Allowed), seen: map[destination]bool{}}
	f.closing, f.close = context.WithCancel(context.Background())
	ctx, f.stop = context.WithCancelCause(ctx)
	return f, ctx
}

// Close ends the fence. It returns a note for each foreign address that a program has tried, and why the fence has
// stopped the test, or nil.
func (f *Fence) Close() (notes []string, breach error) {
	f.close()
	f.watchers.Wait()
	f.stop(nil)
	return slices.Sorted(slices.Values(f.notes)), f.breach
}

// StartFunc starts a command.
type StartFunc func(command []string) (*guard.Family, error)

// Start lets start run a command inside the fence. A nil fence leaves the command alone.
func (f *Fence) Start(s Subject, command []string, start StartFunc) (family *guard.Family, err error) {
	isIntercepted := false
	if f != nil && f.options.Enforce {
		family, isIntercepted, err = f.startIntercepted(s, command, start)
	} else {
		family, err = start(command)
	}
	if f != nil && err == nil && !isIntercepted {
		f.watchers.Go(func() { f.watch(s, family) })
	}
	return family, err
}

// watch looks at the connections of a family until it is gone, and kills it if the test must stop.
// A fence that only warns looks less and less often.
func (f *Fence) watch(s Subject, family *guard.Family) {
	const often, seldom = 200 * time.Millisecond, 5 * time.Second
	for pause := often; ; {
		select {
		case <-family.Gone:
			return
		case <-f.closing.Done():
			return
		case <-time.After(pause):
		}
		pids, _ := family.PIDs() // the next look may succeed
		for _, address := range connectionsOf(pids) {
			if f.judge(s, destination{address: address}, connected) == stopTest {
				_ = family.Kill(f.closing) // the end of the test tries again
				return
			}
		}
		if !f.options.Enforce {
			pause = min(2*pause, seldom)
		}
	}
}

// verdict says what becomes of a connection.
type verdict int

const (
	allow verdict = iota
	refuse
	stopTest
)

// attempt says in a message what a program has done.
type attempt string

const (
	connected attempt = "connected"
	tried     attempt = "tried to connect"
)

// judge decides about a connection, and records it if its destination is foreign.
func (f *Fence) judge(s Subject, to destination, a attempt) verdict {
	server, isForeign := f.world.foreignServer(to)
	mayUseWeb := s.Downloads || !f.options.Enforce
	if !isForeign || to.isWeb() && mayUseWeb {
		return allow
	}
	event := fmt.Sprintf("%s %s to %s, which lockcheck did not start", s.Name, a, server.at(to))
	// A second program must not see its refusal before the test has been stopped, so it waits here for the advice.
	f.mu.Lock()
	defer f.mu.Unlock()
	if server.keepsData && f.options.Enforce {
		if f.breach == nil {
			f.breach = fmt.Errorf("the test was stopped, because %s. %s", event, f.advice(s, to))
			f.stop(f.breach)
		}
		return stopTest
	}
	if !f.seen[to] {
		f.seen[to] = true
		f.notes = append(f.notes, f.note(event, s, to, a))
	}
	return refuse
}

func (f *Fence) note(event string, s Subject, to destination, a attempt) string {
	switch {
	case a == tried:
		return fmt.Sprintf("%s, and was refused. %s", event, f.advice(s, to))
	case f.options.Enforce:
		return fmt.Sprintf("warning: %s. This system cannot refuse such a connection. %s", event, f.advice(s, to))
	}
	return fmt.Sprintf("warning: %s, so the test may have changed data there. %s. To refuse such connections, add --confine", event, f.advice(s, to))
}
