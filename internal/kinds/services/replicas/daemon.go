package replicas

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

// daemon is what workers and schedulers share. Their copies fetch the work themselves, so a story cannot
// choose one of them: whichever gets to the held message first is named A.
type daemon struct {
	*session
	// chance is the time within which an idle copy notices work.
	chance time.Duration
}

// launchAlone runs the set-up and starts the first copy.
func (d *daemon) launchAlone(title string) {
	d.Requests = []Profile{{Title: title}}
	d.traffic.FollowPolls()
	d.setUp()
	if d.config.Invariant == "" { // nothing else would look at the files that the copies write
		d.do(d.tried)
	}
	d.do(func() { d.start(d.a) }, d.site.complete, func() { d.follow(contents.Open) })
}

func (d *daemon) isStep(c *servicelog.Call) bool { return d.Requests[0].Has(c) }

// startIdle starts a copy between two stories. What it sends until it is ready is background.
func (d *daemon) startIdle(r *replica) {
	d.traffic.Begin()
	d.start(r)
	d.settle(3 * moment)
	d.traffic.MarkBackground(func(c *servicelog.Call) bool { return !d.isStep(c) })
}

// cast starts the copies that a story needs.
func (d *daemon) cast(t *story) {
	for _, r := range []*replica{d.a, d.b} {
		if !r.runs() && (r == d.a || !t.has(Alone)) {
			d.do(func() { d.startIdle(r) })
		}
	}
}

func (d *daemon) swap() {
	d.traffic.Swap()
	d.stage.Swap(First, Second)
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
		return d.holds(name) && len(d.traffic.Sent(name, func(c *traffic.Call, _ bool) bool { return c == first })) > 0
	}
	if !d.await(d.patience()+min(3*d.Requests[0].took, d.config.Timeout), func() bool { return holdsFirst(First) || holdsFirst(Second) }) {
		t.missed = "no copy sent " + place.Command
	} else if holdsFirst(Second) {
		d.swap()
	}
}

// offered adds a piece of work to a story. It stands for a request whose answer is the data.
func (d *daemon) offered(t *story, to *replica) *flight {
	f := &flight{Request: servicelog.Request{Copy: to.name, Sent: d.traffic.Now()}, to: to, cancel: func() {}, done: make(chan struct{})}
	f.Outcome = servicelog.Done
	close(f.done)
	t.flights = append(t.flights, f)
	return f
}

// patience returns how long a story waits for a takeover that need not come. Many queues look for expired
// items only once in a lease.
func (d *daemon) patience() time.Duration {
	return max(2*d.Lease, min(d.takeover*3/2, d.config.Timeout)) + 2*d.chance + second
}

// limit returns how long a story waits before it reports that the work does not go on.
func (d *daemon) limit() time.Duration { return max(d.config.Timeout, 2*d.patience()) }

// turnLimit returns how long the second copy gets to begin its work while the first one is held back.
func (d *daemon) turnLimit(t *story, usual time.Duration) time.Duration {
	switch {
	case t.outlasts() && d.Lease+d.takeover == 0: // a replay does not know the takeovers of other stories
		return d.limit()
	case t.outlasts(), t.outage != nil:
		return d.patience() + d.Start
	}
	return usual
}

// works reports whether a copy seems to be in the middle of a piece of work.
func (d *daemon) works(r *replica) bool {
	p := d.Requests[0]
	// A call that comes much more often than for a piece of work is a poll.
	last := d.traffic.Calls().Of(r.name).Where(func(c *servicelog.Call) bool { return c.Number <= 2*len(p.Steps)+2 && c.Role != servicelog.Waits }).ByEffect().Last()
	if last == nil || !r.runs() || d.holds(r.name) {
		return false
	}
	silent := time.Duration(d.traffic.Now() - last.At())
	if last.Answered == 0 && !last.Lost {
		waiting, err := d.data.Waiting(d.ctx)
		d.fail(err)
		return waiting == 0 && silent < second+3*p.took
	}
	if final := p.Calls().Last(); final != nil && last.Command == final.Command && last.Text == final.Text && last.Number%final.Number == 0 && final.Role != servicelog.Commits {
		return false
	}
	return silent < 3*moment+p.pause*3/2 || silent < second+3*p.took && (process.Runnable(r.pids) || d.traffic.Activity(r.name, 0).SetsUp)
}

