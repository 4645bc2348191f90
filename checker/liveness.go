package checker

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// livenessResult describes how soon one lock could be acquired again.
type livenessResult struct {
	tested int // acquires that found the lock taken
	stuck  []window
}

// window is a time during which nobody can have held a lock although a client was refused
// it at the end. For CallHangs, HolderRefused and ReleaseThrows, it is the time in which the attempt
// should have succeeded.
type window struct {
	from, to int64
	attempt  int32 // position in Ops of the refused acquire
	last     int   // the hold that ended last, -1 for none
	cause    string
}

// entitlement is a time during which somebody may have held a lock.
type entitlement struct {
	from, to int64
	hold     int // -1 if it is not from a hold
}

// liveness finds the times during which clients could not get a free lock.
func (cs *claims) liveness(k *lock, bound int64) livenessResult {
	held := cs.entitlements(k)
	r := cs.refusals(k, k.misses, held, bound)
	if cs.model.Name == modelRWLock && len(r.stuck) == 0 {
		r.stuck = cs.refusedReaders(k, held, bound)
	}
	if cs.watched {
		for _, w := range slices.Concat(cs.starved(k, held, bound), cs.keptAfterHandback(k, held), cs.keptForTheDead(k, held, bound)) {
			// All rules see a lock that is refused for long.
			same := func(x window) bool { return w.from <= x.to && (x.from <= w.to || w.cause == NotReleased) }
			if w.cause == KeptAtExit || !slices.ContainsFunc(r.stuck, same) {
				r.stuck = append(r.stuck, w)
			}
		}
	}
	for i, w := range r.stuck {
		r.stuck[i].cause = cs.causeInHindsight(k, w)
	}
	return r
}

// entitlements returns the times during which the holds of a lock may have lasted.
func (cs *claims) entitlements(k *lock) []entitlement {
	held := make([]entitlement, len(k.holds))
	for i := range k.holds {
		h := &k.holds[i]
		held[i] = entitlement{h.asked, cs.entitledUntil(h), i}
		if h.lease == 0 && h.freed == 0 && cs.unlimited(k) {
			held[i].to = cs.supersededAt(k, h.seen)
		}
	}
	return held
}

// unlimited reports whether the service may keep a grant of the lock for ever. The default bound
// follows from the leases of other grants, so it does not limit a grant without a lease. If the
// harness asked for a lease, each grant has one, even if its answer does not state it.
func (cs *claims) unlimited(k *lock) bool { return k.endless && cs.o.Bound == 0 && cs.requested == 0 }

// supersededAt returns the time by which a later grant has proved the end of a hold that stood at t, or never.
func (cs *claims) supersededAt(k *lock, t int64) int64 {
	for n := k.confirmedBefore(t); n < len(k.holds) && !cs.shares(); n++ {
		if k.holds[n].asked >= t {
			return k.holds[n].confirmed
		}
	}
	return never
}

