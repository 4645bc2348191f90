package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/history"
)

// maxListed is the number of findings reported per code. The first one has the total
// count.
const maxListed = 5

// findingSet collects findings and keeps the first ones of each code.
type findingSet struct {
	findings []Finding
	workload []Finding // those of the code Workload
	count    map[string]int
}

// add counts a finding. It calls why only if the finding is listed.
func (f *findingSet) add(code string, events []int64, why func() string) {
	f.count[code]++
	if f.count[code] <= maxListed {
		f.findings = append(f.findings, Finding{Code: code, Why: why(), Events: events})
	}
}

// addWorkload is like add, for the code Workload. Its findings may come in any order, and those
// with the earliest events are listed.
func (f *findingSet) addWorkload(events []int64, why func() string) {
	f.count[Workload]++
	if i := sort.Search(len(f.workload), func(i int) bool { return f.workload[i].Events[0] > events[0] }); i < maxListed {
		f.workload = slices.Insert(f.workload, i, Finding{Code: Workload, Why: why(), Events: events})
		f.workload = f.workload[:min(len(f.workload), maxListed)]
	}
}

// find adds the facts about a lock that are worth knowing but violate no property.
func (cs *claims) find(f *findingSet, k *lock, j *judged) {
	cs.findLost(f, k)
	cs.findLate(f, k)
	cs.findFalse(f, k, j.low)
	cs.findGhosts(f, k)
	cs.findAgain(f, k, j.low)
	for _, b := range j.release.harmless {
		op := &cs.h.Ops[b.op]
		f.add(LateRelease, operationEvents(op), func() string {
			return fmt.Sprintf("a release of %s by %s at %s was answered ok although %[2]s did not hold the lock; nothing shows that it freed another client's lock", cs.lockName(k), cs.processName(op.Process), formatMillis(op.Call))
		})
	}
	for _, w := range j.liveness.stuck {
		f.add(Stuck, operationEvents(&cs.h.Ops[w.attempt]), func() string {
			if w.cause == CallHangs || w.cause == HolderRefused || w.cause == ReleaseThrows {
				return cs.describeWindow(k, j.low, w, 0).why
			}
			if w.cause == EndlessErrors {
				return fmt.Sprintf("acquires of %s ended in errors from %s to %s, although nobody held it", cs.lockName(k), formatMillis(w.from), formatMillis(w.to))
			}
			return fmt.Sprintf("clients were refused %s until %s, although it must have been free for %s", cs.lockName(k), formatMillis(w.to), formatMillis(w.to-w.from))
		})
	}
	for _, n := range j.fence.rejected {
		a := &cs.h.Applied[n]
		f.add(Rejected, []int64{int64(a.Index)}, func() string {
			return fmt.Sprintf("the resource rejected a write by %s to %s at %s, although it had accepted no write of a newer grant", cs.writer(a), cs.lockName(k), formatMillis(a.Time))
		})
	}
}

// list returns the findings, ordered by code.
func (f *findingSet) list() []Finding {
	all := slices.Concat(f.findings, f.workload)
	slices.SortStableFunc(all, func(x, y Finding) int { return cmp.Compare(x.Code, y.Code) })
	last := ""
	for i := range all {
		if x := &all[i]; x.Code != last {
			last = x.Code
			if n := f.count[x.Code]; n > 1 {
				x.Count = n
			}
		}
	}
	return all
}

// findLost finds clients that lost a lock before releasing it.
func (cs *claims) findLost(f *findingSet, k *lock) {
	for i := range k.holds {
		h := &k.holds[i]
		if h.end != byFailedRelease && h.end != byFailedRenewal && h.end != byNotice && h.end != byCheck {
			continue
		}
		f.add(Lost, cs.events(h), func() string {
			s := fmt.Sprintf("%s lost %s before releasing it: the lock was granted at %s, and the client believed that it held it %s", cs.processName(h.process), cs.lockName(k), formatMillis(h.confirmed), cs.describeBeliefEnd(h))
			if h.lease > 0 {
				s += fmt.Sprintf("; its lease could end at %s", formatMillis(h.expiry(h.asked)))
			}
			return s
		})
	}
	if len(k.denied) == 0 {
		return
	}
	finder := cs.finder(k)
	for _, n := range k.denied {
		op := &cs.h.Ops[n]
		i := finder.lastBefore(op.Process, op.Call)
		if i < 0 {
			continue
		}
		f.add(Lost, slices.Concat(cs.grantEvents(&k.holds[i]), operationEvents(op)), func() string {
			return fmt.Sprintf("%s lost %s before releasing it: the lock was granted at %s, and the release at %s failed", cs.processName(op.Process), cs.lockName(k), formatMillis(k.holds[i].confirmed), formatMillis(op.Call))
		})
	}
}

// findLate finds clients that went on believing that they held the lock after their lease
// and the grace period had ended. The lease counts from the last renewal that may have
// been granted.
func (cs *claims) findLate(f *findingSet, k *lock) {
	for i := range k.holds {
		h := &k.holds[i]
		if h.lease == 0 || h.early == byDeath || cs.keepers[h.process] {
			continue
		}
		due := h.seen + h.lease*int64(1+h.unsure)
		until := min(h.believed, max(cs.end, h.confirmed))
		if until <= due+cs.o.grace() {
			continue
		}
		f.add(Late, cs.events(h), func() string {
			return fmt.Sprintf("%s still believed at %s that it held %s, %s after its lease had ended, and nobody had told it of the loss", cs.processName(h.process), formatMillis(until), cs.lockName(k), formatMillis(until-due))
		})
	}
}

