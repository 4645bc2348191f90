package checker

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Check judges a history. It never fails: any history that could be read gets a verdict,
// even if it is only Unknown, as it is if porcupine disagrees. Check may be called concurrently, but the history must not
// change during a call.
//
// The kind of lock is o.Model, or else what the clients declared in the history. Holds, Visualize
// and Shrink choose it in the same way. Check judges the outermost sections of a reentrant lock.
// The history of a whole program has verdicts only on Mutex, State and Liveness, and that of a service
// only on the last two.
func Check(h *history.History, o Options) *Report {
	if l := worklog.Read(h.Other); l != nil {
		return checkProgram(l, o)
	}
	if l := servicelog.Read(h.Other); l != nil {
		return checkService(l)
	}
	r := check(h, o.withSkew(0))
	if o.Skew > 0 {
		r.allowSkew(h, o)
	}
	return r
}

// check judges the history of a lock. Of its verdicts, only that on Mutex allows for o.Skew.
func check(h *history.History, o Options) *Report {
	h = nameLocks(h)
	r := checkWithout(h, o, nil)
	r.tripOnDispute(h)
	r.withdrawDisputed(h, o)
	return r
}

// checkWithout judges the history of a lock, but lets no property build on a disputed one.
func checkWithout(h *history.History, o Options, disputed []string) *Report {
	r := NewReport(h)
	cs := newClaims(h, o)
	cs.disputed = disputed
	if cs.shares() {
		cs.checkShared(r)
		return r
	}
	quick := cs.quickCheck()
	var state Property
	var done sync.WaitGroup
	decideState := func() { state, _ = stateOf(h, o, cs.census) }
	if cs.census.hasNoReads() {
		decideState()
	} else {
		done.Go(decideState)
	}
	js := cs.judgeAll(quick)
	r.Grants = cs.grants
	r.Properties = cs.verdicts(js)
	r.Findings = append(cs.findings.list(), observed(h)...)
	if !o.NoSecondOpinion {
		opinions, js := cs.forOpinion(js)
		parallel(len(r.Properties), func(i int) { opinions.second(&r.Properties[i], js) })
	}
	done.Wait()
	r.insertState(state)
	return r
}

func (r *Report) insertState(state Property) {
	i := slices.IndexFunc(r.Properties, func(p Property) bool { return p.Name == Release })
	r.Properties = slices.Insert(r.Properties, i, state)
}

// judgeAll judges every lock. If the quick check does not suspect a lock, judgeAll uses
// the results of that check.
func (cs *claims) judgeAll(quick []quickResult) []judged {
	for i := range quick {
		l := &quick[i]
		if cs.suspect[i] = l.suspect; !l.suspect {
			cs.grants += int(l.grants)
			cs.tally.addCleared(l)
		}
	}
	return cs.judge()
}

// verdicts returns the verdicts on the lock, in report order.
func (cs *claims) verdicts(js []judged) (all []Property) {
	for _, d := range definitions() {
		if d.verdict != nil {
			p := d.verdict(cs, js)
			cs.addOtherLock(&p)
			all = append(all, p)
		}
	}
	return all
}

// noGrants returns the verdict NotApplicable and true if nobody held a lock.
func (cs *claims) noGrants(name, version string) (Property, bool) {
	p := Property{Name: name, Convention: cs.o.convention(name, version)}
	if cs.grants > 0 || cs.held {
		return p, false
	}
	p.Verdict, p.Why = NotApplicable, "no lock was granted in this history"
	return p, true
}

// judged holds the results of judging one lock.
type judged struct {
	low        *bounds
	beliefs    overlaps
	lease      leaseResult
	leasesKept bool // the lock has leases, and none was broken
	tokens     tokenResult
	fence      fenceResult
	release    releaseResult
	liveness   livenessResult
	claims     []violation // of mutex, besides the overlaps of beliefs
	writers    *writers    // of a read-write lock

	observed, observedJudged int
	observedPair             [2]int32
}

// violates reports whether a verdict may have to describe the lock.
func (j *judged) violates() bool {
	return j.beliefs.count+j.lease.count+j.tokens.count+j.fence.count+j.observed > 0 ||
		len(j.claims)+len(j.release.faults)+len(j.liveness.stuck) > 0 ||
		j.lease.undecided || j.fence.late || j.writers != nil && j.writers.violates()
}

// manyKept is the number of kept locks from which judge makes room for all remaining ones. The
// copies from growing step by step would take more memory.
const manyKept = 1 << 16

// judge judges every suspect lock, and adds it to the tally and the findings. It keeps in cs.locks
// the locks that the verdicts or porcupine need, and returns their results.
func (cs *claims) judge() (kept []judged) {
	suspects := 0
	for _, suspect := range cs.suspect {
		if suspect {
			suspects++
		}
	}
	sampled := suspects > cs.o.budget()
	if sampled {
		cs.sample = cs.newSample()
	}
	left := suspects
	for b := range cs.batches() {
		if len(kept) > manyKept {
			cs.locks, kept = slices.Grow(cs.locks, left), slices.Grow(kept, left)
		}
		left -= len(b.locks)
		js := cs.judgeBatch(b)
		cs.findWorkload(&cs.findings, b)
		for i := range js {
			k, j := &b.locks[i], &js[i]
			cs.find(&cs.findings, k, j)
			cs.tally.add(k, j)
			if w := j.writers; w != nil {
				cs.writersTally.add(&w.lock, &w.judged)
			}
			if j.violates() || !cs.o.NoSecondOpinion && (!sampled || cs.takes(k, j)) {
				k.finder = nil // it points into the batch
				cs.locks, kept = append(cs.locks, *k), append(kept, *j)
			}
		}
	}
	return kept
}

