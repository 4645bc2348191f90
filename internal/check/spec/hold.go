package spec

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file has the rules of the property hold.

// tenure is what a client has done with a lock since it last got the lock anew.
type tenure struct {
	first, last *history.Op // of its grants and renewals
	depth       int         // acquires that are not released yet
	release     *history.Op // the first one since the last grant, or nil
}

// unfoundedLosses has two rules for a client that is told of a loss, although its grant must have lasted. The news is
// a notice, or the answer to a renewal, a check or a release. It does not matter whether the news is true.
//
//	watched lease=10 can=keepalive,lost
//	A acquire 0-1 ok lease=10
//	A lost 60
//
// The second rule is for a notice that comes after a release which has succeeded.
//
//	watched lease=10 can=keepalive,lost
//	A acquire 0-1 ok lease=10
//	A release 2-3 ok
//	A lost 4
func (c Client) unfoundedLosses() (found []Violation) {
	tenures := map[owner]*tenure{}
	tell := func(o owner, told int64, op *history.Op, notice *evidence.Observation) {
		if rule := c.ruleOfLoss(tenures[o], told); rule != "" {
			found = append(found, Violation{rule, cmp.Or(op, tenures[o].last), evidence.Span{From: tenures[o].first.Call, To: told}, notice})
		}
		delete(tenures, o)
	}
	notices := c.Notices
	readNotices := func(until int64) {
		for ; len(notices) > 0 && notices[0].Time <= until; notices = notices[1:] {
			n := notices[0]
			tell(owner{n.Process, n.Key}, n.Time, nil, &evidence.Observation{Event: history.Event{Index: int64(n.Index), Time: n.Time}, Client: n.Process})
		}
	}
	for i := range c.Ops {
		op := &c.Ops[i]
		readNotices(op.Call)
		o := owner{op.Process, op.Key}
		t := tenures[o]
		refused := c.ReportsLoss(op) || op.Kind == history.KindRelease && c.Refused(op)
		switch {
		case op.Kind == history.KindAcquire && op.Outcome == history.Done:
			tenures[o] = t.with(op)
		case t == nil:
		case refused && t.release == nil:
			tell(o, op.Ret, op, nil)
		case op.Kind == history.KindRelease:
			t.depth--
			t.release = cmp.Or(t.release, op)
		case evidence.Granted(op) && t.release == nil:
			t.last = op
		}
	}
	readNotices(never)
	return found
}

// with returns a tenure, which may be nil, after one more acquire.
func (t *tenure) with(grant *history.Op) *tenure {
	if t == nil || t.depth <= 0 {
		return &tenure{first: grant, last: grant, depth: 1}
	}
	return &tenure{first: t.first, last: grant, depth: t.depth + 1}
}

// ruleOfLoss returns the rule that the news of a loss breaks, or "". t may be nil.
func (c Client) ruleOfLoss(t *tenure, told int64) Rule {
	switch {
	case t == nil || told < t.last.Ret || !c.Lives(t.first.Process, t.first.Call, told):
		return ""
	case t.release == nil || t.depth > 0:
		return ruleIf(c.mustLast(t, told), UnprovokedLoss)
	}
	return ruleIf(t.release.Outcome == history.Done && c.mustLast(t, t.release.Call), NoticeAfterRelease)
}

// mustLast reports whether only a fault may end a grant by some time. That is so if its client renews in the background,
// if nothing has to be renewed, or in the first half of its lease. A nested acquire may have left the lease as it was.
func (c Client) mustLast(t *tenure, until int64) bool {
	client := t.last.Process
	expires := c.Terms[t.last.Term].TTL > 0 || c.Can(client, evidence.CanLease) || c.Can(client, evidence.CanRenew)
	if c.Keeps(client) || !expires {
		return true
	}
	grant := t.last
	if grant.Kind == history.KindAcquire {
		grant = t.first
	}
	return until < grant.Call+c.LeaseSince(grant, grant.Call)/2
}

func ruleIf(broken bool, rule Rule) Rule {
	if broken {
		return rule
	}
	return ""
}

// leases returns the leases that lockcheck has read from the servers.
func (c Client) leases() []*evidence.Observation {
	return slices.DeleteFunc(slices.Clone(c.Observations()), func(o *evidence.Observation) bool { return o.Lease == nil })
}