// refusals finds, among the misses, the acquires that were refused although the lock must
// have been free for longer than bound. held has the entitlements of the holds.
//
// Only a refusal proves anything: a late answer may report a grant that was made at once.
// The service refused the request between call and answer, but not before the client's
// waiting time was over. Until then, these may have held the lock:
//   - a client with a grant, until its release was answered or its last lease ended
//   - a client whose acquire or renewal got no answer, for one lease: the request may have
//     been granted at any later time
//   - a client that a fault hit during an acquire, until that acquire failed or its client must have recovered
//   - a client that held it before the record began, for one lease
//   - each of these for longer, if the lock is unlimited
//   - any client during a fault on servers or the network
//   - in a story, any client until the servers have recovered: a new leader may restart all leases
func (cs *claims) refusals(k *lock, misses []int32, held []entitlement, bound int64) livenessResult {
	var r livenessResult
	ops := cs.h.Ops
	var refused []int32 // positions in Ops
	for _, i := range misses {
		if cs.refused(&ops[i]) {
			refused = append(refused, i)
		}
	}
	r.tested = len(refused) + k.countWaits()
	if len(refused) == 0 {
		return r
	}
	slices.SortFunc(refused, func(x, y int32) int { return cmp.Compare(ops[x].Ret, ops[y].Ret) })
	held = slices.Clone(held)
	for _, f := range cs.outages {
		held = append(held, entitlement{f.from, f.to, -1})
	}
	for _, f := range cs.upsets {
		if cs.moves && f.servers {
			held = append(held, entitlement{f.from, f.recovered(), -1})
		}
	}
	for _, i := range k.pending {
		// Without a lease, the service keeps such a grant until it hears from the client again.
		if op := &ops[i]; cs.unlimited(k) {
			held = append(held, entitlement{op.Call, never, -1})
		} else if cs.moves && !k.leases {
			held = append(held, entitlement{op.Call, cs.lastDisturbed(op.Process, op.Call, op.Ret), -1})
		}
	}
	if cs.unlimited(k) {
		held = append(held, entitlement{cs.h.Begin(), cs.supersededAt(k, cs.h.Begin()), -1})
	}
	for _, i := range refused {
		op := &ops[i]
		if cs.disturbed(op.Process, op.Call, op.Ret) {
			held = append(held, entitlement{op.Call, cs.recoveredBy(op), -1})
		}
	}
	slices.SortFunc(held, func(x, y entitlement) int { return cmp.Compare(x.from, y.from) })
	pending := k.pending
	// free is the time at which the lock became free, and last the index of the hold that ended then.
	free, last, reported := cs.h.Begin()+cs.longest, -1, false
	occupied := func(until int64, holdIndex int) {
		if until > free {
			free, last, reported = until, holdIndex, false
		}
	}
	for _, i := range refused {
		op := &ops[i]
		for ; len(held) > 0 && held[0].from <= op.Ret; held = held[1:] {
			occupied(held[0].to, held[0].hold)
		}
		from := cs.earliestRefusal(op)
		for from-free > bound && len(pending) > 0 {
			// Assume that this request was granted without its client's knowledge: just before the
			// refusal or, if a client waited the whole time, before the bound had passed.
			granted := op.Ret
			if from > op.Call {
				granted = min(free+bound, op.Ret)
			}
			if ops[pending[0]].Call > granted {
				break
			}
			pending = pending[1:]
			occupied(granted+cs.longest, -1)
		}
		switch {
		case from-free <= bound:
		case cs.moves && cs.recovering(i) && from <= cs.recoveredBy(op):
		case reported:
			r.stuck[len(r.stuck)-1].to = from
		default:
			r.stuck, reported = append(r.stuck, window{free, from, i, last, cs.refusalCause(k, from)}), true
		}
	}
	return r
}

// earliestRefusal returns the earliest time at which the service can have given an acquire its final refusal.
// For an acquire that waits, that time is its deadline, or its return if that came first. Otherwise it is the call.
func (cs *claims) earliestRefusal(op *history.Op) int64 {
	return min(max(op.Call, cs.h.Terms[op.Term].Until), op.Ret)
}

// refusalCause says why a free lock may have been refused at t.
func (cs *claims) refusalCause(k *lock, t int64) string {
	last := k.confirmedBefore(t) - 1
	kept := func(h hold) bool {
		return h.end != byRenewal && (h.release < 0 || cs.h.Ops[h.release].Outcome != history.Done)
	}
	if last < 0 || kept(k.holds[last]) || cs.shares() && slices.ContainsFunc(k.holds[:last], kept) {
		return NeverFreed
	}
	for _, i := range k.misses {
		if op := &cs.h.Ops[i]; op.Call < t && op.Ret > k.holds[last].asked && (op.Outcome == history.Unknown || cs.exposed(op.Process, op.Call, op.Ret)) {
			return NeverFreed // this request may have taken it
		}
	}
	return StillTaken
}

// causeInHindsight returns FreedLate or NotRecovered if the next grant shows that the lock did not stay taken.
// Otherwise it returns the window's own cause.
func (cs *claims) causeInHindsight(k *lock, w window) string {
	n := k.confirmedBefore(w.to)
	if w.cause != NeverFreed && w.cause != StillTaken || n == len(k.holds) {
		return w.cause
	}
	next := &k.holds[n]
	attempt := &cs.h.Ops[w.attempt]
	if next.shared && !cs.reads(attempt) { // the reader may have joined one that stays for ever
		return w.cause
	}
	refusedToo := slices.ContainsFunc(k.misses, func(i int32) bool {
		op := &cs.h.Ops[i]
		whileStuck := op.Ret > w.from && op.Ret <= next.asked
		return op.Process == next.process && cs.refused(op) && whileStuck
	})
	// A client that has left the lock behind may get it again, although it is not free.
	heldLast := n > 0 && k.holds[n-1].process == next.process
	mayOwn := heldLast || cs.disturbed(next.process, cs.firstAsked(k, next), next.asked)
	switch {
	case next.process == attempt.Process, refusedToo:
		return FreedLate
	case cs.moves && !mayOwn && cs.exposed(attempt.Process, cs.h.Begin(), w.to):
		return NotRecovered
	}
	return w.cause
}