// judgeBatch returns the results of the locks of a batch. It judges several at a time.
func (cs *claims) judgeBatch(b *batch) []judged {
	js := make([]judged, len(b.locks))
	applied := make([][]int32, len(b.locks))
	writes := make([][]int32, len(b.locks))
	for _, i := range b.applied {
		k := b.index(cs.h.Applied[i].Key)
		applied[k] = append(applied[k], i)
	}
	if len(cs.h.Applied) == 0 {
		for _, i := range b.writes {
			if op := &cs.h.Ops[i]; op.Outcome == history.Done && op.HasToken {
				k := b.index(op.Key)
				writes[k] = append(writes[k], i)
			}
		}
	}
	bound, bounded := cs.bound()
	parallel(len(js), func(i int) {
		k, j := &b.locks[i], &js[i]
		if cs.shares() {
			cs.judgeShared(k, j, applied[i])
		} else {
			cs.judgeExclusive(k, j, applied[i], writes[i])
		}
		if cs.moves {
			j.claims = slices.Concat(cs.unnoticedLosses(k, j.low), cs.expiredGrants(k, j.low), cs.overAfterWaiting(k, j.low))
		}
		if bounded {
			j.liveness = cs.liveness(k, bound)
		}
		if cs.moves {
			j.liveness.stuck = append(j.liveness.stuck, cs.hangs(k)...)
		}
		if cs.moves && len(j.liveness.stuck) == 0 { // otherwise the stuck lock is the graver harm of a failed release
			j.liveness.stuck = append(cs.refusedHolders(k), cs.thrownReleases(k)...)
		}
	})
	return js
}

// judgeExclusive judges the safety of a lock with one holder. applied has the positions of its
// requests in History.Applied, and writes those of its confirmed writes with a token in Ops.
func (cs *claims) judgeExclusive(k *lock, j *judged, applied, writes []int32) {
	j.low = k.grantBounds()
	j.beliefs = cs.beliefs(k, j.low)
	promise := &j.beliefs
	promised := Mutex
	if k.leases {
		promised = Lease
	}
	if !cs.trusts(promised) {
		j.low = k.requestBounds()
		promise = &overlaps{}
	} else if k.leases {
		j.lease = k.brokenLeases(j.low)
		if j.lease.undecided {
			cs.settle(k, j)
		}
		promise = &j.lease.overlaps
		j.leasesKept = j.lease.count == 0 && !j.lease.undecided
	}
	j.tokens = k.risingTokens(j.low, j.leasesKept)
	j.fence = cs.fencing(k, j.low, applied, j.tokens.count == 0 && cs.trusts(Token), j.leasesKept)
	j.observed, j.observedJudged, j.observedPair = cs.observed(writes)
	j.release = cs.releases(k, j.low, promise, j.leasesKept)
}

// parallel calls f for 0 to n-1, on all processors.
func parallel(n int, f func(int)) {
	workers := min(n, runtime.GOMAXPROCS(0))
	if workers <= 1 {
		for i := range n {
			f(i)
		}
		return
	}
	var next atomic.Int64
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for {
				i := int(next.Add(1)) - 1
				if i >= n {
					return
				}
				f(i)
			}
		})
	}
	wg.Wait()
}

// nameLocks fills in missing keys in a history whose acquires have keys. A loss
// notice applies to all locks of its client, any other operation to the lock that
// the client used last.
func nameLocks(h *history.History) *history.History {
	blank := int32(slices.Index(h.Keys, ""))
	if blank < 0 || len(h.Keys) == 1 {
		return h
	}
	out := *h
	out.Notices = nil
	// mine has the locks that each process has used since its last notice without a key, the most
	// recent one last. That notice has ended its holds of all other locks.
	mine := make([][]int32, len(h.Processes))
	notices := h.Notices
	notify := func(until int64) {
		for ; len(notices) > 0 && notices[0].Time <= until; notices = notices[1:] {
			n := notices[0]
			all := mine[n.Process]
			if n.Key != blank || len(all) == 0 {
				out.Notices = append(out.Notices, n)
				continue
			}
			last := all[len(all)-1]
			slices.Sort(all)
			for _, n.Key = range slices.Compact(all) {
				out.Notices = append(out.Notices, n)
			}
			mine[n.Process] = append(all[:0], last)
		}
	}
	copied := false
	for i, op := range h.Ops {
		notify(op.Call)
		all := mine[op.Process]
		switch op.Kind {
		case history.KindAcquire, history.KindRelease, history.KindRenew, history.KindCheck:
			if op.Key == blank && op.Kind != history.KindAcquire && len(all) > 0 {
				if !copied {
					out.Ops, copied = slices.Clone(h.Ops), true
				}
				out.Ops[i].Key = all[len(all)-1]
			} else if len(all) == 0 || all[len(all)-1] != op.Key {
				mine[op.Process] = append(all, op.Key)
			}
		}
	}
	notify(never)
	return &out
}

// NewReport returns a report without verdicts. It has the number of operations and the
// broken assumptions.
func NewReport(h *history.History) *Report {
	return &Report{Operations: len(h.Ops) - int(h.Broken[history.UnknownF]), Assumptions: assumptions(h)}
}

// assumptions lists the assumptions that the history breaks. The first finding of each
// code has the total count.
func assumptions(h *history.History) []Finding {
	var fs []Finding
	counted := map[history.Code]bool{}
	for _, a := range h.Assumptions {
		f := Finding{Code: string(a.Code), Why: fmt.Sprintf("%s: %s; %s", a.Place(), a.Why, a.Code.Recovery()), Events: []int64{a.Index}}
		if !counted[a.Code] {
			counted[a.Code], f.Count = true, int(h.Broken[a.Code])
		}
		fs = append(fs, f)
	}
	return fs
}
