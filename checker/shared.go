package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// This file judges the locks that several clients may hold at once: semaphores and read-write
// locks. Their grants have no order that would narrow the intervals, so each hold counts only for
// the time during which it certainly stood. A client counts once, however many holds it has.

// writers is a read-write lock without its readers. It is a lock with one holder.
type writers struct {
	lock lock
	judged
}

// checkShared fills in the report on a lock that several clients may hold.
func (cs *claims) checkShared(r *Report) {
	if cs.capabilities == nil && cs.stated == 0 {
		r.Properties, r.Grants = verdictsByModel(cs.h, cs.o, cs.model), countGrants(cs.h)
		r.insertState(checkState(cs.h, cs.o))
		return
	}
	cs.suspectAll()
	js := cs.judge()
	token, fence := needsOneHolder(Token, cs.o, cs.model), needsOneHolder(Fence, cs.o, cs.model)
	mutex, lease := cs.mutexVerdict(js), cs.leaseVerdict(js)
	if !cs.o.NoSecondOpinion {
		cs.second(&mutex, js)
		cs.second(&lease, js)
	}
	if cs.model.Name == modelRWLock {
		ws, wjs := cs.onlyWriters(js)
		token, fence = ws.tokenVerdict(wjs), ws.fenceVerdict(wjs)
		if !cs.o.NoSecondOpinion {
			ws.second(&token, wjs)
		}
	}
	r.Properties = []Property{mutex, lease, token, fence, checkState(cs.h, cs.o), needsOneHolder(Release, cs.o, cs.model), cs.livenessVerdict(js)}
	r.Grants, r.Findings = cs.grants, cs.findings.list()
}

// judgeShared judges the safety of one lock. applied has the positions of its requests in
// History.Applied.
func (cs *claims) judgeShared(k *lock, j *judged, applied []int32) {
	j.low = k.requestBounds()
	cs.crowds(k, beliefEnd, func(i int, others []int) { j.beliefs.add(others[0], i, k.holds[i].confirmed) })
	cs.crowds(k, promiseEnd, func(i int, others []int) { j.lease.add(others[0], i, k.holds[i].confirmed) })
	if cs.model.Name != modelRWLock {
		return
	}
	w := &writers{lock: lock{id: k.id}}
	for _, h := range k.holds {
		if h.shared {
			continue
		}
		w.lock.holds, w.lock.leases = append(w.lock.holds, h), w.lock.leases || h.lease > 0
		if h.hasToken && !h.resumed() {
			w.lock.tokens++
		}
	}
	applied = slices.DeleteFunc(applied, func(i int32) bool {
		n := cs.finder(k).grant(&cs.h.Applied[i])
		return n >= 0 && k.holds[n].shared
	})
	w.low = w.lock.requestBounds()
	w.tokens = w.lock.risingTokens(w.low, false)
	w.fence = cs.fencing(&w.lock, w.low, applied, w.tokens.count == 0 && cs.trusts(Token), false)
	j.writers = w
}

// onlyWriters returns the claims on read-write locks and their results without the readers.
func (cs *claims) onlyWriters(js []judged) (*claims, []judged) {
	ws, results := *cs, make([]judged, len(js))
	ws.model, ws.locks, ws.tally = Model{Name: modelMutex, Permits: 1}, make([]lock, len(js)), cs.writersTally
	for i := range js {
		if w := js[i].writers; w != nil {
			ws.locks[i], results[i] = w.lock, w.judged
		}
	}
	return &ws, results
}

// holdEnd returns the end of a hold by one property, and whether the property is about that hold.
type holdEnd func(*hold) (end int64, counts bool)

func beliefEnd(h *hold) (int64, bool) { return h.believed, h.everBelieved() }

func promiseEnd(h *hold) (int64, bool) { return h.protectedUntil(h.asked), h.lease > 0 }

// standsUntil returns a time until which a hold certainly stood, if the service keeps its promises.
func (cs *claims) standsUntil(h *hold) int64 {
	if h.lease == 0 && cs.exposed(h.process, h.asked, h.believed) {
		return h.asked // a fault may have ended the session
	}
	return h.protectedUntil(h.asked)
}

