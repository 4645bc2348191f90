package moves

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// The operations of a program, beyond acquire and release.
const (
	opWait         = "wait"          // an acquire waits for up to a tenth of a lease
	opWaitLong     = "wait-long"     // a thread without a lock waits until it gets one
	opShared       = "shared"        // an acquire is that of a reader
	opNest         = "nest"          // a thread holds several locks
	opReenter      = "re-enter"      // a thread takes a lock that it holds
	opRenew        = history.Renew   // of a held lock
	opCheck        = history.Check   // of a held lock
	opWrite        = history.Write   // to the data that a held lock protects
	opReleaseAgain = "release-again" // right after the first release
	opSleep        = "sleep"         // between two calls
	opKeep         = "keep"          // the threads stand still for more than a lease, while the library renews
)

// operations has each operation with the capability that it needs, or "".
var operations = []struct{ name, needs string }{
	{opWait, client.CanWait}, {opWaitLong, client.CanWait}, {opShared, client.CanShare}, {opNest, ""}, {opReenter, client.CanReentrant},
	{opRenew, client.CanRenew}, {opCheck, client.CanCheck}, {opWrite, ""}, {opReleaseAgain, ""}, {opSleep, ""}, {opKeep, client.CanKeep},
}

// thread is a client in a program. Its work runs in the background, one piece after another. While the thread is busy,
// only that work may use the second group of fields.
type thread struct {
	program *program
	place   int           // in the cast
	process int           // the place of the first client of its process
	room    chan struct{} // has an entry for each lock that the process holds or asks for
	waits   atomic.Bool   // it waits until it gets a lock
	failed  atomic.Bool   // a call has ended in an error

	rng    *rand.Rand
	client *stage.Client
	asker  asker
	gone   bool          // the client or the story has ended
	took   time.Duration // by its last call that did not wait
	held   []*holding    // the oldest first
}

// holding is a grant that a thread has not released.
type holding struct {
	*entry
	shared bool
	depth  int
	since  time.Time
}

// do lets the thread work in the background, after the work that it has not finished yet.
func (t *thread) do(work func()) {
	a := t.program.stage.Client(t.program.cast[t.place].name)
	t.program.begin(t.place, func(ask asker) history.Event {
		t.client = a
		t.asker = ask
		t.gone = false
		work()
		return history.Event{}
	}, ignore)
}

// isBusy reports whether the thread has unfinished work. It is for the goroutine of the story.
func (t *thread) isBusy() bool { return t.program.cast[t.place].open != nil }

// isActive reports whether a busy thread neither waits for a lock nor is stalled by a fault.
func (t *thread) isActive() bool {
	stalled := t.program.seat(t.process).Health.Stalled()
	return t.isBusy() && !t.waits.Load() && !stalled
}

func (t *thread) chance(probability float64) bool { return t.rng.Float64() < probability }

// sometimes reports whether the thread uses an operation this time.
func (t *thread) sometimes(operation string, probability float64) bool {
	return t.program.has(operation) && t.chance(probability)
}

// upTo returns a random time of up to some leases.
func (t *thread) upTo(leases float64) time.Duration {
	return t.program.briefly(leases * t.rng.Float64())
}

// ask makes one call, and reports whether it has succeeded.
func (t *thread) ask(r client.Request) bool {
	if t.gone {
		return false
	}
	cancellable := r.F == history.Acquire || r.F == history.Release
	if cancellable && int(t.program.cancels.Load()) == t.process {
		defer t.cancelSometimes(&r)()
	}
	began := time.Now()
	answer := t.asker(r)
	if r.Wait == 0 {
		t.took = time.Since(began)
	}
	t.program.ledger.calls.Add(1)
	t.gone = answer.Type == ""
	if answer.Type == history.Info {
		t.failed.Store(true)
	}
	return answer.Type == history.OK
}

// cancelSometimes may cancel a request, before the call or within the time of a usual one. The caller must call stop
// after the answer.
func (t *thread) cancelSometimes(r *client.Request) (stop func()) {
	switch a := t.client; {
	case t.chance(0.05):
		r.Cancelled = true
	case t.chance(0.2):
		timer := time.AfterFunc(time.Duration(t.rng.Float64()*float64(t.took)), func() { a.Cancel() })
		return func() { timer.Stop() }
	}
	return func() {}
}

