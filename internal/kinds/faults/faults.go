// Package faults is the kind of test that adds faults to named scenarios: one at each message ([Singles]),
// sets of those in virtual time ([Simulation]), or random schedules ([Hunt]).
package faults

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// singleFaults returns a fault of each wanted kind at each message.
func singleFaults(sc *scenarios.Scenario, messages []wire.Message, wanted func(nemesis.Kind, wire.Message) bool) (all []scenarios.MessageFault) {
	kinds := slices.DeleteFunc(nemesis.AtMessages(), func(k nemesis.Kind) bool {
		return k.EndsClients && sc.Workload == nil // the steps of a scenario need all clients
	})
	for _, m := range messages {
		for _, k := range kinds {
			if wanted(k, m) {
				all = append(all, scenarios.MessageFault{Fault: k.Name, Message: m.Message})
			}
		}
	}
	return all
}

// flow is what one operation sends to a server, or receives from it.
func flow(m wire.Message) scenarios.Message {
	return scenarios.Message{Client: m.Client, Do: m.Do, Nth: m.Nth, To: m.To, From: m.From}
}

// ofOperations returns the messages at which faults are worth trying. Those are the work of an
// operation, and the first message of its handshake. Pings come at any time, so they count only in a
// check or a renewal that does nothing else.
func ofOperations(all []wire.Message) (worth []wire.Message) {
	works, greeted := map[scenarios.Message]bool{}, map[scenarios.Message]bool{}
	for _, m := range all {
		works[flow(m)] = works[flow(m)] || m.Kind == ""
	}
	for _, m := range all {
		switch {
		case !slices.Contains(scenarios.Operations(), m.Do): // the client connects or disconnects
		case m.Kind == wire.Ping && (works[flow(m)] || m.Do != history.Check && m.Do != history.Renew), m.Kind == wire.Handshake && greeted[flow(m)]:
		default:
			greeted[flow(m)] = greeted[flow(m)] || m.Kind == wire.Handshake
			worth = append(worth, m)
		}
	}
	return worth
}

// realTimeFaults returns the single faults of a scenario without those that have nearly the same
// effect as another. Runs in real time are too slow to try both.
func realTimeFaults(sc *scenarios.Scenario, all []wire.Message) []scenarios.MessageFault {
	const mostOperations, mostMessages = 2, 3 // of one kind, and in one flow
	var kept []wire.Message
	counts := map[scenarios.Message]int{}
	for _, m := range ofOperations(all) {
		switch {
		case sc.Workload != nil && m.Client != sc.Clients[0]: // all clients do the same
		case len(kept) > 0 && m.Server() != kept[0].Server(): // and so do the servers of a lock
		case m.Nth > mostOperations, m.Pipelined, counts[flow(m)] == mostMessages:
		default:
			kept = append(kept, m)
			if m.Kind != wire.Handshake {
				counts[flow(m)]++
			}
		}
	}
	return singleFaults(sc, kept, func(k nemesis.Kind, m wire.Message) bool {
		at := k.AtMessage
		return !at.OnServer && !(m.To != "" && at.SkipRequests) && !(m.From != "" && at.SkipReplies)
	})
}

// theme is the same for faults that differ only in the client, or in the number of its operation.
func theme(f scenarios.MessageFault) string {
	return fmt.Sprint(f.Fault, f.Do, f.Command, f.Number, f.To == "")
}

// largestSet is the largest number of faults in a run.
const largestSet = 5

// sets numbers the sets of some faults: first the singles, then the pairs, then larger sets at
// random and without end.
type sets struct {
	singles []scenarios.MessageFault
	seed    int64
}

func (s sets) pairs() int { return len(s.singles) * (len(s.singles) - 1) / 2 }

// at returns the set with a number, or nil if there is none.
func (s sets) at(number int) (faults []scenarios.MessageFault) {
	n := len(s.singles)
	switch {
	case number < n:
		return s.singles[number : number+1]
	case number < n+s.pairs():
		// The singles are in random order. Pair neighbours first, then singles at a growing
		// distance, so that early pairs already mix all messages and kinds.
		distance, first := 1, number-n
		for first >= n-distance {
			first -= n - distance
			distance++
		}
		return []scenarios.MessageFault{s.singles[first], s.singles[first+distance]}
	case n >= largestSet:
		rng := rand.New(rand.NewPCG(uint64(s.seed), uint64(number)))
		for _, i := range rng.Perm(n)[:3+rng.IntN(largestSet-2)] {
			faults = append(faults, s.singles[i])
		}
	}
	return faults
}
