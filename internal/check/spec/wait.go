package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// This file has the rules for a call that waits. Each allows a slack: a third of the lease, and at least 1.5 s.

// earlyRefusals is a rule of the property wait. A client that declares "wait" is refused with more than the slack, and
// more than a third of its time, still left.
//
//	watched lease=5 can=wait
//	A acquire 0-1 ok lease=5
//	B acquire 2-3 fail limit=40
func (c Client) earlyRefusals() (found []Violation) {
	for i := range c.Ops {
		op := &c.Ops[i]
		if op.Kind != history.KindAcquire || !c.Refused(op) {
			continue
		}
		limit, _ := c.WaitLimit(op)
		early := limit-op.Ret > max(evidence.Slack(c.Requested), (limit-op.Call)/3)
		if early && c.Can(op.Process, evidence.CanWait) && c.Lives(op.Process, op.Call, op.Ret) {
			found = append(found, c.answered(EarlyRefusal, op))
		}
	}
	return found
}

// overdueAnswers is a rule of the property wait. An acquire is refused or granted more than the slack after its limit.
// The first grant of a lock does not count: it has waited for nobody, and may have had to connect or to load code.
//
//	watched lease=9 can=wait
//	A acquire 0-1 ok lease=9
//	B acquire 2-10 ok lease=9 limit=3
func (c Client) overdueAnswers() (found []Violation) {
	slack := evidence.Slack(c.Requested)
	used := make([]bool, len(c.Keys))
	for i := range c.Ops {
		op := &c.Ops[i]
		waited := c.Refused(op) || op.Outcome == history.Done && used[op.Key]
		used[op.Key] = used[op.Key] || evidence.Granted(op)
		if !waited || op.Ret-op.Call <= slack {
			continue
		}
		if limit, known := c.WaitLimit(op); known && op.Ret-limit > slack && c.Lives(op.Process, op.Call, op.Ret) {
			found = append(found, c.answered(OverdueAnswer, op))
		}
	}
	return found
}

// idleWaits has two rules for a client that waits while nobody holds the lock. Here a grant counts from its answer, so
// an acquire that is still open is in nobody's way.
//
// The first is a rule of liveness: that lasts for longer than the bound.
//
//	watched lease=5 can=wait
//	A acquire 0-1 ok lease=5
//	B acquire 2-42 fail limit=42 waited=42
//	C acquire 3-43 ok lease=5 limit=44
//
// The second is a rule of the property wait: after a release, that lasts for longer than the slack.
//
//	watched lease=9 can=wait
//	A acquire 0-1 ok lease=9
//	B acquire 2-10 ok lease=9 limit=70
//	A release 3-4 ok
func (l *Lock) idleWaits() (found []Violation) {
	for _, op := range l.Calls {
		end := l.WaitedUntil(op)
		earlier := slices.DeleteFunc(slices.Clone(l.Grants), func(g *Grant) bool { return g.Ret >= end })
		if len(earlier) == 0 {
			continue
		}
		free, released := l.freeAfter(earlier)
		from := max(free, op.Call)
		switch {
		case end-from > l.bound():
			found = append(found, violation(NoProgress, op, end-l.bound(), end))
		case end-from > evidence.Slack(l.Requested) && released:
			found = append(found, violation(SlowHandOver, op, from, end))
		}
	}
	return found
}

// freeAfter returns when all of some grants must be over, and whether the answer to a release shows that.
func (l *Lock) freeAfter(grants []*Grant) (free int64, released bool) {
	for _, g := range grants {
		free = max(free, l.mayLastUntil(g))
	}
	return free, slices.ContainsFunc(l.Calls, func(op *history.Op) bool { return evidence.Released(op) && op.Ret == free })
}
