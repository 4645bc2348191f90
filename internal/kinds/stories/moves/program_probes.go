package moves

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file has the probes of a program. One refusal in a burst proves little, so a probe asks for a free lock until
// the checker has seen enough.

// standStill tries the locks while the threads keep what they hold. Others must not get a held lock, and the held
// locks must not stand in the way of free ones.
func (r *program) standStill() {
	const (
		fewHeld  = 4 // a lease that lapses must last until the release
		mostFree = 40
	)
	stranger := r.threads[outsider]
	stranger.do(stranger.releaseAll)
	r.settle(0)
	held := r.ledger.find(func(u usage) bool { return u.users > 0 })
	if r.has(opKeep) && len(held) > 0 {
		r.idle(r.leases(2*halfLease), nil)
	}
	if r.lapses {
		held = held[:min(len(held), fewHeld)]
	}
	free := r.ledger.find(func(u usage) bool { return u.users == 0 })
	r.rng.Shuffle(len(free), func(i, j int) { free[i], free[j] = free[j], free[i] })
	visits := map[*thread][]*entry{}
	for process := range outsider {
		if t := r.neighbourIn(process); t != nil {
			n := min(len(free), mostFree)
			visits[t] = usedFirst(free[:n])
			free = free[n:]
		}
	}
	stranger.do(func() {
		for _, key := range held {
			stranger.visit(key)
		}
	})
	r.insist(visits)
	r.settle(0)
	r.awaitHandOvers()
	r.revive()
}

// awaitHandOvers stands still while a thread waits for a lock that nobody holds. A held lock may be in its way, and
// the releases would hide that. After a fault, such a wait proves nothing, and would only use up the leases.
func (r *program) awaitHandOvers() {
	if len(r.Faults) > 0 {
		return
	}
	isAwaited := func(u usage) bool { return u.users > 0 && u.holders == 0 }
	end := time.Now().Add(r.patience())
	for time.Now().Before(end) && !r.stopped() {
		if len(r.ledger.find(isAwaited)) == 0 {
			return
		}
		r.idle(r.briefly(tryPause/4), nil)
	}
}

// usedFirst puts the locks that nobody has held at the end. The first lock that stays refused decides the cause of the
// violation, and a lock that was never released has another cause. One flaw must not get two causes by luck.
func usedFirst(keys []*entry) []*entry {
	isNew := func(key *entry) bool { return key.read().granted.IsZero() }
	isUsed := func(key *entry) bool { return !isNew(key) }
	return slices.Concat(slices.DeleteFunc(slices.Clone(keys), isNew), slices.DeleteFunc(slices.Clone(keys), isUsed))
}

// neighbourIn returns a thread that can ask for a lock while its process holds others, or nil. It prefers a thread
// that holds few locks itself.
func (r *program) neighbourIn(process int) *thread {
	idle := slices.DeleteFunc(r.threadsOf(process), (*thread).isBusy)
	if len(idle) == 0 {
		return nil
	}
	byHoldings := func(a, b *thread) int { return len(a.held) - len(b.held) }
	busiest := slices.MaxFunc(idle, byHoldings)
	neighbour := slices.MinFunc(idle, byHoldings)
	if len(busiest.held) == 0 {
		return nil
	}
	if !busiest.hasRoom() {
		busiest.do(func() {
			for h := busiest.held[0]; h.depth > 0; {
				busiest.release(h)
			}
		})
		r.await(busiest.place, 0)
	}
	return neighbour
}

func (t *thread) hasRoom() bool { return len(t.room) < cap(t.room) }

// sweep lets another process take each lock that the threads have used. It begins while waiters are still served,
// because a queue that is stuck would keep them until their own limits.
func (r *program) sweep() {
	sweepers := slices.DeleteFunc(slices.Clone(r.threads), func(t *thread) bool {
		isReady := t.place == t.process && !t.isBusy() && t.hasRoom()
		return t.place != outsider && !isReady
	})
	visits := map[*thread][]*entry{}
	for n, key := range r.ledger.find(func(u usage) bool { return !u.touched.IsZero() }) {
		t := sweepers[n%len(sweepers)]
		if t.process == key.read().process {
			t = sweepers[(n+1)%len(sweepers)]
		}
		visits[t] = append(visits[t], key)
	}
	r.insist(visits)
}

// insist lets threads take and release some locks each, and ends the story if one of the locks stays refused.
func (r *program) insist(visits map[*thread][]*entry) {
	within := r.patience()
	if r.broken { // each request without an answer may have taken the lock for a lease
		within *= 2
	}
	var stuck atomic.Pointer[error]
	for _, t := range r.threads {
		keys := visits[t]
		name := r.cast[t.place].name
		if len(keys) == 0 {
			continue
		}
		t.do(func() {
			for _, key := range keys {
				if stuck.Load() == nil && !t.insistOn(key, within) {
					stuck.Store(new(fmt.Errorf("%s did not get the free lock %s within %v", name, key.name, within)))
				}
			}
		})
	}
	for _, t := range r.threads {
		if len(visits[t]) > 0 {
			r.awaitProgress(t, within)
		}
	}
	if err := stuck.Load(); err != nil {
		r.fail(record.Inconclusive(*err))
	}
}

// insistOn visits a lock, and asks again until nobody has got the lock for some time. It returns false after that time.
func (t *thread) insistOn(key *entry, within time.Duration) bool {
	began := time.Now()
	for {
		last := time.Since(began) >= within && time.Since(key.read().granted) >= within
		if !t.hasRoom() || t.visit(key) || t.gone {
			return true
		}
		if last {
			return false
		}
		t.gone = !t.program.sleep(t.program.briefly(tryPause))
	}
}

// visit asks once for a lock, and reports whether the thread has got it. The thread then writes and releases.
func (t *thread) visit(key *entry) bool {
	if !t.takeRoom() {
		return false
	}
	contested := key.read().users > 0
	h := t.acquire(key, acquire(key.name, false, 0))
	if h == nil {
		return false
	}
	if contested && t.writes(h) {
		t.ask(client.Request{F: history.Write, Key: key.name})
	}
	t.release(h)
	return true
}
