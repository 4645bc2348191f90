package replicas

import (
	"cmp"
	"context"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// longestDelay is longer than the time after which most services give up their wait for a lock.
const longestDelay = 5500 * time.Millisecond

func (t *story) delay() {
	limit := longestDelay
	if lease := t.Requests[t.flights[0].Index].Lease(); lease > 0 {
		limit = min(limit, cmp.Or(t.filter.Lease(t.state()).Left, lease)/2)
	}
	t.note(servicelog.Delay)
	t.interrupted = true // its own calls may time out
	t.await(limit, t.last().landed)
}

// isolate keeps the first copy from the servers.
func (t *story) isolate(how string) {
	t.traffic.Hold(First, everyCall)
	if t.note(how); how == Freeze {
		t.frozen = t.inject(worklog.Freeze)
	}
}

// outlast isolates the first copy until its leases have ended.
func (t *story) outlast(how string) {
	t.isolate(how)
	t.settle(0)
	lease := t.filter.Lease(t.state())
	if lease.Left == 0 && t.config.TTL > 0 {
		lease = outcome.Lease{Left: t.config.TTL*5/4 + second/2, InRow: true} // servers look for expired sessions only now and then
	}
	switch {
	case t.hurry && !lease.InRow:
		t.endLeases()
		t.note(servicelog.LeaseEndedEarly)
	case lease.Left > t.longestLease():
		t.doubt("only a real wait can show what happens after the lease of %v: allow that with --timeout %v", lease.Left.Round(time.Second), lease.Left.Round(time.Minute)+time.Minute)
	default:
		sleep.For(t.ctx, lease.Left)
		t.await(2*second, func() bool { return t.filter.Lease(t.state()).Left == 0 })
		t.note(servicelog.LeaseEnded)
	}
}

func (t *story) inject(kind string) *stage.Fault {
	f, err := t.stage.Inject(t.ctx, kind, nil, []string{First})
	t.fail(err)
	return f
}

func (t *story) heal(f *stage.Fault) {
	if f != nil {
		t.fail(t.stage.Heal(context.WithoutCancel(t.ctx), f))
	}
}

// endConnection ends the connection of a message. If the first copy connects again, it waits until it is resumed.
func (t *story) endConnection(place scenarios.Message) {
	sent, kind := t.traffic.Sent(First, at(place)), worklog.Reset
	if len(sent) == 0 {
		t.doubt("%s: %s did not send %s", Missed, First, place.Command)
		return
	}
	if place.From != "" {
		kind = servicelog.LostAnswer
	} else {
		t.traffic.Hold(First, everyCall)
	}
	t.note(kind)
	t.interrupted = true
	t.fail(t.traffic.Reset(sent[0]))
	t.awaitIdle(t.a, second) // the server needs a moment too, to free the session's locks
}

func (t *story) signal(kind string) {
	t.note(kind)
	t.interrupted = true
	t.heal(t.inject(kind))
	t.awaitIdle(t.a, second)
	if t.dropIfEnded() && !t.config.Kind.FindsWork() {
		t.flights[0].abandon()
		t.endLeases()
	}
}

// dropIfEnded reports whether the first copy has ended. What it had not sent yet is then lost.
func (t *story) dropIfEnded() bool {
	if t.a.listProcesses(); len(t.a.pids) > 0 {
		return false
	}
	for _, c := range t.traffic.Held(First) {
		t.fail(t.traffic.Reset(c))
	}
	return true
}

// thaw lets the processes of the first copy run, if they are frozen.
func (t *story) thaw() {
	if t.frozen != nil {
		t.note(servicelog.Resumed)
		t.heal(t.frozen)
		t.frozen = nil
	}
}

// resume lets the first copy go on.
func (t *story) resume() {
	t.thaw()
	if !t.a.runs() {
		t.dropIfEnded()
	}
	t.traffic.Release(First)
}
