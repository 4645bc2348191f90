package replicas

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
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
	if lease := t.model.Requests[t.flights[0].Index].Lease(); lease > 0 {
		limit = min(limit, cmp.Or(t.model.Filter.Lease(t.state()).Left, lease)/2)
	}
	t.note(servicelog.Delay)
	t.Interrupted = true // its own calls may time out
	t.watch.Await(limit, t.last().landed)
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
	t.watch.Settle(0)
	lease := t.model.Filter.Lease(t.state())
	if lease.Left == 0 && t.Config.TTL > 0 {
		lease = normalize.Lease{Left: t.Config.TTL*5/4 + second/2, InRow: true} // servers look for expired sessions only now and then
	}
	switch {
	case t.Hurry && !lease.InRow:
		t.endLeases()
		t.note(servicelog.LeaseEndedEarly)
	case lease.Left > t.model.LongestLease():
		t.needsLongerTimeout(lease.Left)
	default:
		sleep.For(t.ctx, lease.Left)
		t.watch.Await(2*second, func() bool { return t.model.Filter.Lease(t.state()).Left == 0 })
		t.note(servicelog.LeaseEnded)
	}
}

func (t *story) needsLongerTimeout(lease time.Duration) {
	t.doubt("only a real wait can show what happens after the lease of %v: allow that with --timeout %v", lease.Round(time.Second), lease.Round(time.Minute)+time.Minute)
}

func (t *story) inject(kind string) *stage.Fault {
	f, err := t.rig.Stage.Inject(t.ctx, kind, nil, []string{First})
	t.fail(err)
	return f
}

func (t *story) heal(f *stage.Fault) {
	if f != nil {
		t.fail(t.rig.Stage.Heal(context.WithoutCancel(t.ctx), f))
	}
}

// endConnection ends the connection of a message. If the first copy connects again, it waits until it is resumed.
func (t *story) endConnection(place scenarios.Message) {
	sent, kind := t.traffic.Sent(First, at(place)), worklog.Reset
	if len(sent) == 0 {
		t.fail(oracle.Missed("%s did not send %s", First, place.Command))
		return
	}
	if place.From != "" {
		kind = servicelog.LostAnswer
	} else {
		t.traffic.Hold(First, everyCall)
	}
	t.note(kind)
	t.Interrupted = true
	t.fail(t.traffic.Reset(sent[0]))
	t.awaitIdle(t.a, second) // the server needs a moment too, to free the session's locks
}

// heldAPICall begins a fault of the outside API. It returns the call that is held back, or nil after a doubt.
func (t *story) heldAPICall(fault string) *traffic.Call {
	held := t.traffic.Held(First)
	if len(held) == 0 || held[0].Server != servicelog.API {
		t.fail(oracle.Missed("%s is not held back at a call to the API", First))
		return nil
	}
	t.note(fault)
	t.Interrupted = true
	return held[0]
}

// failAPI answers the held call with 500. While a request waits for its answer, the repeats of that call fail too,
// or the retries of a client library would keep the error from the program.
func (t *story) failAPI() {
	if c := t.heldAPICall(APIError); c != nil {
		defer t.api.Fail(!t.flights[0].landed())()
		t.resume()
		t.watch.Await(longestDelay, func() bool { return t.traffic.Read(c).Answered != 0 && t.flights[0].landed() })
	}
}

// silenceAPI holds back the answer to a call until the first copy gives up, and then ends the connection.
func (t *story) silenceAPI() {
	const longestTimeout = 10500 * time.Millisecond
	c := t.heldAPICall(APITimeout)
	if c == nil {
		return
	}
	awaited := !t.flights[0].landed()
	gaveUp := t.watch.Await(longestTimeout, func() bool {
		return awaited && t.flights[0].landed() || slices.ContainsFunc(t.calls(), func(later *servicelog.Call) bool {
			return later.Sent > t.faultTime() && (later.Server == servicelog.API || !awaited && t.model.Requests[t.flights[0].Index].Has(later))
		})
	})
	if !gaveUp {
		t.Remarks = append(t.Remarks, "a copy waited for more than 10 s for the API, and lockcheck then ended the connection. To test the copy's own timeout, shorten it")
	}
	t.fail(t.traffic.Reset(c))
}

// prolongAPI keeps the call whose answer is held back in progress, until the first copy is resumed. With hangUp, that copy
// loses the connection. It then gives up its locks or tries again, so a repeat reaches the API in any program.
func (t *story) prolongAPI(hangUp bool) {
	c := t.heldAPICall(APIConflict)
	if c == nil {
		return
	}
	t.api.Prolong()
	if t.Interrupted = hangUp; hangUp {
		t.fail(t.traffic.Reset(c))
		t.watch.Await(longestDelay, t.flights[0].landed)
	}
}

func (t *story) signal(kind string) {
	t.note(kind)
	t.Interrupted = true
	t.heal(t.inject(kind))
	t.awaitIdle(t.a, second)
	if t.dropIfEnded() && !t.Config.Kind.FindsWork() {
		t.flights[0].abandon()
		t.endLeases()
	}
}

// dropIfEnded reports whether the first copy has ended. What it had not sent yet is then lost.
func (t *story) dropIfEnded() bool {
	if len(t.a.Processes()) > 0 {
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
	t.api.Complete()
	t.thaw()
	if !t.a.Runs() {
		t.dropIfEnded()
	}
	if t.traffic.Release(First); t.holder != nil {
		t.traffic.Admit(t.holder.name)
		t.traffic.Release(t.holder.name)
	}
}