// firstAsked returns when the client of a hold first asked for the lock.
func (cs *claims) firstAsked(k *lock, h *hold) int64 {
	first := h.asked
	for i := range k.holds {
		if k.holds[i].process == h.process {
			first = min(first, k.holds[i].asked)
		}
	}
	for _, i := range k.misses {
		if op := &cs.h.Ops[i]; op.Process == h.process {
			first = min(first, op.Call)
		}
	}
	return first
}

// countWaits counts the grants requested while another client held the lock.
func (k *lock) countWaits() (n int) {
	over := int64(-1)
	for i := range k.holds {
		h := &k.holds[i]
		if h.asked < over && !h.resumed() {
			n++
		}
		over = max(over, h.endedAt)
	}
	return n
}

// entitledUntil returns the latest time until which a service that keeps its
// promises may hold the lock for a client.
func (cs *claims) entitledUntil(h *hold) int64 {
	if h.freed > 0 {
		return h.freed
	}
	end := h.endedAt
	if h.inner && h.end != byReacquire {
		// An inner release may have ended the promise, but the service may keep the lock until the last.
		end = never
		if h.release >= 0 {
			end = cs.h.Ops[h.release].Call
		}
	}
	if h.release >= 0 && cs.watched { // a client may renew the lock until its release returns
		answered := cs.h.AnsweredAt(&cs.h.Ops[h.release])
		end = max(end, min(answered, cs.endOfClient(h.process, h.confirmed).time))
	}
	if gone := cs.endOfClient(h.process, h.confirmed); gone.time <= end {
		end = max(gone.time, gone.seen) // it may have held on long after it was last heard
	}
	switch {
	case h.lease == 0 && cs.moves:
		// The service may not hear of the end before the client's links work again.
		return max(end, cs.lastDisturbed(h.process, end, end))
	case h.lease == 0:
		return min(h.endedAt, h.believed)
	case cs.keepers[h.process]: // unrecorded renewals in the background move the client's own deadline
		return min(end, never-cs.longest) + cs.longest
	}
	return h.seen + cs.longest
}

// bound returns how long clients may be refused a free lock, and whether there is such a
// bound.
func (cs *claims) bound() (int64, bool) {
	if cs.h.Timeless {
		return 0, false
	}
	if cs.o.Bound > 0 {
		return int64(cs.o.Bound), true
	}
	longest := max(cs.longest, cs.stated)
	return longest + cs.o.grace(), longest > 0
}

// livenessVerdict returns the verdict on the property Liveness.
func (cs *claims) livenessVerdict(js []judged) Property {
	version := "2"
	if cs.watched {
		version = "3"
	}
	p, none := cs.noGrants(Liveness, version)
	bound, bounded := cs.bound()
	var all []violation
	for i := range js {
		l := &js[i].liveness
		p.Count += len(l.stuck)
		for n, w := range l.stuck {
			if !slices.ContainsFunc(l.stuck[:n], func(x window) bool { return x.cause == w.cause }) {
				all = append(all, cs.describeWindow(&cs.locks[i], js[i].low, w, bound))
			}
		}
	}
	switch {
	case none && len(all) == 0:
	case cs.h.Timeless:
		p.Verdict, p.Why = NotApplicable, "the history has no timestamps"
	case !bounded:
		p.Verdict, p.Why = NotApplicable, "no bound was given and no grant has a lease, so there is no limit to how long a free lock may be refused"
	case len(all) > 0:
		cs.firstOf(Liveness, all).describe(&p)
	case !cs.tally.waited:
		p.Verdict, p.Why = NotApplicable, "nobody had to wait for a lock"
	default:
		p.Verdict = Held
		p.Why = "clients had to wait for the lock, but none was refused it after it had been free for longer than the bound"
	}
	return p
}

