package scenarios

import (
	"cmp"
	"fmt"
)

// Program is what the clients do in the move random-program. Each client is one of its threads.
type Program struct {
	Seed       int
	Calls      int      // of all threads together, in one burst
	Keys       int      // number of lock names
	Names      string   // kind of those names
	Holds      int      // locks that one process may hold or ask for at a time
	Operations []string // beyond acquire and release
	Faults     []string // in their order

	Line int
}

// Limits of a program.
const (
	MaxProgramKeys  = 512
	maxProgramCalls = 1_000_000
)

// String returns the program as one line in the syntax of scenario files.
func (p *Program) String() string {
	pairs := []string{fmt.Sprintf("seed: %d, calls: %d, keys: %d, holds: %d", p.Seed, p.Calls, p.Keys, p.Holds)}
	if p.Names != "" {
		pairs = append(pairs, "names: "+plain(p.Names))
	}
	if len(p.Operations) > 0 {
		pairs = append(pairs, "operations: "+list(p.Operations))
	}
	if len(p.Faults) > 0 {
		pairs = append(pairs, "faults: "+list(p.Faults))
	}
	return join(pairs)
}

func programFields(p *Program) []field {
	return []field{
		{"seed", "the seed of the threads' choices", false, number(&p.Seed)},
		{"calls", "how many calls all threads together make in one burst, at most. The default is `100`", false, number(&p.Calls)},
		{"keys", "the number of lock names. The default is `1`", false, number(&p.Keys)},
		{"holds", "how many locks one process may hold or ask for at a time. The default is `1`", false, number(&p.Holds)},
		{"names", "the kind of lock name, such as `long` or `unicode`. By default, a name ends in a number", false, text(&p.Names)},
		{"operations", "what the threads do besides acquire and release, such as `[wait, re-enter]`", false, names(&p.Operations, nil)},
		{"faults", "the faults, in their order, such as `[pause, kill]`", false, names(&p.Faults, nil)},
	}
}

// program checks the numbers of a program, and fills in their defaults. p may be nil.
func (v *validator) program(p *Program) {
	if p == nil {
		return
	}
	p.Calls = cmp.Or(p.Calls, 100)
	p.Keys = cmp.Or(p.Keys, 1)
	p.Holds = cmp.Or(p.Holds, 1)
	limit := func(name string, n, most int) {
		if n > most {
			v.errorf(p.Line, "%q is %d, and the limit is %d: use fewer", name, n, most)
		}
	}
	limit("calls", p.Calls, maxProgramCalls)
	limit("keys", p.Keys, MaxProgramKeys)
	limit("holds", p.Holds, MaxProgramKeys)
}
