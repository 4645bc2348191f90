// Package mutants contains lock clients with one deliberate flaw each, and the correct
// clients that they derive from. With them, `lockcheck mutants` shows whether a suite of
// scenarios finds the bugs that it should find.
//
// All of them run against real servers, as processes that speak the client
// protocol: `lockcheck mutant NAME`. A mutant's flaw is in the code of its
// strategy; nothing here depends on verdicts.
package mutants

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// Mutant is a lock client with one flaw, or with none. The kinds of failure are:
//
//	K1  pause                                 K10 arithmetic of validity and quorum
//	K2  holder cut off                        K11 values, tokens and names used again
//	K3  lost reply on acquire                 K12 pools of connections
//	K4  lost reply on release, and a retry    K13 session ended by the server
//	K5  failover without the state            K14 re-entry, and scope of the lock
//	K6  partial quorum                        K15 waits, and leases of waiters
//	K7  clocks                                K16 waiters that give up
//	K8  life of a renewal                     K17 time to live, and forced release
//	K9  check and act in two steps, or no check
type Mutant struct {
	Name    string
	Kind    string   // kind of failure, such as "K9"; "" for a correct client
	Flaw    string   // description in one line
	Reports []string // public reports of locks with this failure
	Twin    string   // name of the correct client that it derives from; "" for a correct client

	// Property is the property whose violation shows the flaw. Scenario is a
	// scenario of the suite that causes this violation.
	Property string
	Scenario string

	strategy strategy
}

// Backend returns the name of the backend whose servers the client needs.
func (m Mutant) Backend() string { return m.strategy.backend }

// strategy creates clients of one kind of lock. They are correct except for
// the named flaw.
type strategy struct {
	backend string   // name of the backend whose servers the clients need
	traits  []string // traits, as in backends.Traits
	open    func(ctx context.Context, c backends.Config, flaw string) (backends.Client, error)
}

// All returns the mutants, sorted by kind and name.
func All() []Mutant {
	all := slices.Concat(redisMutants(), redlockMutants(), etcdMutants(), postgresMutants())
	slices.SortStableFunc(all, func(a, b Mutant) int {
		return cmp.Or(cmp.Compare(len(a.Kind), len(b.Kind)), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// Twins returns the correct clients.
func Twins() []Mutant {
	return []Mutant{
		{Name: "correct-redis", strategy: redisStrategy},
		{Name: "correct-redlock", strategy: redlockStrategy},
		{Name: "correct-etcd", strategy: etcdStrategy},
		{Name: "correct-postgres", strategy: postgresStrategy},
		{Name: releaseAlwaysOK, strategy: redisStrategy}, // its answer is wrong, but does no harm
	}
}

// Find returns the mutant or correct client with the name.
func Find(name string) (Mutant, error) {
	for _, m := range slices.Concat(All(), Published(), Twins(), []Mutant{{Name: driftSubtracted, strategy: redlockStrategy}}) {
		if m.Name == name {
			return m, nil
		}
	}
	return Mutant{}, fmt.Errorf("unknown mutant %q: `lockcheck mutants --list` names them", name)
}

// Command returns the command line of the client process.
func (m Mutant) Command() ([]string, error) { return selfexec.Command(role, m.Name) }

const role = "mutant"

func init() { selfexec.Register(role, serve) }

// serve runs the client process. The last name counts, so that the arguments of a variant can choose another mutant.
func serve(args []string) int {
	if len(args) == 0 {
		fmt.Fprintln(os.Stderr, "usage: lockcheck mutant NAME")
		return 2
	}
	m, err := Find(args[len(args)-1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "lockcheck mutant:", err)
		return 2
	}
	if err := m.Serve(context.Background(), os.Stdin, os.Stdout, nil); err != nil {
		fmt.Fprintf(os.Stderr, "lockcheck mutant %s: %v\n", m.Name, err)
		return 1
	}
	return 0
}

// Serve runs the client's side of the protocol, like client.Serve.
func (m Mutant) Serve(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error {
	flaw := m.Name
	if m.Twin == "" && m.Name != driftSubtracted && m.Name != releaseAlwaysOK {
		flaw = ""
	}
	b := backends.Backend{
		Name: m.Name, Traits: m.strategy.traits,
		Open: func(ctx context.Context, c backends.Config) (backends.Client, error) {
			return m.strategy.open(ctx, c, flaw)
		},
	}
	return client.Serve(ctx, in, out, b, dial)
}
