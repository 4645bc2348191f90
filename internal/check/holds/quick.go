package holds

import (
	"math"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// Glance is what the quick check finds out about one lock.
type Glance struct {
	Suspect   bool  // the holds of the lock must be read and judged; the other fields then mean nothing
	Leases    bool  // some hold has a lease
	Contended bool  // some client asked for the lock while another held it
	Grants    int32 // the number of holds
	Tokens    int32 // those with a token
	Writes    int32 // that the resource accepted or, if it has no record, confirmed writes with a token

	end   int64 // the latest end of a hold so far
	last  int64 // the latest confirmation of a grant so far
	token int64 // of the last hold
}

// QuickCheck reads a history once, and reports by key whether all holds were regular: one after the
// other, each ended by its own release, with rising tokens. Such a lock breaks no rule, whatever the exact times
// of its grants were. QuickCheck keeps one hold for each client, so its memory does not grow with the history.
// It calls other with each operation that is no call on a lock.
//
// Each hold ends when its release is invoked, so holds end in the order of
// operations. If two holds overlap, the later one began before the earlier one ended.
// So it is enough to compare each hold with the latest end so far. Leases end no
// later than beliefs, so they do not overlap if beliefs do not. Tokens that rise
// along such holds rise in every possible order of the grants. A write made during a
// hold, with that hold's token, cannot follow a write of a later hold.
func QuickCheck(r *evidence.Run, other func(*history.Op)) []Glance {
	q := newQuick(r)
	for i := range r.Ops {
		op := &r.Ops[i]
		if op.Kind > history.KindCheck || op.Kind == history.KindOther {
			other(op)
		}
		l := &q.locks[op.Key]
		if l.Suspect {
			continue
		}
		c := q.clients[op.Process]
		switch op.Kind {
		case history.KindAcquire:
			l.Suspect = !q.acquire(l, c, op)
		case history.KindRelease:
			l.Suspect = !q.release(l, c, op)
		case history.KindRenew:
			l.Suspect = !q.renew(l, c, op)
		case history.KindCheck:
			l.Suspect = !q.check(c, op)
		case history.KindWrite:
			l.Suspect = !q.write(l, c, op)
		}
	}
	q.closeOpenHolds()
	q.checkResources()
	return q.locks
}

// quick is the state of the quick check. Its methods for operations report whether the lock is still regular.
type quick struct {
	*evidence.Run
	locks    []Glance
	patience int64 // for so long after a grant, no refusal breaks a rule
	idle     int64 // an acquire that waits for no longer breaks no rule
	calm     int64 // until this time, a holder's call without an answer breaks a rule

	clients []*current // by client; &none if it has no hold of its own
	none    current
	spare   []*current
}

// current is the hold of one client.
type current struct {
	Hold
	key  int32
	held bool
}

func (c *current) holds(key int32) bool { return c.held && c.key == key }

// manyClients is the number of clients from which they share the memory for their holds. A history may have a new
// client for each grant.
const manyClients = 1024

func newQuick(r *evidence.Run) *quick {
	q := &quick{Run: r, locks: make([]Glance, len(r.Keys)), clients: make([]*current, len(r.Processes))}
	q.patience = r.BoundFor(r.Longest(0))
	q.idle = never
	if r.Watched {
		q.idle = min(q.patience, evidence.Slack(r.Requested))
		q.patience = min(q.patience, r.Requested/2)
		q.calm = r.CalmUntil()
	}
	for i := range q.clients {
		q.clients[i] = &q.none
	}
	all := len(r.Assumptions) > 0 || r.Shared()
	for i := range q.locks {
		q.locks[i] = Glance{Suspect: all, token: math.MinInt64}
	}
	for i := range r.Notices {
		q.locks[r.Notices[i].Key].Suspect = true
	}
	for _, call := range r.OpenCalls() {
		q.locks[call.Op.Key].Suspect = true
	}
	return q
}

func (q *quick) acquire(l *Glance, c *current, op *history.Op) bool {
	switch {
	case op.Ret-op.Call > q.idle && q.WaitedUntil(op)-op.Call > q.idle:
		return false
	case op.Outcome == history.Done:
		return q.grant(l, c, op)
	case q.Refused(op):
		l.Contended = true
		return op.Ret-l.last <= q.patience
	}
	return !q.Watched || op.Call-l.last <= q.patience
}

func (q *quick) grant(l *Glance, c *current, op *history.Op) bool {
	if c.held && !q.locks[c.key].Suspect { // the client holds two locks at once, or was granted one lock twice
		q.locks[c.key].Suspect = true
		return false
	}
	if c == &q.none {
		c = q.lend(op.Process)
	}
	lease, deadline := q.Term(op)
	sameToken := op.HasToken && l.token == op.Token // a re-entrant lock may count this as a nested grant
	c.grant(op, lease, deadline)
	c.Client = op.Process
	c.key = op.Key
	c.held = true
	l.Grants++
	l.Leases = l.Leases || lease > 0
	l.last = max(l.last, op.Ret)
	return !sameToken && (lease > 0 || c.EverBelieved())
}

// lend gives a client a hold of its own.
func (q *quick) lend(client int32) *current {
	if n := len(q.spare); n > 0 {
		q.clients[client] = q.spare[n-1]
		q.spare = q.spare[:n-1]
	} else {
		q.clients[client] = new(current)
	}
	return q.clients[client]
}

func (q *quick) release(l *Glance, c *current, op *history.Op) bool {
	if !c.holds(op.Key) || !q.bearable(op) {
		return false
	}
	regular := q.close(l, c, op.Call)
	c.held = false
	if len(q.clients) > manyClients {
		q.spare = append(q.spare, c)
		q.clients[op.Process] = &q.none
	}
	return regular
}

// bearable reports whether the call of a holder has succeeded, or has an unknown outcome that breaks no rule.
func (q *quick) bearable(op *history.Op) bool {
	return op.Outcome == history.Done || op.Outcome == history.Unknown && op.Call >= q.calm
}

// close ends a hold at t, and reports whether that hold was regular.
func (q *quick) close(l *Glance, c *current, t int64) bool {
	overlaps := l.end > c.Confirmed
	late := c.Lease > 0 && t > c.Seen+c.Lease+q.Grace
	falls := c.HasToken && c.Token <= l.token
	if c.HasToken {
		l.token = c.Token
		l.Tokens++
	}
	l.Contended = l.Contended || c.Asked < l.end
	l.end = t
	return !(overlaps || late || falls) && !q.exitsDuring(c, t)
}

// exitsDuring reports whether the process of a holder may have ended before t, and before the run did.
func (q *quick) exitsDuring(c *current, t int64) bool {
	return len(q.Other) > 0 && slices.ContainsFunc(q.ExitsOf(c.Client), func(e evidence.Exit) bool {
		duringHold := e.Time <= t && max(e.Time, e.Seen) >= c.Asked
		return duringHold && (!e.Asked || q.ShutsDown(e))
	})
}

func (q *quick) renew(l *Glance, c *current, op *history.Op) bool {
	if op.Outcome != history.Done {
		return q.bearable(op)
	}
	lease, deadline := q.Term(op)
	l.Leases = l.Leases || lease > 0
	return c.holds(op.Key) && c.renew(op, lease, deadline)
}

func (q *quick) check(c *current, op *history.Op) bool {
	claimsWithout := q.Watched && !c.holds(op.Key)
	return q.bearable(op) && !q.Says(op, "false") && !claimsWithout
}

func (q *quick) write(l *Glance, c *current, op *history.Op) bool {
	believes := c.holds(op.Key) && c.Confirmed < op.Call && op.Call < c.Believed
	if len(q.Applied) > 0 || !op.HasToken {
		return believes
	}
	if op.Outcome == history.Done {
		l.Writes++
	}
	return believes && c.HasToken && op.Token == c.Token
}

// closeOpenHolds ends the holds that last until the end of the history.
func (q *quick) closeOpenHolds() {
	for _, c := range q.clients {
		if !c.held || q.locks[c.key].Suspect {
			continue
		}
		l := &q.locks[c.key]
		l.Suspect = !q.close(l, c, q.End())
		l.end = never
	}
}

// checkResources marks a lock as suspect if a write reached the resource without a token,
// or if the resource accepted a token lower than an earlier one or rejected a token that
// was not lower.
func (q *quick) checkResources() {
	if len(q.Applied) == 0 {
		return
	}
	highest := slices.Repeat([]int64{math.MinInt64}, len(q.locks))
	for i := range q.Applied {
		a := &q.Applied[i]
		if a.Kind != history.KindWrite {
			continue
		}
		l := &q.locks[a.Key]
		if !a.HasToken || a.Accepted != (a.Token >= highest[a.Key]) {
			l.Suspect = true
		}
		if a.Accepted {
			l.Writes++
			highest[a.Key] = a.Token
		}
	}
}
