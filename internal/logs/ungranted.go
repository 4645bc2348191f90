package logs

import (
	"fmt"
	"time"
)

// An excerpt usually begins while somebody holds the lock. A renewal then proves a hold from its own
// time on. A loss or a release proves only that there was one, so it can keep the logs from passing,
// but accuses nobody.

// lateRenewal is how long after a release another thread of the client may still log a renewal.
const lateRenewal = time.Second

// renewedUnheld handles the renewal n by a client that the lines do not show to hold the lock.
func (h *holds) renewedUnheld(c claim, n int32) {
	e := h.event(n)
	if h.leftToChecker(c) {
		return
	}
	if end := h.ended[c]; end != 0 && h.event(end).op == release && e.time-h.event(end).time < int64(lateRenewal) {
		return
	}
	h.doubtBeginning(c, n, "renews")
	e.key, e.flags = c.key, e.flags|firstSign
	if q := h.request[e.process]; q != 0 && h.event(q).op == renew && e.flags&standalone == 0 {
		h.event(q).flags |= firstSign
	}
	h.checkAcquire(e)
	h.confirm(c, hold{grant: n}, n)
}

// endedUnheld handles event n, a release or a loss, if its client has no open hold.
func (h *holds) endedUnheld(c claim, n int32) {
	e, end := h.event(n), h.ended[c]
	if grant, found := h.nested[c]; found && e.op == release {
		if delete(h.nested, c); h.mayShareName() {
			h.reportShared(h.event(grant))
		}
		return
	}
	switch {
	case h.leftToChecker(c):
	case end != 0 && repeatsEnd(e, h.event(end)):
	case e.op == release:
		h.doubtBeginning(c, n, "releases")
		h.end(c, n)
	default:
		h.doubtBeginning(c, n, "loses")
		h.end(c, n)
	}
}

// repeatsEnd reports whether a release or loss needs no new hold after the event end. Programs release
// what they have lost, and log a loss whenever they stop.
func repeatsEnd(e, end *event) bool {
	switch end.op {
	case acquire:
		return e.op == release && e.phase == failed
	case release:
		return e.op != release || e.phase == failed
	}
	return true
}

// leftToChecker reports whether the log has all of a client's requests for a lock, so that no grant
// is missing.
func (h *holds) leftToChecker(c claim) bool {
	return !h.reading.OnlyMutex && (h.ended[c] != 0 || h.format != "")
}

// doubtBeginning records a doubt if the hold that event n shows may have begun during another client's.
func (h *holds) doubtBeginning(c claim, n int32, does string) {
	e, before := h.event(n), h.newest[c.key]
	if h.newest[c.key], h.newest[0] = n, n; before == 0 {
		return
	}
	other := h.event(before)
	if end := h.ended[claim{other.process, c.key}]; other.process == e.process || before <= end && end < h.ended[c] {
		return
	}
	h.ungranted.add(func() string {
		return fmt.Sprintf("%s: %s %s a lock that no line grants it, so it may have held it together with %s in %s: add the earlier part of its log, under the same name",
			h.where(e.at), h.nameOf(e), does, h.nameOf(other), h.where(other.at))
	})
}