// shortLeases is a rule of hold. A call leaves less than three quarters of the declared lease on the server. If
// the lease shrinks, that rule says it better.
//
//	watched lease=10 can=renew
//	A acquire 0-1 ok lease=10
//	A renew 4-5 ok lease=10
//	left A 5.5 6
func (c Client) shortLeases() (found []Violation) {
	shrinking := c.shrinkingLeases()
	for _, o := range c.leases() {
		shrinks := slices.ContainsFunc(shrinking, func(v Violation) bool { return inSeries(o, v.Seen) })
		if o.Lease.Most < o.Lease.Declared*3/4 && !shrinks {
			found = append(found, observed(ShortLease, o, o.Time-o.Lease.Declared))
		}
	}
	return found
}

// tooLong reports whether a call has left far more than the declared lease. A server may round up to whole seconds.
func tooLong(l *record.Lease) bool {
	rounded := (time.Duration(l.Declared) + time.Second - 1).Truncate(time.Second)
	return l.Least > max(l.Declared*3/2, int64(rounded)+l.Declared/10)
}

// longLeases is a rule of hold. A call leaves far more than the declared lease on the server. An expiry may only
// serve to clean up, so another client must also have been refused well after the declared end.
//
//	watched lease=10 can=renew
//	A acquire 0-1 ok lease=10
//	A renew 2-3 ok lease=10
//	left A 4 18
//	B acquire 17-18 fail
func (c Client) longLeases() (found []Violation) {
	for _, o := range c.leases() {
		if !tooLong(o.Lease) {
			continue
		}
		if refusal := c.refusedAfterLease(o); refusal != nil {
			return []Violation{{LongLease, refusal, evidence.Span{From: refusal.Call, To: refusal.Ret}, o}}
		}
	}
	return nil
}

// refusedAfterLease returns an acquire that was refused a quarter of a lease after the declared end of an observed
// lease and its renewals, or nil.
func (c Client) refusedAfterLease(o *evidence.Observation) *history.Op {
	renewed := o.Time
	if c.Keeps(o.Client) {
		exit := c.ExitAfter(o.Client, o.Time)
		renewed = max(exit.Time, exit.Seen)
	}
	for i := range c.Ops {
		switch op := &c.Ops[i]; {
		case op.Call < o.Time || c.Keys[op.Key] != o.Key:
		case op.Kind == history.KindRenew && op.Process == o.Client:
			renewed = max(renewed, op.Ret)
		case op.Kind == history.KindAcquire && c.Refused(op) && op.Call-renewed > o.Lease.Declared*5/4:
			return op
		case evidence.MayChange(op, evidence.Span{From: o.Time, To: never}):
			return nil
		}
	}
	return nil
}

// shrinkingLeases is a rule of hold. Of nine or more renewals in a row, the typical one of each third certainly leaves
// less than that of the third before. A delay shortens single leases, but does not add up.
//
//	watched lease=10 can=keepalive
//	A acquire 0-1 ok lease=10
//	left A 5 9.9 9.8 9.7 9.6 9.5 9.4 9.3 9.2 9.1
func (c Client) shrinkingLeases() (found []Violation) {
	all := slices.DeleteFunc(c.leases(), func(o *evidence.Observation) bool { return tooLong(o.Lease) })
	for len(all) > 0 {
		series := SeriesOf(all, all[0])
		all = slices.DeleteFunc(all, func(o *evidence.Observation) bool { return slices.Contains(series, o) })
		n := len(series) / 3
		if n >= 3 && longer(series[:n], series[n:2*n]) && longer(series[n:2*n], series[2*n:]) {
			found = append(found, observed(ShrinkingLease, series[len(series)-1], series[0].Time))
		}
	}
	return found
}

// SeriesOf returns the leases among some observations that have the lock, the client and the call of one.
func SeriesOf(all []*evidence.Observation, one *evidence.Observation) []*evidence.Observation {
	return slices.DeleteFunc(slices.Clone(all), func(o *evidence.Observation) bool { return !inSeries(o, one) })
}

func inSeries(o, one *evidence.Observation) bool {
	sameHolder := o.Key == one.Key && o.Client == one.Client
	return sameHolder && o.Lease != nil && o.Lease.Call == one.Lease.Call
}

// longer reports whether the median of some leases is certainly longer than that of later ones.
func longer(earlier, later []*evidence.Observation) bool {
	return median(earlier, func(l *record.Lease) int64 { return l.Least }) > median(later, func(l *record.Lease) int64 { return l.Most })
}

func median(all []*evidence.Observation, of func(*record.Lease) int64) int64 {
	var values []int64
	for _, o := range all {
		values = append(values, of(o.Lease))
	}
	slices.Sort(values)
	return values[len(values)/2]
}
