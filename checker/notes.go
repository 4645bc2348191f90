package checker

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// addNotes adds the facts about a lock that are worth knowing but violate no property.
func (k *lock) addNotes(f *findingSet) {
	for i := range k.Holds {
		k.noteLost(f, i)
		k.noteLate(f, i)
	}
	k.noteReleases(f)
	for i := range k.Holds {
		k.noteRevived(f, i)
		k.noteToldEarly(f, i)
	}
	k.noteGhosts(f)
	for i := range k.Holds {
		k.noteAgain(f, i)
	}
	k.noteStuck(f)
	k.noteWrites(f)
}

// noteLost notes a client that lost a lock before releasing it.
func (k *lock) noteLost(f *findingSet, i int) {
	h := &k.Holds[i]
	if !h.End.Lost() {
		return
	}
	f.add(Lost, k.events(i), func() string {
		if h.Ended < h.Confirmed {
			return fmt.Sprintf("%s lost %s before it heard of the grant: it was told of the loss at %s, and the response that granted the lock came at %s",
				k.owner(i), k.name(), formatMillis(h.Ended), formatMillis(h.Confirmed))
		}
		s := fmt.Sprintf("%s lost %s before releasing it: the lock was granted at %s, and the client believed that it held it %s",
			k.owner(i), k.name(), formatMillis(h.Confirmed), k.describeBeliefEnd(i))
		if h.Lease > 0 {
			s += fmt.Sprintf("; its lease could end at %s", formatMillis(h.Expiry(h.Asked)))
		}
		return s
	})
}

// noteLate notes a client that went on believing that it held the lock after its lease
// and the grace period had ended. The lease counts from the last renewal that may have
// been granted.
func (k *lock) noteLate(f *findingSet, i int) {
	h := &k.Holds[i]
	due := h.Seen + h.Lease*int64(1+h.Unsure)
	until := min(h.Believed, max(k.End(), h.Confirmed))
	late := h.Lease > 0 && until > due+k.Grace
	if !late || h.Early == holds.ByDeath || k.Keeps(h.Client) {
		return
	}
	f.add(Late, k.events(i), func() string {
		return fmt.Sprintf("%s still believed at %s that it held %s, %s after its lease had ended, and nobody had told it of the loss",
			k.owner(i), formatMillis(until), k.name(), formatMillis(until-due))
	})
}

// noteReleases notes the answers to releases, and to renewals after them, that contradict who held the lock.
func (k *lock) noteReleases(f *findingSet) {
	for _, n := range k.Denied {
		op := k.Op(n)
		i := k.LastBefore(op.Process, op.Call)
		if i == none {
			continue
		}
		f.add(Lost, slices.Concat(k.grantEvents(i), operationEvents(op)), func() string {
			return fmt.Sprintf("%s lost %s before releasing it: the lock was granted at %s, and the release at %s failed",
				k.caller(op), k.name(), formatMillis(k.Holds[i].Confirmed), formatMillis(op.Call))
		})
	}
	for _, n := range k.Unowned {
		op := k.Op(n)
		f.add(False, operationEvents(op), func() string {
			return fmt.Sprintf("a renewal of %s by %s at %s was answered ok, although it had released the lock", k.name(), k.caller(op), formatMillis(op.Call))
		})
	}
	for _, n := range k.LateReleases {
		op := k.Op(n)
		f.add(LateRelease, operationEvents(op), func() string {
			return fmt.Sprintf("a release of %s by %s at %s was answered ok although %[2]s did not hold the lock; nothing shows that it freed another client's lock",
				k.name(), k.caller(op), formatMillis(op.Call))
		})
	}
}

// noteToldEarly notes a client that was told of a loss within its lease. If another client was granted the lock in the
// meantime, the service broke the lease, which is worse than a false answer.
func (k *lock) noteToldEarly(f *findingSet, i int) {
	told := k.ToldEarly(k.Lock, i)
	if told < 0 || k.ConfirmedBefore(told) > i+1 {
		return
	}
	f.add(False, k.events(i), func() string {
		return fmt.Sprintf("%s was told at %s that it did not hold %s, though its lease could not end before %s",
			k.owner(i), formatMillis(told), k.name(), formatMillis(k.Holds[i].Expiry(k.Earliest[i])))
	})
}

