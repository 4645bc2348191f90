package replicas

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

// daemon is what workers and schedulers share. Their copies fetch the work themselves, so a story cannot
// choose one of them: whichever gets to the held message first is named A.
type daemon struct{ *session }

func (d *daemon) send(context.Context, *flight) error {
	return fmt.Errorf("a %s takes no requests", d.Config.Kind)
}

// launchAlone runs the set-up and starts the first copy.
func (d *daemon) launchAlone(title string) {
	d.learn(learn.Begin{Titles: []string{title}})
	d.traffic.FollowPolls()
	d.setUp()
	if d.Config.Invariant == "" { // nothing else would look at the files that the copies write
		d.do(d.Tried)
	}
	d.do(func() { d.launch(d.a) }, d.complete, func() { d.follow(contents.Open) })
}

func (d *daemon) isStep(c *servicelog.Call) bool { return d.model.Requests[0].Has(c) }

// startIdle starts a copy between two stories. What it sends until it is ready is background.
func (d *daemon) startIdle(r *replica) {
	d.traffic.Begin()
	d.launch(r)
	d.watch.Settle(3 * moment)
	d.traffic.MarkBackground(func(c *servicelog.Call) bool { return !d.isStep(c) })
}

// cast starts the copies that a story needs.
func (d *daemon) cast(t *story) {
	for _, r := range []*replica{d.a, d.b} {
		if !r.Runs() && (r == d.a || !t.has(Alone)) {
			d.do(func() { d.startIdle(r) })
		}
	}
}

func (d *daemon) swap() {
	d.traffic.Swap()
	d.rig.Stage.Swap(First, Second)
	d.a, d.b = d.b, d.a
	d.a.name, d.b.name = First, Second
}

// take calls offer, and holds back the first copy that gets to a place. That copy is A from then on.
func (d *daemon) take(t *story, place scenarios.Message, offer func()) {
	if (place == scenarios.Message{}) {
		offer()
		return
	}
	var first *traffic.Call // the traffic calls one rule at a time
	halfway := t.find(Turn).At.Message()
	rule := func(c *traffic.Call, reply bool) bool {
		if first == nil && at(place)(c, reply) {
			first = c
			return true
		}
		return first != nil && c.Copy != first.Copy && at(halfway)(c, reply)
	}
	d.traffic.Hold(First, rule)
	d.traffic.Hold(Second, rule)
	offer()
	holdsFirst := func(name string) bool {
		return d.watch.Holds(name) && len(d.traffic.Sent(name, func(c *traffic.Call, _ bool) bool { return c == first })) > 0
	}
	if !d.watch.Await(d.patience(t.Takeover)+min(3*d.model.Requests[0].Took, d.Config.Timeout), func() bool { return holdsFirst(First) || holdsFirst(Second) }) {
		t.Missed = "no copy sent " + place.Command
	} else if holdsFirst(Second) {
		d.swap()
	}
}

// offered adds a piece of work to a story. It stands for a request whose answer is the data.
func (d *daemon) offered(t *story, to *replica) *flight {
	f := &flight{to: to, cancel: func() {}, done: make(chan struct{})}
	f.Copy, f.Sent, f.Outcome = to.name, d.traffic.Now(), servicelog.Done
	close(f.done)
	t.flights = append(t.flights, f)
	return f
}

// patience returns how long a story waits for a takeover that need not come. Many queues look for expired
// items only once in a lease. takeover is that of Pace.
func (d *daemon) patience(takeover time.Duration) time.Duration {
	return max(2*d.model.Lease, min(takeover*3/2, d.Config.Timeout)) + 2*d.model.Chance + second
}

// limit returns how long a story waits before it reports that the work does not go on.
func (d *daemon) limit(takeover time.Duration) time.Duration {
	return max(d.Config.Timeout, 2*d.patience(takeover))
}

// turnLimit returns how long the second copy gets to begin its work while the first one is held back.
func (d *daemon) turnLimit(t *story, usual time.Duration) time.Duration {
	switch {
	case t.outlasts() && d.model.Lease+t.Takeover == 0: // a replay does not know the takeovers of other stories
		return d.limit(t.Takeover)
	case t.outlasts(), t.outage != nil:
		return d.patience(t.Takeover) + d.seen.Start
	}
	return usual
}

func (d *daemon) works(r *replica) bool {
	return d.watch.Works(r, d.calls().Of(r.name), d.model.Requests[0])
}

// awaitRest waits until a copy has finished its piece of work, is held back, or waits for the other one.
func (d *daemon) awaitRest(r *replica) {
	d.watch.Await(d.model.Bound(), func() bool { return !d.works(r) })
}

// endTurn lets the second copy get as far as it can, or to its place if it has one.
func (d *daemon) endTurn(t *story, place scenarios.Message) {
	if d.awaitRest(d.b); place.Command != "" && !d.watch.Await(d.model.Chance, func() bool { return d.watch.Holds(Second) }) {
		t.Missed = Second + " did not send " + place.Command
	}
}

// move makes the moves that are the same for workers and schedulers.
func (d *daemon) move(t *story, m scenarios.Move) (made bool) {
	switch m.Name {
	case Cut, Freeze:
		t.isolate(m.Name) // the turn of the second copy lasts until the lease has ended
	case EndSessions:
		t.note(Reset)
		t.note(servicelog.SessionEnded)
		t.Interrupted = true
		d.fail(d.traffic.ResetSessions(First))
	case Resume:
		t.resume()
		d.awaitRest(d.a)
	case Request, Retry, Finish, Delay:
		d.fail(fmt.Errorf("a %s has no move %q", d.Config.Kind, m.Name))
	default:
		return false
	}
	return true
}

// supervise starts a copy again if it has ended, as systemd or Kubernetes would.
func (d *daemon) supervise(t *story, r *replica) {
	const mostStarts = 6
	if r.Runs() || t.has(Alone) || t.starts == mostStarts || d.failed() {
		return
	}
	if x := r.Process(); x != nil && t.fault() == "" {
		t.Remarks = append(t.Remarks, "a copy ended without a fault, and was started again: "+x.Said.LastWords())
		t.noteCrash(r)
	}
	d.fail(r.Stop())
	for _, c := range d.traffic.Held(r.name) {
		d.fail(d.traffic.Reset(c))
	}
	_, err := r.Start(func(string) {}, nil)
	d.fail(err)
	r.Processes()
	t.starts, t.Incidents = t.starts+1, append(t.Incidents, servicelog.Incident{Time: d.traffic.Now(), Copy: r.name, Kind: servicelog.StartsAgain})
}

// release lets both copies go on, the first one first.
func (d *daemon) release(t *story) {
	if t.resume(); d.watch.Holds(Second) {
		d.awaitRest(d.a)
	}
	d.traffic.Release(Second)
}

// close completes a story, and stops the copies that the next one cannot rely on.
func (d *daemon) close(t *story) {
	t.Judged, t.TriedLater = t.Stuck == "", true
	for _, r := range []*replica{d.a, d.b} {
		restarted := slices.ContainsFunc(t.Incidents, func(i servicelog.Incident) bool { return i.Kind == servicelog.StartsAgain && i.Copy == r.name })
		switch {
		case restarted:
			d.awaitIdle(r, 3*d.seen.Start)
		case r == d.a && t.Interrupted: // it may live on without its connection
			d.fail(r.Stop())
		}
	}
	// What a failed invariant has seen may be in a store that nothing restores.
	d.spent = d.spent || t.Stuck != "" || d.failed() || t.broken()
}
