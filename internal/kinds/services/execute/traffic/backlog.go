package traffic

import (
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file parks the work that requests have queued, until a story admits it. Otherwise chance would decide when a
// worker or a timer runs. A parked call is not held back: no story has chosen it, and no history shows its wait.

// backlog has the parked calls.
type backlog struct {
	queues    servicelog.Queues
	closed    map[string]bool // the copies whose work is parked
	pins      int             // while there are any, no parking ends by itself
	overdue   bool            // a parking has ended by itself since Park
	parked    []*Call
	asked     map[string]int  // by copy: its requests that have no answer yet
	seen      map[string]bool // by shape: whether a copy has sent that poll since the last write
	lastAsked time.Time
	served    map[string]bool  // the copies that have had a request since Begin
	unasked   servicelog.Calls // see TakeUnasked
}

// FollowQueues says where the queued work of a service begins.
func (t *Traffic) FollowQueues(q servicelog.Queues) { t.update(func() { t.queues = q }) }

// Asked records that a copy is serving a request. The caller must call answered when that request has ended.
func (t *Traffic) Asked(name string) (answered func()) {
	t.update(func() { t.asked[name], t.served[name], t.lastAsked = t.asked[name]+1, true, time.Now() })
	return func() { t.update(func() { t.asked[name]-- }) }
}

// TakeUnasked returns and forgets the calls that copies have sent while they served no request, one for each copy and shape.
// It leaves out queued work: the calls after a poll that has found work, and a companion's calls after its first since Begin.
// A call of the second copy is marked as background if that copy has had no request since Begin.
func (t *Traffic) TakeUnasked() (all servicelog.Calls) {
	t.update(func() { all, t.unasked = t.unasked, nil })
	return all
}

// Park parks the queued work of all copies from now on. overdue is true if parked work has been admitted automatically
// since the last Park, or if a call has been parked for more than half of LongestParking.
func (t *Traffic) Park() (overdue bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range t.copies {
		t.closed[name] = true
	}
	overdue, t.overdue = t.overdue, false
	return overdue || slices.ContainsFunc(t.parked, func(c *Call) bool { return time.Since(c.parkedAt) > servicelog.LongestParking/2 })
}

// Pin keeps parked work from beginning by itself, until unpin is called.
func (t *Traffic) Pin() (unpin func()) {
	t.update(func() { t.pins++ })
	return func() { t.update(func() { t.pins-- }) }
}

// Admit lets some copies do their queued work, until Park.
func (t *Traffic) Admit(names ...string) { t.update(func() { t.admit(names...) }) }

// admit treats the parked calls as if they had only just been sent. So a rule may hold them back.
func (t *Traffic) admit(names ...string) {
	for _, name := range names {
		delete(t.closed, name)
	}
	for _, c := range slices.Clone(t.parked) {
		if t.closed[c.Copy] {
			continue
		}
		t.unpark(c)
		if c.Sent = t.now(); c.Answered != 0 {
			c.Answered = c.Sent
		}
		if rule := t.rules[c.Copy]; rule == nil || !rule(c, c.Answered != 0) {
			t.pass(c)
			c.HeldUntil = 0
		}
	}
}

// Parked reports whether a copy has a parked call. With begun, a poll that may find nothing does not count.
func (t *Traffic) Parked(name string, begun bool) (parked bool) {
	t.update(func() {
		parked = slices.ContainsFunc(t.parked, func(c *Call) bool { return c.Copy == name && !(begun && c.Background) })
	})
	return parked
}

// Drop ends the connections of the parked calls of a copy that has ended.
func (t *Traffic) Drop(name string) (err error) {
	var own []*Call
	t.update(func() {
		own = slices.DeleteFunc(slices.Clone(t.parked), func(c *Call) bool { return c.Copy != name })
		for _, c := range own {
			t.unpark(c)
		}
	})
	for _, c := range own {
		err = errors.Join(err, t.Reset(c))
	}
	return err
}

// parks reports whether a call, or its reply, begins work that has to wait.
func (t *Traffic) parks(c *Call, reply bool) bool {
	switch {
	case !t.closed[c.Copy] || !t.queues.Defers:
		return false
	case c.Waited(): // the server has had it since before the work was queued
		return reply && c.Polled
	case reply:
		return false
	case c.Background:
		shared, opens := t.queues.Openers[c.Shape]
		return opens && !(shared && t.asked[c.Copy] > 0) || t.queues.Probes[c.Shape] && c.Copy == t.copies[1] && t.asked[c.Copy] == 0
	}
	isCalled := func(other *Call) bool { return other.Server == c.Copy && other.Answered == 0 && !other.Lost }
	// Chunks of an unknown protocol may be the heartbeats of a broker.
	return servicelog.IsCompanion(c.Copy) && c.Protocol != "" && !slices.ContainsFunc(t.calls, isCalled)
}

// park takes a call that is stopped out of the story. Its copy is admitted before a client would give up on it.
func (t *Traffic) park(c *Call) {
	c.parkedAt = time.Now()
	t.parked, t.calls = append(t.parked, c), slices.DeleteFunc(t.calls, func(other *Call) bool { return other == c })
	var expire func()
	expire = func() {
		t.update(func() {
			// A poll from before a request must not slip in between that request and the next.
			waits := t.pins > 0 || c.Background && time.Since(t.lastAsked) < servicelog.LongestParking
			if isParked := slices.Contains(t.parked, c); isParked && waits {
				time.AfterFunc(servicelog.LongestParking/10, expire)
			} else if isParked {
				t.overdue = true
				t.admit(c.Copy)
			}
		})
	}
	time.AfterFunc(servicelog.LongestParking, expire)
}

func (t *Traffic) unpark(c *Call) {
	t.parked, t.calls = slices.DeleteFunc(t.parked, func(other *Call) bool { return other == c }), append(t.calls, c)
}

// followWork looks at a new call of a service. It must come before the call is numbered.
func (t *Traffic) followWork(c *Call) {
	// A consumer may wait in its server since its start, so that no look at the idle copies shows its call.
	if c.Waited() && c.Protocol == "RESP" && t.asked[c.Copy] == 0 && t.background[c.Shape] == nil {
		t.background[c.Shape] = map[servicelog.Gist]bool{}
	}
	if t.background[c.Shape] != nil {
		return
	}
	const mostUnasked = 100
	works := func(other *Call) bool {
		return other.Copy == c.Copy && (other.Polled || servicelog.IsCompanion(c.Copy) && !other.Background && other.Objects != nil)
	}
	isKnown := func(other *servicelog.Call) bool { return other.Shape == c.Shape && other.Copy == c.Copy }
	if t.asked[c.Copy] == 0 && len(t.unasked) < mostUnasked && !slices.ContainsFunc(t.unasked, isKnown) && !slices.ContainsFunc(t.calls, works) {
		t.unasked = append(t.unasked, new(c.Call))
		t.unasked.Last().Background = c.Copy == t.copies[1] && !t.served[c.Copy]
	}
	if c.Does.Any(fact.Writes | fact.Unknown) {
		clear(t.seen)
	}
	// The requests of a copy may share one connection with its timers.
	if !servicelog.IsCompanion(c.Copy) && slices.ContainsFunc(t.parked, func(other *Call) bool { return other.connection == c.connection }) {
		t.overdue = true
		t.admit(c.Copy)
	}
}

// findsWork reports whether a poll of a service, which has got some rows or items, has found work.
// Some polls always get rows, so the first one after a write counts too, unless its copy has a request whose calls would look like work.
func (t *Traffic) findsWork(c *Call, isUnusual bool) bool {
	if !t.queues.Polls[c.Shape] {
		return t.queues.Followed && (c.Waited() && c.Protocol == "RESP" || t.queues.AnyPoll && isUnusual)
	}
	isFirst := !t.seen[c.Shape] && t.asked[c.Copy] == 0 && slices.ContainsFunc(t.calls, func(other *Call) bool { return !other.Background })
	t.seen[c.Shape] = true
	return isUnusual || isFirst
}