// noteRevived notes a renewal that was confirmed after another client had been
// granted the lock. In that case the service granted the lock again.
func (k *lock) noteRevived(f *findingSet, i int) {
	h := &k.Holds[i]
	if !h.Resumed() || k.Shared() {
		return
	}
	for n := i - 1; n >= 0 && k.Holds[n].Client != h.Client; n-- {
		if other := &k.Holds[n]; other.Confirmed < h.Asked {
			f.add(Again, slices.Concat(k.grantEvents(i), k.grantEvents(n)), func() string {
				return fmt.Sprintf("a renewal of %s by %s at %s was answered ok after %s had been granted the lock at %s: %[2]s got the lock again, and data that it had read before may be out of date",
					k.name(), k.owner(i), formatMillis(h.Asked), k.owner(n), formatMillis(other.Confirmed))
			})
			return
		}
	}
}

// noteGhosts notes the grants that the client never heard of. The client's later release
// proves such a grant, because the service answered it with ok.
func (k *lock) noteGhosts(f *findingSet) {
	for _, g := range k.Ghosts {
		acquire := k.Op(g.Acquire)
		release := k.Op(g.Release)
		events := slices.Concat(operationEvents(acquire), operationEvents(release))
		told := "got no response to its acquire of"
		if acquire.Outcome == history.Failed {
			told = "was told that it did not get"
			f.add(False, events, func() string {
				return fmt.Sprintf("an acquire of %s by %s at %s was refused, although a release at %s was answered ok",
					k.name(), k.caller(acquire), formatMillis(acquire.Call), formatMillis(release.Call))
			})
		}
		f.add(Ghost, events, func() string {
			return fmt.Sprintf("%s %s %s at %s, yet its release at %s was answered ok: the service had granted it",
				k.caller(acquire), told, k.name(), formatMillis(acquire.Call), formatMillis(release.Call))
		})
	}
}

// noteAgain notes a client that was granted a lock it already held.
func (k *lock) noteAgain(f *findingSet, i int) {
	h := &k.Holds[i]
	if h.End != holds.ByReacquire || h.Ended >= h.Expiry(k.Earliest[i]) {
		return
	}
	f.add(Again, k.events(i), func() string {
		return fmt.Sprintf("%s was granted %s at %s, asked for it again at %s without a release, and got it again",
			k.owner(i), k.name(), formatMillis(h.Confirmed), formatMillis(h.Ended))
	})
}

func (k *lock) noteStuck(f *findingSet) {
	for i := range k.stuck {
		w := &k.stuck[i]
		f.add(Stuck, operationEvents(w.Op), func() string {
			switch {
			case w.ofOneCall(), w.cause == NoProgress:
				return k.describeWindow(w).why
			case w.cause == EndlessErrors:
				return fmt.Sprintf("acquires of %s ended in errors from %s to %s, although nobody held it", k.name(), formatMillis(w.From), formatMillis(w.To))
			}
			return fmt.Sprintf("clients were refused %s until %s, although it must have been free for %s", k.name(), formatMillis(w.To), formatMillis(w.To-w.From))
		})
	}
}

// noteWrites notes the writes that the resource rejected without need, and those by clients that did not believe
// at that time that they held the lock.
func (k *lock) noteWrites(f *findingSet) {
	for _, n := range k.Rejected {
		a := &k.Applied[n]
		f.add(Rejected, []int64{int64(a.Index)}, func() string {
			return fmt.Sprintf("the resource rejected a write by %s to %s at %s, although it had accepted no write of a newer grant", k.writer(n), k.name(), formatMillis(a.Time))
		})
	}
	if len(k.Holds)+len(k.Misses) == 0 {
		return // no lock guards the data
	}
	for _, n := range k.Writes {
		op := k.Op(n)
		i := k.LastBefore(op.Process, op.Call)
		if i != none && op.Call < k.Holds[i].Believed {
			continue
		}
		f.addWorkload(operationEvents(op), func() string {
			s := fmt.Sprintf("%s wrote to %s at %s ", k.caller(op), k.name(), formatMillis(op.Call))
			if i == none {
				return s + "although it had never been granted the lock"
			}
			return s + "although, as far as it knew, it had held the lock only " + k.describeBeliefEnd(i)
		})
	}
}
