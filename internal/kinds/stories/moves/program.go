package moves

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file plays a random program. All clients make random calls at the same time, in bursts, and the faults come
// during those. The threads then stand still with what they hold, while others try the held and the free locks.
// At last they release all, and each lock that they have used must be free. The checker alone judges the answers.

// RandomProgram is the move that plays a scenarios.Program.
const RandomProgram = "random-program"

// Times of a program, as parts of a lease.
const (
	briefHold   = 0.25 // of a lock that lapses
	patientWait = 16   // longer than all that follows the wait, so that a place in a queue does not expire unseen
)

// outsider is the client that has its process to itself, and that no fault hits.
const outsider = ideal.Players - 1

// outsiderHolds leaves most locks to the other processes, because the outsider releases its own before the probes.
const outsiderHolds = 4

// program is a random program in progress. Its own methods belong to the goroutine of the story.
type program struct {
	*player
	scenarios.Program
	rng     *rand.Rand
	threads []*thread // in the order of the cast
	ledger  *ledger
	lapses  bool // a holder that does nothing loses its lock

	cancels atomic.Int32 // the process whose callers are cancelled now, or ideal.Nobody
}

// playProgram plays the program of the present move.
func (p *player) playProgram(int) {
	r := &program{player: p, Program: *p.written.Program}
	if why := r.lock.lacks(&r.Program); why != "" {
		p.leaveOut(p.written, why)
		return
	}
	r.prepare()
	for _, name := range r.Faults {
		r.suffer(findProgramFault(name))
	}
	r.burst(nil)
	r.standStill()
	r.releaseAll()
	r.sweep()
	r.awaitWaiters()
}

func (r *program) prepare() {
	r.rng = rand.New(rand.NewPCG(uint64(r.Seed), 0))
	r.lapses = r.lock.lapses()
	r.cancels.Store(ideal.Nobody)
	r.programs++
	stem := fmt.Sprintf("%s-p%d", r.key, r.programs)
	r.ledger = newLedger(r.keyNames(stem))
	holds := r.rehearseHolds(stem)
	rooms := map[int]chan struct{}{outsider: make(chan struct{}, min(holds, outsiderHolds))}
	for i, m := range r.cast {
		t := &thread{program: r, place: i, process: r.index(r.stage.NodeOf(m.name)), rng: rand.New(rand.NewPCG(uint64(r.Seed), uint64(i+1)))}
		if rooms[t.process] == nil {
			rooms[t.process] = make(chan struct{}, holds)
		}
		t.room = rooms[t.process]
		r.threads = append(r.threads, t)
	}
}

// lapses reports whether a holder that does nothing loses the lock.
func (l *Lock) lapses() bool {
	return (l.can(client.CanLease) || l.can(client.CanRenew)) && !l.can(client.CanKeep)
}

func (r *program) has(operation string) bool { return slices.Contains(r.Operations, operation) }

// burst lets all threads make calls until the calls or the time are used up. It calls meanwhile, which may be nil, at
// a random call or when the threads have come to rest.
func (r *program) burst(meanwhile func()) {
	length := r.burstLength()
	b := newBurst(r.Calls, length, r.rng.IntN(r.Calls*3/2+1))
	for _, t := range r.threads {
		t.do(func() { t.takePart(b) })
	}
	if meanwhile != nil {
		r.idle(length, b.reached)
		meanwhile()
	}
	r.settle(length)
	r.revive()
}

// burstLength returns the time limit of a burst. It lets a slow client make all calls, unless the threads mostly wait.
func (r *program) burstLength() time.Duration {
	const callsPerLease = 400
	longest := 5.0
	if len(r.Faults) > 0 { // such a program has many bursts
		longest = 0.5
	}
	return r.briefly(min(max(0.25, float64(r.Calls)/callsPerLease), longest))
}

// settle waits until each thread has finished its work, waits for a lock, or is stalled by a fault.
func (r *program) settle(expected time.Duration) {
	patience := answerTimeout + r.callLimit
	if r.disturbed() {
		patience = r.briefly(shortWait)
	}
	end := time.Now().Add(expected + patience)
	for _, t := range r.threads {
		for t.isActive() && time.Now().Before(end) && !r.stopped() {
			r.idle(r.briefly(tryPause/4), r.cast[t.place].open.done) // a thread that begins to wait closes no channel
		}
	}
}

// revive starts the processes again that have been killed, or have exited on purpose.
func (r *program) revive() {
	for i, a := range r.Seats {
		if a.Health != ideal.Down || r.stopped() {
			continue
		}
		for _, t := range r.threadsOf(i) {
			if r.await(t.place, answerTimeout) {
				t.forgetAll()
			}
		}
		r.start(i)
	}
}

func (r *program) threadsOf(process int) []*thread {
	return slices.DeleteFunc(slices.Clone(r.threads), func(t *thread) bool { return t.process != process })
}

// releaseAll lets each thread release its locks. A waiter does so when it has got its lock.
func (r *program) releaseAll() {
	for _, t := range r.threads {
		t.do(t.releaseAll)
	}
	r.settle(0)
	r.revive()
}

// awaitWaiters ends the story if a thread waits on, although the others have had each lock.
func (r *program) awaitWaiters() {
	for _, t := range r.threads {
		r.awaitProgress(t, r.patience())
	}
	r.revive()
}

// awaitProgress waits for the work of a thread. It ends the story if no call of any thread ends for some time.
func (r *program) awaitProgress(t *thread, within time.Duration) {
	for t.isBusy() && !r.stopped() {
		calls := r.ledger.calls.Load()
		if !r.await(t.place, within) && r.ledger.calls.Load() == calls {
			r.fail(record.Inconclusive(fmt.Errorf("%s had no response within %v, although nothing was in its way", r.cast[t.place].name, within)))
		}
	}
}

// burst is the time in which threads make random calls.
type burst struct {
	end     time.Time
	calls   int64
	made    atomic.Int64
	mark    int64
	reached chan struct{} // closed at the call with the number mark, if there is one
}

func newBurst(calls int, length time.Duration, mark int) *burst {
	return &burst{end: time.Now().Add(length), calls: int64(calls), mark: int64(mark), reached: make(chan struct{})}
}

// allowsCall counts a call, and reports whether the burst has room for it.
func (b *burst) allowsCall() bool {
	n := b.made.Add(1)
	if n == b.mark && n <= b.calls {
		close(b.reached)
	}
	return n <= b.calls && time.Now().Before(b.end)
}
