package moves

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file draws programs. Each gets only some of the operations and faults, because one operation may keep another
// from reaching a rare state (swarm testing).

// mostThreads is the largest number of clients in a program.
const mostThreads = 32

// Draw says which program to draw.
type Draw struct {
	Seed   int64
	Number int  // among the programs of the seed, from 0
	Faulty bool // it has faults, if the lock allows any
	Large  bool // it may have many calls, and slow faults
	Holds  int  // see Limits
}

// corners are the first programs of each seed. They have the extremes of scale, and all operations that do not idle.
// The first has no waiter, because a thread that waits cannot probe beside the many locks of its neighbour.
var corners = []struct {
	threads, keys, holds, calls int
	waits                       bool
}{
	{5, scenarios.MaxProgramKeys, 200, 2000, false},
	{9, 16, 32, 1000, true},
	{9, 1, 32, 1000, true},
	{3, scenarios.MaxProgramKeys, 32, 1000, true},
}

// Program returns a story that consists of one random program.
func (l *Lock) Program(d Draw) *scenarios.Scenario {
	rng := rand.New(rand.NewPCG(uint64(d.Seed), uint64(d.Number)+2))
	oneOf := func(choices ...int) int { return choices[rng.IntN(len(choices))] }
	threads := oneOf(3, 5, 9, 17, mostThreads)
	p := &scenarios.Program{
		Seed: rng.IntN(1_000_000), Calls: oneOf(100, 300, 1000), Keys: oneOf(1, 2, 8, 64, scenarios.MaxProgramKeys), Holds: oneOf(4, 32, 32),
		Names: nameKinds[(int(uint16(d.Seed))+d.Number)%len(nameKinds)].name,
	}
	if d.Large {
		p.Calls = oneOf(300, 3000, 30_000)
		p.Holds = oneOf(4, 32, 200)
	}
	if l.Virtual { // no time passes in a simulated call, so only this number ends a burst
		p.Calls = min(p.Calls, 3000)
	}
	isCorner := d.Number < len(corners)
	for _, op := range operations {
		wanted := rng.IntN(2) == 0 || op.name == opKeep
		if isCorner {
			idles := op.name == opSleep || op.name == opWait
			wanted = !idles && (op.name != opWaitLong || corners[d.Number].waits)
		}
		if wanted && l.hasOperation(op.needs) {
			p.Operations = append(p.Operations, op.name)
		}
	}
	if isCorner {
		c := corners[d.Number]
		threads = c.threads
		p.Keys = c.keys
		p.Holds = c.holds
		p.Calls = c.calls
	}
	p.Holds = min(p.Holds, l.mostHolds(d.Holds))
	if d.Faulty {
		p.Faults = l.drawFaults(rng, d.Large)
	}
	sc := &scenarios.Scenario{Name: Name, Assume: l.Assumed, Moves: []scenarios.Move{{Name: RandomProgram, Program: p}}}
	sc.Clients, sc.Nodes = l.crowd(threads)
	switch {
	case l.Virtual:
	case d.Faulty && !d.Large: // the gate ends with these, and their faults last for leases
		sc.TTL.Time = LongLease / 2
	default:
		sc.TTL.Time = LongLease
	}
	return sc
}

func (l *Lock) hasOperation(needs string) bool { return needs == "" || l.can(needs) }

// mostHolds returns for how many locks a process has room. known is Limits.Holds.
func (l *Lock) mostHolds(known int) int {
	switch {
	case known > 0:
		return known
	case !l.can(client.CanLease): // each lock may need a connection of its own
		return mostThreads / 2
	}
	return scenarios.MaxProgramKeys
}

func (l *Lock) drawFaults(rng *rand.Rand, large bool) (names []string) {
	offered := slices.DeleteFunc(programFaults(), func(f programFault) bool { return !f.offered(l) || f.slow && !large })
	rng.Shuffle(len(offered), func(i, j int) { offered[i], offered[j] = offered[j], offered[i] })
	most := 2
	if large {
		most = 3
	}
	for _, f := range offered[:min(len(offered), 1+rng.IntN(most))] {
		names = append(names, f.name)
	}
	return names
}

// Crowd returns all clients that the programs for a lock need, and those that share a node.
func (l *Lock) Crowd() (clients []string, nodes map[string]string) { return l.crowd(mostThreads) }

// crowd returns the processes of a lock, and further threads in the first two if the lock has actors.
func (l *Lock) crowd(threads int) (clients []string, nodes map[string]string) {
	clients = l.processes()
	for n := 0; l.can(client.CanActors) && len(clients) < threads; n++ {
		process := clients[n%outsider]
		name := fmt.Sprint(process, 2+n/outsider)
		clients = append(clients, name)
		if nodes == nil {
			nodes = map[string]string{}
		}
		nodes[name] = process
	}
	return clients, nodes
}

// ProgramOf returns the first program of a story, or nil.
func ProgramOf(sc *scenarios.Scenario) *scenarios.Program {
	if i := slices.IndexFunc(sc.Moves, func(m scenarios.Move) bool { return m.Program != nil }); i >= 0 {
		return sc.Moves[i].Program
	}
	return nil
}

// Takes returns what a failure in a program takes at most.
func Takes(p *scenarios.Program) (most reports.Gravity) {
	for _, name := range p.Faults {
		most = max(most, findProgramFault(name).takes())
	}
	return most
}

// HasThreads reports whether a story has a move in which further threads take part.
func HasThreads(sc *scenarios.Scenario) bool { return ProgramOf(sc) != nil || PauseOf(sc) != nil }

// isThread reports whether a client is a further thread of a program or a pause, and takes no part in other moves.
func isThread(sc *scenarios.Scenario, place int) bool {
	return place >= ideal.Players && sc.Nodes[sc.Clients[place]] != ""
}

// lacks says why a lock cannot play a program, or returns "".
func (l *Lock) lacks(p *scenarios.Program) string {
	for _, op := range operations {
		if slices.Contains(p.Operations, op.name) && !l.hasOperation(op.needs) {
			return fmt.Sprintf("the client does not declare %q", op.needs)
		}
	}
	for _, name := range p.Faults {
		if !findProgramFault(name).offered(l) {
			return fmt.Sprintf("the fault %s is not available with these servers and clients", name)
		}
	}
	return ""
}