// describeWindow returns the violation that a window proves.
func (cs *claims) describeWindow(k *lock, low *bounds, w window, bound int64) violation {
	op := &cs.h.Ops[w.attempt]
	who, name := cs.processName(op.Process), cs.lockName(k)
	from, to, long := formatMillis(w.from), formatMillis(w.to), formatMillis(w.to-w.from)
	limit := fmt.Sprintf("that is %s, and the bound is %s", long, formatMillis(bound))
	v := violation{time: w.from + bound, cause: w.cause, culprit: Service}
	switch w.cause {
	case EndlessErrors:
		v.why = fmt.Sprintf("%s asked for %s in vain from %s to %s, although nobody held it and any fault had had time to pass: %s; the last error is %q",
			who, name, from, to, limit, cs.h.Errors[op.Error])
		v.story = fmt.Sprintf("%s got errors instead of a free lock for %s", who, long)
	case KeptAtExit:
		v.time, v.culprit = w.to, cs.processName(k.holds[w.last].process)
		v.why = fmt.Sprintf("%s was refused %s at %s, although its holder %s promises to release at shutdown and had shut down at %s", who, name, to, v.culprit, from)
		v.story = fmt.Sprintf("%s could not get the lock %s after its holder %s had shut down", who, long, v.culprit)
	case NotReleased:
		holder := cs.processName(k.holds[w.last].process)
		v.time = w.to
		v.why = fmt.Sprintf("%s was refused %s at %s, although the release of its holder %s had been answered ok at %s, and no fault had disturbed them", who, name, to, holder, from)
		v.story = fmt.Sprintf("%s was still refused the lock %s after %s had released it", who, long, holder)
	case KeptForDead:
		holder := cs.processName(k.holds[w.last].process)
		v.why = fmt.Sprintf("%s was refused %s at %s, although only %s can have been in its way, which had ended, and whose lease was over at %s: %s", who, name, to, holder, from, limit)
		v.story = fmt.Sprintf("%s was still refused the lock %s after the lease of the dead holder %s had ended", who, long, holder)
	case FreedLate:
		granted := formatMillis(k.holds[k.confirmedBefore(w.to)].confirmed)
		v.why = fmt.Sprintf("%s was refused %s at %s, although nobody can have held it since %s: %s; the next grant came at %s", who, name, to, from, limit, granted)
		v.story = fmt.Sprintf("%s could not get a lock that nobody had held for %s", who, long)
	case NotRecovered:
		other := cs.processName(k.holds[k.confirmedBefore(w.to)].process)
		v.why = fmt.Sprintf("after a fault, %s was refused %s until %s, although nobody can have held it since %s: %s; %s then got it at its first attempt", who, name, to, from, limit, other)
		v.story = fmt.Sprintf("%s was refused a free lock for %s after a fault, and %s then got it at once", who, long, other)
	case HolderRefused:
		v.time = w.to
		v.why = fmt.Sprintf("%s could not %s %s at %s, although its lease had begun at %s at the earliest, and nothing had disturbed it", who, record.LockCall(op.Kind), name, to, from)
		if text := cs.h.Errors[op.Error]; text != "" {
			v.why += fmt.Sprintf("; it says %q", text)
		}
		v.story = fmt.Sprintf("%s could not %s its lock, at most %s into its lease and without any fault", who, record.LockCall(op.Kind), long)
		if cs.disturbed(op.Process, 0, w.from) {
			v.story += " since the grant"
		}
	case ReleaseThrows:
		v.time = w.to
		v.why = fmt.Sprintf("%s's release of %s failed at %s, although it had overcome the server's error and had freed the lock", who, name, to)
		v.story = fmt.Sprintf("%s's release freed the lock at a second attempt, and then failed", who)
		if text := cs.h.Errors[op.Error]; text != "" {
			v.why += fmt.Sprintf("; it says %q", text)
			v.story += fmt.Sprintf(" with %q", text)
		}
	case CallHangs:
		v.time = w.to
		v.why = fmt.Sprintf("%s's %s of %s had no answer at %s, although its own limit and all faults had ended at %s", who, record.LockCall(op.Kind), name, to, from)
		v.story = fmt.Sprintf("%s's %s still had no answer %s after its own limit and all faults had ended", who, record.LockCall(op.Kind), long)
	case ReaderRefused:
		v.why = fmt.Sprintf("%s was refused %s as a reader at %s, although no writer can have held it or waited for it since %s: %s", who, name, to, from, limit)
		v.story = fmt.Sprintf("%s could not join the readers, although no writer had come for %s", who, long)
	default:
		v.why = fmt.Sprintf("%s was refused %s at %s, although nobody can have held it since %s: %s", who, name, to, from, limit)
		v.story = fmt.Sprintf("%s could not get a lock that nobody had held for %s", who, long)
	}
	events := [][]int64{operationEvents(op)}
	var holds []Hold
	if w.last >= 0 {
		h := &k.holds[w.last]
		holds = append(holds, cs.describe(h, low.low[w.last]))
		events = append(events, cs.events(h))
	}
	if n := k.confirmedBefore(op.Call) - 1; w.cause == KeptForDead && n >= 0 && n != w.last { // the holder that lived on
		holds, events = append(holds, cs.describe(&k.holds[n], low.low[n])), append(events, cs.events(&k.holds[n]))
	}
	v.witness = cs.witness(k, v.why, holds, events...)
	return v
}
