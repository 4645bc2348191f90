package checker

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// quickResult holds what the quick check finds out about one lock.
type quickResult struct {
	suspect   bool  // every hold of the lock must be judged
	leases    bool  // some hold has a lease
	contended bool  // some client asked for the lock while another held it
	end       int64 // latest end of a hold so far
	last      int64 // latest confirmation of a grant so far
	token     int64 // of the last hold, or minToken
	grants    int32
	tokens    int32 // grants with a token
	writes    int32 // that the resource accepted or, if it has no record, confirmed writes with a token
}

// current is the hold of one process during the quick check.
type current struct {
	hold
	key  int32
	held bool
}

// holders has the current hold of each process. A history may have a new process for each grant,
// so many processes share the memory for their holds.
type holders struct {
	of    []*current // by process; &none if it has no hold of its own
	none  current
	spare []*current
}

// manyProcesses is the number of processes from which sharing is worth its time.
const manyProcesses = 1024

func newHolders(processes int) *holders {
	hs := &holders{of: make([]*current, processes)}
	for i := range hs.of {
		hs.of[i] = &hs.none
	}
	return hs
}

// lend gives a process a hold of its own.
func (hs *holders) lend(process int32) *current {
	if n := len(hs.spare); n > 0 {
		hs.of[process], hs.spare = hs.spare[n-1], hs.spare[:n-1]
	} else {
		hs.of[process] = new(current)
	}
	return hs.of[process]
}

// takeBack takes back the hold of a process, which must have ended.
func (hs *holders) takeBack(process int32) {
	hs.spare, hs.of[process] = append(hs.spare, hs.of[process]), &hs.none
}

// quickCheck reads a history once and reports for each lock whether all its holds were
// regular: one after the other, each ended by its own release, with rising tokens.
// Such a lock breaks no property, whatever the exact times of its grants were. The rules
// for holds are those of holds.go, but quickCheck keeps one hold per process instead of
// one per grant. So its memory does not grow with the history.
//
// Each hold ends when its release is invoked, so holds end in the order of
// operations. If two holds overlap, the later one began before the earlier one ended.
// So it is enough to compare each hold with the latest end so far. Leases end no
// later than beliefs, so they do not overlap if beliefs do not. Tokens that rise
// along such holds rise in every possible order of the grants. A write made during a
// hold, with that hold's token, cannot follow a write of a later hold.
func (cs *claims) quickCheck() []quickResult {
	h := cs.h
	locks := make([]quickResult, len(h.Keys))
	all := len(h.Assumptions) > 0 || cs.moves // stories of moves are short, and have rules of their own
	for i := range locks {
		locks[i].token = minToken
		locks[i].suspect = all
	}
	if all {
		cs.census = countKinds(h)
		return locks
	}
	for i := range h.Notices {
		locks[h.Notices[i].Key].suspect = true
	}
	clients := newHolders(len(h.Processes))
	dies := make([]bool, len(h.Processes)) // a fault kills the client
	for i := range h.Other {
		if e := &h.Other[i]; e.Process == history.Nemesis && e.EndsClients() {
			for _, name := range e.Targets() {
				if p := slices.Index(h.Processes, name); p >= 0 {
					dies[p] = true
				}
			}
		}
	}
	var seen census
	cs.census = &seen
	falseValue := int32(slices.Index(h.Values, "false"))
	if falseValue < 0 {
		falseValue = -2
	}
	bound, bounded := cs.bound()
	grace, unrecorded := cs.o.grace(), len(h.Applied) == 0
	ops := h.Ops
	for i := range ops {
		op := &ops[i]
		if op.Kind > history.KindCheck || op.Kind == history.KindOther {
			seen.add(op) // an operation on the protected object
		}
		l := &locks[op.Key]
		if l.suspect {
			continue
		}
		c := clients.of[op.Process]
		switch op.Kind {
		case history.KindAcquire:
			if op.Outcome != history.Done {
				if cs.refused(op) {
					l.contended = true
					l.suspect = bounded && op.Ret-l.last > bound
				} else if cs.watched {
					l.suspect = bounded && op.Call-l.last > bound
				}
				continue
			}
			if c.held && !locks[c.key].suspect {
				// The process holds two locks at once, or was granted one lock twice.
				locks[c.key].suspect, l.suspect = true, true
			}
			lease, until := cs.termOf(op)
			if c == &clients.none {
				c = clients.lend(op.Process)
			}
			c.grant(op, lease, until)
			c.key, c.held = op.Key, true
			l.grants++
			l.leases = l.leases || lease > 0
			l.last = max(l.last, op.Ret)
			l.suspect = l.suspect || dies[op.Process] || lease == 0 && !c.everBelieved()
		case history.KindRelease:
			if !c.held || c.key != op.Key || op.Outcome == history.Failed || l.end > c.confirmed || c.lease > 0 && op.Call > c.seen+c.lease+grace {
				l.suspect = true
				continue
			}
			if c.hasToken {
				l.suspect = c.token <= l.token
				l.token = c.token
				l.tokens++
			}
			l.contended = l.contended || c.asked < l.end
			l.end = op.Call
			if c.held = false; len(clients.of) > manyProcesses {
				clients.takeBack(op.Process)
			}
		case history.KindRenew:
			switch {
			case op.Outcome == history.Unknown: // nobody knows whether it extended the lease
			case !c.held || c.key != op.Key || op.Outcome == history.Failed:
				l.suspect = true
			default:
				lease, until := cs.termOf(op)
				l.suspect = !c.renewedBy(op, lease, until)
				l.leases = l.leases || lease > 0
			}
		case history.KindCheck:
			l.suspect = op.Outcome == history.Failed || op.Value == falseValue
		case history.KindWrite:
			if !c.held || c.key != op.Key || op.Call <= c.confirmed || op.Call >= c.believed || unrecorded && op.HasToken && (!c.hasToken || op.Token != c.token) {
				l.suspect = true
			} else if unrecorded && op.HasToken && op.Outcome == history.Done {
				l.writes++
			}
		}
	}
	end := int64(-1)
	for _, c := range clients.of {
		if !c.held || locks[c.key].suspect {
			continue
		}
		if end < 0 {
			end = h.End()
		}
		l := &locks[c.key]
		l.suspect = l.end > c.confirmed || c.hasToken && c.token <= l.token || c.lease > 0 && end > c.seen+c.lease+grace
		if c.hasToken {
			l.tokens++
		}
		l.contended = l.contended || c.asked < l.end
		l.end = never
	}
	cs.quickResources(locks)
	return locks
}

// quickResources marks a lock as suspect if a write reached the resource without a token,
// or if the resource accepted a token lower than an earlier one or rejected a token that
// was not lower.
func (cs *claims) quickResources(locks []quickResult) {
	if len(cs.h.Applied) == 0 {
		return
	}
	highest := make([]int64, len(locks))
	for i := range highest {
		highest[i] = minToken
	}
	for i := range cs.h.Applied {
		a := &cs.h.Applied[i]
		if a.Kind != history.KindWrite {
			continue
		}
		l := &locks[a.Key]
		if !a.HasToken || a.Accepted != (a.Token >= highest[a.Key]) {
			l.suspect = true
		}
		if a.Accepted {
			l.writes++
			highest[a.Key] = a.Token
		}
	}
}