// crowds calls found with each hold for which earlier holds left no room, and with these. A hold
// that may have been over at its confirmation counts only against holds that stood during its whole
// request.
func (cs *claims) crowds(k *lock, endOf holdEnd, found func(i int, others []int)) {
	var standing, others []int
	for i := range k.holds {
		h := &k.holds[i]
		end, counts := endOf(h)
		if !counts {
			continue
		}
		standing = slices.DeleteFunc(standing, func(n int) bool { end, _ := endOf(&k.holds[n]); return end <= h.confirmed })
		others = others[:0]
		for _, n := range standing {
			if x := &k.holds[n]; x.process != h.process && !(x.shared && h.shared) && (end > h.confirmed || x.confirmed < h.asked) {
				others = append(others, n)
			}
		}
		if cs.fill(k, others) {
			found(i, others)
		}
		if end > h.confirmed {
			standing = append(standing, i)
		}
	}
}

// fill reports whether holds belong to at least as many clients as the lock has permits.
func (cs *claims) fill(k *lock, holds []int) bool {
	return len(holds) >= cs.model.Permits && len(oneEach(k, holds)) >= cs.model.Permits
}

// oneEach returns the first of the holds of each client.
func oneEach(k *lock, holds []int) []int {
	seen := map[int32]bool{}
	return slices.DeleteFunc(slices.Clone(holds), func(n int) bool {
		again := seen[k.holds[n].process]
		seen[k.holds[n].process] = true
		return again
	})
}

// sharedBeliefVerdict completes the verdict on Mutex from the beliefs of a lock's holders. A crowd
// is unnoticeable if there is room without the clients that could not know of their loss.
func (cs *claims) sharedBeliefVerdict(p Property, js []judged) Property {
	var noticeable, excusable []violation
	p.FollowsFrom = Lease
	for n := range cs.locks {
		k, j := &cs.locks[n], &js[n]
		covered := int64(0)
		cs.crowds(k, beliefEnd, func(i int, others []int) {
			h := &k.holds[i]
			p.Count++
			end := min(h.believed, max(cs.end, h.confirmed))
			for _, o := range oneEach(k, others)[:cs.model.Permits] {
				end = min(end, k.holds[o].believed)
			}
			p.Overlap += time.Duration(max(0, end-max(h.confirmed, covered)))
			covered = max(covered, end)
			aware := slices.DeleteFunc(slices.Clone(others), func(o int) bool { return cs.couldNotNotice(k, j.low, [2]int{o, i}) })
			switch {
			case cs.fill(k, aware) || j.lease.contains(i):
				if !j.lease.contains(i) {
					p.FollowsFrom = ""
				}
				if cs.fill(k, aware) {
					others = aware
				}
				if len(noticeable) < maxDescribed {
					noticeable = append(noticeable, *cs.crowdedBeliefs(k, j, i, others))
				}
			case len(excusable) < maxDescribed:
				excusable = append(excusable, *cs.crowdedBeliefs(k, j, i, others))
			}
		})
	}
	if len(noticeable) == 0 {
		noticeable, p.Unnoticeable, p.FollowsFrom = excusable, p.Count > 0, ""
	}
	if v := cs.firstOf(Mutex, noticeable); v != nil {
		v.describe(&p)
		return p
	}
	p.Verdict = Held
	p.Why = fmt.Sprintf("none of %s was made while the clients that believed that they held the lock left no room for it", plural(cs.grants, "grant", "grants"))
	return p
}

// maxDescribed limits the number of violations among which a verdict chooses the one to report.
const maxDescribed = 100

// crowdedBeliefs describes that hold i was confirmed while the others believed that they held the lock.
func (cs *claims) crowdedBeliefs(k *lock, j *judged, i int, others []int) *violation {
	b := &k.holds[i]
	// The client whose lease ended first is the most likely one to have lost the lock.
	a := &k.holds[slices.MinFunc(others, func(x, y int) int { return cmp.Compare(cs.standsUntil(&k.holds[x]), cs.standsUntil(&k.holds[y])) })]
	v := cs.crowd(k, i, others, "still believed that they held it", "still believed that it held it")
	switch {
	case j.lease.contains(i):
	case a.lease == 0:
		v.cause, v.culprit = cs.sessionCause(k, a, b, v.cause)
	case cs.standsUntil(a) > b.confirmed:
		v.cause, v.culprit = LateAnswer, cs.processName(b.process)
	default:
		v.cause, v.culprit = cs.outlivedCause(k, a, b), cs.processName(a.process)
	}
	// A history has no renewals in the background, so the lease of such a holder only seems to have ended.
	if v.cause == NotRenewed && cs.cameLate(k, b, others) {
		v.cause, v.culprit = LateAnswer, cs.processName(b.process)
	}
	return v
}

