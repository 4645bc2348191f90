package checker

import (
	"fmt"

	"github.com/lockcheck/lockcheck/history"
)

// expiredGrants finds the grants that a client accepted although they were over when they arrived,
// by its own deadline or else by the lease that it stated.
//
// Both count from the invocation, and a client that waited or tried again may not have added that
// time. The machine may also have delayed the client's answer. So the times alone prove nothing. A
// fault on the client's links must have lasted for well over a lease of the acquire, and the history
// must show at once that the grant was gone: another client holds the lock within half a lease. For a
// client with a deadline, news of the loss is enough.
func (cs *claims) expiredGrants(k *lock, low *bounds) (found []violation) {
	margin := cs.requested / 4
	for n := range k.holds {
		h := &k.holds[n]
		op := &cs.h.Ops[h.answer]
		term := cs.h.Terms[op.Term]
		cause, limit := ExpiredGrant, "its own deadline"
		if term.Until == 0 {
			cause, limit = LateAnswer, "the lease"
		}
		// A TTL of 1 is what is left of a lease that was over at the answer.
		if op.Kind != history.KindAcquire || term.Until == 0 && term.TTL != 1 || cs.frozen(h.process, op.Call, op.Ret) {
			continue
		}
		over := int64(never)
		for _, f := range cs.faultsOn(h.process) {
			if end := max(term.Until, max(f.from, op.Call)+cs.requested); f.breaks && min(f.to, op.Ret) >= end+margin {
				over = min(over, end)
			}
		}
		if over == never {
			continue
		}
		soon := op.Ret + cs.requested/2
		holds, events := []Hold{cs.describe(h, h.asked)}, cs.events(h)
		told := h.endedAt < soon && (h.end == byNotice || h.end == byCheck || h.end == byFailedRenewal || h.end == byFailedRelease && cs.h.Ops[h.release].Ret < soon)
		if rival := cs.displacer(k, low, n, op.Ret, min(soon, h.endedAt)); rival >= 0 {
			holds, events = append(holds, cs.describe(&k.holds[rival], low.low[rival])), append(events, cs.grantEvents(&k.holds[rival])...)
		} else if !told || cause != ExpiredGrant {
			continue
		}
		who := cs.processName(h.process)
		why := fmt.Sprintf("%s accepted a grant of %s at %s, although a fault had held the answer back until after the end of %s", who, cs.lockName(k), formatMillis(op.Ret), limit)
		found = append(found, violation{
			time: op.Ret, cause: cause, culprit: who, why: why, witness: cs.witness(k, why, holds, events),
			story: fmt.Sprintf("%s was told that it had the lock at least %s after the grant had ended", who, formatMillis(op.Ret-over)),
		})
	}
	return found
}

// overAfterWaiting finds the waiters whose own deadline had passed when they got the lock, and whose lock another
// client got at once. Such a waiter never believed in its lock, so no overlap of beliefs shows this.
func (cs *claims) overAfterWaiting(k *lock, low *bounds) (found []violation) {
	for n := range k.holds {
		h := &k.holds[n]
		if h.early != byDeadline || h.everBelieved() {
			continue
		}
		i := cs.displacer(k, low, n, h.confirmed, h.endedAt)
		if i < 0 || !cs.usedUp(k, h, &k.holds[i]) {
			continue
		}
		rival := &k.holds[i]
		who := cs.processName(h.process)
		why := fmt.Sprintf("%s accepted a grant of %s at %s, after its own deadline had passed while it waited; %s got the lock at %s",
			who, cs.lockName(k), formatMillis(h.confirmed), cs.processName(rival.process), formatMillis(rival.confirmed))
		holds := []Hold{cs.describe(h, h.asked), cs.describe(rival, low.low[i])}
		found = append(found, violation{
			time: h.confirmed, cause: UsedUp, culprit: who, why: why,
			story:   fmt.Sprintf("%s waited for %s, and got a grant that was already over", who, formatMillis(h.confirmed-h.asked)),
			witness: cs.witness(k, why, holds, cs.events(h), cs.grantEvents(rival)),
		})
	}
	return found
}