// findFalse finds answers that contradict what the service did.
func (cs *claims) findFalse(f *findingSet, k *lock, low *bounds) {
	for _, n := range k.unowned {
		op := &cs.h.Ops[n]
		f.add(False, operationEvents(op), func() string {
			return fmt.Sprintf("a renewal of %s by %s at %s was answered ok, although it had released the lock", cs.lockName(k), cs.processName(op.Process), formatMillis(op.Call))
		})
	}
	for i := range k.holds {
		h := &k.holds[i]
		if h.resumed() && !cs.shares() {
			cs.findRevived(f, k, i)
		}
		t := cs.toldEarly(h, low.low[i])
		if n := k.confirmedBefore(h.confirmed + 1); t < 0 || n < len(k.holds) && k.holds[n].confirmed < t {
			continue // if another client was granted the lock in the meantime, the service broke the lease, which is worse than a false answer
		}
		f.add(False, cs.events(h), func() string {
			return fmt.Sprintf("%s was told at %s that it did not hold %s, though its lease could not end before %s", cs.processName(h.process), formatMillis(t), cs.lockName(k), formatMillis(h.expiry(low.low[i])))
		})
	}
}

// toldEarly returns when a client was told that it did not hold a lock although
// its lease had certainly not ended, or -1.
func (cs *claims) toldEarly(h *hold, low int64) int64 {
	if h.lease == 0 {
		return -1
	}
	t := h.endedAt
	if h.end == byFailedRelease {
		t = cs.h.Ops[h.release].Ret
	} else if h.end != byFailedRenewal {
		return -1
	}
	if t >= h.expiry(low) {
		return -1
	}
	return t
}

// findRevived finds a renewal that was confirmed after another client had been
// granted the lock. In that case the service granted the lock again.
func (cs *claims) findRevived(f *findingSet, k *lock, i int) {
	h := &k.holds[i]
	for n := i - 1; n >= 0 && k.holds[n].process != h.process; n-- {
		o := &k.holds[n]
		if o.confirmed < h.asked {
			f.add(Again, slices.Concat(cs.grantEvents(h), cs.grantEvents(o)), func() string {
				return fmt.Sprintf("a renewal of %s by %s at %s was answered ok after %s had been granted the lock at %s: %s got the lock again, and data that it had read before may be out of date",
					cs.lockName(k), cs.processName(h.process), formatMillis(h.asked), cs.processName(o.process), formatMillis(o.confirmed), cs.processName(h.process))
			})
			return
		}
	}
}

// findGhosts finds grants that the client never heard of. The client's later release
// proves such a grant, because the service answered it with ok.
func (cs *claims) findGhosts(f *findingSet, k *lock) {
	for _, g := range k.ghosts {
		a, r := &cs.h.Ops[g.acquire], &cs.h.Ops[g.release]
		events := slices.Concat(operationEvents(a), operationEvents(r))
		told := "got no answer to its acquire of"
		if a.Outcome == history.Failed {
			told = "was told that it did not get"
			f.add(False, events, func() string {
				return fmt.Sprintf("an acquire of %s by %s at %s was refused, although a release at %s was answered ok", cs.lockName(k), cs.processName(a.Process), formatMillis(a.Call), formatMillis(r.Call))
			})
		}
		f.add(Ghost, events, func() string {
			return fmt.Sprintf("%s %s %s at %s, yet its release at %s was answered ok: the service had granted it", cs.processName(a.Process), told, cs.lockName(k), formatMillis(a.Call), formatMillis(r.Call))
		})
	}
}

// findAgain finds clients that were granted a lock they already held.
func (cs *claims) findAgain(f *findingSet, k *lock, low *bounds) {
	for i := range k.holds {
		h := &k.holds[i]
		if h.end != byReacquire || h.endedAt >= h.expiry(low.low[i]) {
			continue
		}
		f.add(Again, cs.events(h), func() string {
			return fmt.Sprintf("%s was granted %s at %s, asked for it again at %s without a release, and got it again", cs.processName(h.process), cs.lockName(k), formatMillis(h.confirmed), formatMillis(h.endedAt))
		})
	}
}

// findWorkload finds writes by clients that did not believe at that time that they held
// the lock.
func (cs *claims) findWorkload(f *findingSet, b *batch) {
	for _, i := range b.writes {
		op := &cs.h.Ops[i]
		k := &b.locks[b.index(op.Key)]
		if len(k.holds)+len(k.misses) == 0 {
			continue // no lock guards it
		}
		n := cs.finder(k).lastBefore(op.Process, op.Call)
		if n >= 0 && op.Call < k.holds[n].believed {
			continue
		}
		f.addWorkload(operationEvents(op), func() string {
			s := fmt.Sprintf("%s wrote to %s at %s ", cs.processName(op.Process), cs.lockName(k), formatMillis(op.Call))
			if n < 0 {
				return s + "although it had never been granted the lock"
			}
			return s + "although, as far as it knew, it had held the lock only " + cs.describeBeliefEnd(&k.holds[n])
		})
	}
}