// awaitRest waits until a copy has finished its piece of work, is held back, or waits for the other one.
func (d *daemon) awaitRest(r *replica) {
	d.await(d.bound(), func() bool { return !d.works(r) })
}

// endTurn lets the second copy get as far as it can, or to its place if it has one.
func (d *daemon) endTurn(t *story, place scenarios.Message) {
	if d.awaitRest(d.b); place.Command != "" && !d.await(d.chance, func() bool { return d.holds(Second) }) {
		t.missed = Second + " did not send " + place.Command
	}
}

// noteExpiry records that the lease has expired, if it ran out before the given time and no expiry is recorded yet.
// A hold or a slow machine can cost a copy its lease too.
func (d *daemon) noteExpiry(t *story, at int64) {
	first := d.traffic.Calls().Where(d.isStep).First()
	if t.log.Had(servicelog.LeaseEnded) || first == nil || d.Lease == 0 {
		return
	}
	if end := first.Sent + int64(d.Lease*9/10); at > end {
		t.log.Incidents = append(t.log.Incidents, servicelog.Incident{Time: end, Copy: first.Copy, Kind: servicelog.LeaseEnded})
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
		t.interrupted = true
		d.fail(d.traffic.ResetSessions(First))
	case Resume:
		t.resume()
		d.awaitRest(d.a)
	case Request, Retry, Finish, Delay:
		d.fail(fmt.Errorf("a %s has no move %q", d.config.Kind, m.Name))
	default:
		return false
	}
	return true
}

// supervise starts a copy again if it has ended, as systemd or Kubernetes would.
func (d *daemon) supervise(t *story, r *replica) {
	const mostStarts = 6
	if r.runs() || t.has(Alone) || t.starts == mostStarts || d.failed() {
		return
	}
	if x := r.process.Load(); x != nil && t.log.Fault() == "" {
		record.Remark(d.stage.Events, "a copy ended without a fault, and was started again: "+x.Said.LastWords())
		t.noteCrash(r)
	}
	d.fail(r.stop())
	for _, c := range d.traffic.Held(r.name) {
		d.fail(d.traffic.Reset(c))
	}
	_, err := d.spawn(r, func(string) {})
	d.fail(err)
	r.listProcesses()
	t.starts, t.log.Incidents = t.starts+1, append(t.log.Incidents, servicelog.Incident{Time: d.traffic.Now(), Copy: r.name, Kind: servicelog.StartsAgain})
}

// release lets both copies go on, the first one first.
func (d *daemon) release(t *story) {
	if t.resume(); d.holds(Second) {
		d.awaitRest(d.a)
	}
	d.traffic.Release(Second)
}

// conclude records a story, and stops the copies that the next one cannot rely on.
func (d *daemon) conclude(t *story) {
	t.record(t.stuck == "", true)
	for _, r := range []*replica{d.a, d.b} {
		restarted := slices.ContainsFunc(t.log.Incidents, func(i servicelog.Incident) bool { return i.Kind == servicelog.StartsAgain && i.Copy == r.name })
		switch {
		case restarted:
			d.awaitIdle(r, 3*d.Start)
		case r == d.a && t.interrupted: // it may live on without its connection
			d.fail(r.stop())
		}
	}
	// What a failed invariant has seen may be in a store that nothing restores.
	if d.spent = d.spent || t.stuck != "" || d.failed() || t.log.Broken(); t.missed != "" && t.stuck == "" && !t.log.Broken() && t.log.Explained() {
		d.doubt("%s: %s", Missed, t.missed)
	}
}