// cameLate reports whether a fault may have held back the answer to hold b until its lease had ended, and whether
// that explains a crowd: the others left room for b when b asked.
func (cs *claims) cameLate(k *lock, b *hold, others []int) bool {
	earlier := slices.DeleteFunc(slices.Clone(others), func(n int) bool { return k.holds[n].confirmed > b.asked })
	over := b.lease > 0 && cs.standsUntil(b) <= b.confirmed
	return over && cs.exposed(b.process, b.asked, b.confirmed) && !cs.fill(k, earlier)
}

// brokenSharedLease describes the first grant for which valid leases left no room.
func (cs *claims) brokenSharedLease(k *lock, j *judged) (v *violation) {
	cs.crowds(k, promiseEnd, func(i int, others []int) {
		if i == j.lease.pair[1] {
			v = cs.crowd(k, i, others, "held it within their leases", "held it within its lease")
		}
	})
	return v
}

// crowd describes that the service made grant i although the others left no room. many and one say
// what they did.
func (cs *claims) crowd(k *lock, i int, others []int, many, one string) *violation {
	b := &k.holds[i]
	var names []string
	var holds []Hold
	events := cs.grantEvents(b)
	for _, n := range oneEach(k, others)[:cs.model.Permits] {
		h := &k.holds[n]
		names, holds = append(names, cs.holderName(h)), append(holds, cs.describe(h, h.asked))
		events = slices.Concat(events, cs.events(h), cs.renewalEvents(h))
	}
	crowd := names[0] + " " + one
	v := &violation{time: b.confirmed, cause: WriterShared, culprit: Service}
	if last := len(names) - 1; last > 0 {
		v.cause = TooMany
		crowd = fmt.Sprintf("%s and %s %s, and it has only %d permits", strings.Join(names[:last], ", "), names[last], many, cs.model.Permits)
	}
	v.why = fmt.Sprintf("%s was granted %s at %s while %s", cs.holderName(b), cs.lockName(k), formatMillis(b.confirmed), crowd)
	v.story = fmt.Sprintf("%s was granted the lock while %s", cs.holderName(b), crowd)
	v.witness = cs.witness(k, v.why, append(holds, cs.describe(b, b.asked)), events)
	return v
}

// holderName names the client of a hold, with its mode if the lock has modes.
func (cs *claims) holderName(h *hold) string {
	switch name := cs.processName(h.process); {
	case cs.model.Name != modelRWLock:
		return name
	case h.shared:
		return name + " (a reader)"
	default:
		return name + " (a writer)"
	}
}

// refusedReaders finds the readers that were refused although no writer can have held the lock or
// waited for it for longer than bound. held has the entitlements of all holds.
func (cs *claims) refusedReaders(k *lock, held []entitlement, bound int64) []window {
	var byWriters []entitlement
	for _, e := range held {
		if h := &k.holds[e.hold]; !h.shared || h.mixed {
			byWriters = append(byWriters, e)
		}
	}
	var readers []int32
	for _, i := range k.misses {
		switch op := &cs.h.Ops[i]; {
		case op.Outcome != history.Failed: // refusals allows for it
		case !cs.reads(op):
			byWriters = append(byWriters, entitlement{op.Call, op.Ret + cs.longest, -1}) // its mark may stay for a lease
		default:
			// A lock that is not reentrant may refuse its own reader.
			if n := cs.finder(k).lastBefore(op.Process, op.Call); n < 0 || held[n].to < op.Call {
				readers = append(readers, i)
			}
		}
	}
	found := cs.refusals(k, readers, byWriters, bound).stuck
	for i := range found {
		found[i].cause = ReaderRefused
	}
	return found
}
