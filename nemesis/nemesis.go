// Package nemesis injects faults; each has its own file. A fault proves that it took
// effect. If that proof fails, the run is inconclusive, never a pass.
package nemesis

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Target is something that a fault can affect: a client or a server. It also implements
// the interfaces that faults on it need, such as Processes.
type Target interface {
	Name() string // as in the history: "A", "etcd-1"
}

// Processes is a Target made of operating system processes.
type Processes interface {
	// PIDs returns the ids of the running processes, including children.
	PIDs() ([]int, error)
}

// Fault is a fault of one kind, in effect on its targets between Inject and
// Heal. Its methods are not called concurrently.
type Fault interface {
	// Inject applies the fault to the targets. It returns once the fault is in
	// effect, with the proof. After an error the fault is not (fully) in
	// effect, but Heal must still be called.
	Inject(ctx context.Context, targets []Target) (Proof, error)
	// Heal ends the fault on all targets and returns once it has ended. It
	// may be called at any time, also repeatedly and without Inject.
	Heal(ctx context.Context) (Proof, error)
}

// Hitter is a Fault that acts on messages between its targets and others.
type Hitter interface {
	// Hit reports whether the fault has stopped a message. The answers to greetings on new
	// connections do not count.
	Hit() bool
}

// Proof is an observation which shows that a fault is in effect, or over.
type Proof string

// Kind is a kind of fault, registered under the name that users type.
type Kind struct {
	Name    string // "pause"
	Summary string // one line
	// Available returns nil if the fault can be injected on this machine, else an
	// error that says what is missing. A nil function means that nothing is ever missing.
	Available func() error
	// New creates a fault without injecting it. Callers use Make, which first checks the
	// names in params against Params. An error about a value says which values are
	// allowed.
	New func(params map[string]string) (Fault, error)
	// Params maps the parameters to one-line descriptions.
	Params map[string]string
	// Needs lists what the fault needs to control on its targets, such as Links. This must
	// be set up when the targets start, so a run only does it for the faults that it uses.
	Needs []string

	// Trials returns the ways in which "lockcheck faults --verify" tries the fault. A nil
	// function means: without parameters, on a client and on one server of each kind.
	Trials func(Site) []Trial
	// Random returns targets and parameters for a random schedule. The targets are roles
	// or names, as in scenarios. They are chosen so that the fault is likely to change who
	// holds the lock. A nil function means: without parameters, mostly on the holder.
	Random func(Draw) (on []string, params map[string]string)
	// AtMessage is nil unless the fault can begin at a single message.
	AtMessage *AtMessage

	FreezesClients  bool // clients that it hits do not run while it is in effect
	EndsClients     bool // clients that it hits are dead from then on, and hold no lock
	MayEndClients   bool // it may kill the clients that it hits, so their end is no crash
	RestartsServers bool // servers that it hits lose all connections, but accept new ones while it is in effect
	MovesPrimary    bool // the new primary stays the primary after the fault has healed
	Anywhere        bool // it also works on servers that the run did not start
	Virtual         bool // it also works in virtual time, where clients are goroutines and connections are in memory
}

// The values of Kind.Needs. Each says how targets must be started.
const (
	Links = "links" // the targets' connections pass through proxies, see package network
	Clock = "clock" // the targets have their own clock, see package clock
	Disk  = "disk"  // the targets have their own disk, see package disk
	Power = "power" // these disks keep track of what is not synced, and servers sync as in production
	// The targets have their own network namespaces, see package netns.
	Namespaces = "namespaces"
)

// Make creates a fault after checking the names of the parameters. It can also be
// used just to validate the parameters.
func (k Kind) Make(params map[string]string) (Fault, error) {
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if _, ok := k.Params[name]; ok {
			continue
		}
		if len(k.Params) == 0 {
			return nil, fmt.Errorf("fault %s has no parameter %q, nor any other", k.Name, name)
		}
		return nil, fmt.Errorf("fault %s has no parameter %q: it has %s", k.Name, name, strings.Join(slices.Sorted(maps.Keys(k.Params)), ", "))
	}
	return k.New(params)
}

var kinds = registry.New[Kind]("fault")

// Register adds a kind of fault. Call it only from init functions.
func Register(k Kind) { kinds.Register(k.Name, k) }

// Names returns the names of all kinds of faults, sorted.
func Names() []string { return kinds.Names() }

// Find returns the kind of fault registered under name.
func Find(name string) (Kind, error) { return kinds.Find(name) }