// takePart makes random calls for as long as a burst lasts.
func (t *thread) takePart(b *burst) {
	for !t.gone && b.allowsCall() {
		t.step()
	}
}

func (t *thread) step() {
	r := t.program
	key := r.ledger.entries[t.rng.IntN(len(r.ledger.entries))]
	holds := len(t.held) > 0
	isFull := holds && !r.has(opNest)
	switch {
	case holds && r.lapses && time.Since(t.held[0].since) > r.leases(briefHold):
		t.release(t.held[0])
	case t.sometimes(opSleep, 0.1):
		r.sleep(t.upTo(0.02))
	case isFull, t.holds(key), holds && t.chance(0.1+0.4*t.fullness()):
		t.useOne()
	case t.takeRoom():
		t.acquireSomehow(key)
	case holds:
		t.useOne()
	default:
		r.sleep(t.upTo(0.02)) // the other threads of the process have all its room
	}
}

func (t *thread) holds(key *entry) bool {
	return slices.ContainsFunc(t.held, func(h *holding) bool { return h.entry == key })
}

// fullness returns the share of the process's room that is in use. Threads release seldom until they have used much of it.
func (t *thread) fullness() float64 { return float64(len(t.room)) / float64(cap(t.room)) }

// takeRoom reports whether the process may ask for one more lock. The thread must then call acquire.
func (t *thread) takeRoom() bool {
	select {
	case t.room <- struct{}{}:
		return true
	default:
		return false
	}
}

// acquireSomehow asks for a lock in a random way. Only a thread without a lock waits for long, so no threads deadlock.
func (t *thread) acquireSomehow(key *entry) {
	shared := t.sometimes(opShared, 0.7)
	request := acquire(key.name, shared, 0)
	mayWaitLong := len(t.held) == 0 && t.place != outsider
	switch {
	case mayWaitLong && t.sometimes(opWaitLong, 0.3):
		request = t.program.lock.blockFor(key.name, shared, t.program.leases(patientWait))
		t.waits.Store(true)
		defer t.waits.Store(false)
	case t.sometimes(opWait, 0.3):
		request = acquire(key.name, shared, t.upTo(0.1))
	}
	t.acquire(key, request)
}

// acquire asks for a lock for which the thread has taken room. It returns the grant, or nil.
func (t *thread) acquire(key *entry, request client.Request) *holding {
	h := &holding{entry: key, shared: request.Mode == client.Shared, depth: 1, since: time.Now()}
	key.enter(t.process)
	if !t.ask(request) {
		t.leave(key, false)
		return nil
	}
	key.grant(t.process)
	t.held = append(t.held, h)
	return h
}

func (t *thread) leave(key *entry, held bool) {
	key.leave(held)
	<-t.room
}

// useOne makes a random call on a lock that the thread holds.
func (t *thread) useOne() {
	const deepest = 3
	h := t.held[t.rng.IntN(len(t.held))]
	switch {
	case h.depth < deepest && t.sometimes(opReenter, 0.25):
		if t.ask(acquire(h.name, h.shared, 0)) {
			h.depth++
		}
	case t.sometimes(opRenew, 0.2):
		t.ask(client.Request{F: history.Renew, Key: h.name})
	case t.sometimes(opCheck, 0.2):
		t.ask(client.Request{F: history.Check, Key: h.name})
	case t.writes(h) && t.sometimes(opWrite, 0.2):
		t.ask(client.Request{F: history.Write, Key: h.name})
	default:
		t.release(h)
	}
}

func (t *thread) writes(h *holding) bool { return !h.shared && t.program.lock.Permits <= 1 }

// release gives back one grant.
func (t *thread) release(h *holding) {
	request := client.Request{F: history.Release, Key: h.name}
	t.ask(request)
	h.depth--
	if h.depth > 0 {
		return
	}
	if t.sometimes(opReleaseAgain, 0.1) {
		t.ask(request)
	}
	t.held = slices.DeleteFunc(t.held, func(other *holding) bool { return other == h })
	t.leave(h.entry, true)
}

// releaseAll releases the locks in random order.
func (t *thread) releaseAll() {
	for len(t.held) > 0 {
		t.release(t.held[t.rng.IntN(len(t.held))])
	}
}

// forgetAll notes that the process has ended.
func (t *thread) forgetAll() {
	for _, h := range t.held {
		t.leave(h.entry, true)
	}
	t.held = nil
}
