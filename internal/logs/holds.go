package logs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/checker/models"
)

// hold is a lock that a client has got and not given up. Its fields are positions in reader.events
// plus one, so that 0 means none.
type hold struct {
	grant, confirmed int32 // confirmed is the grant or the last renewal
	overtaken        int32 // the first grant to another client after that
}

// holds tracks who holds which lock, to find where missing lines or shared names would mislead the checker.
type holds struct {
	*reader
	model  checker.Model
	open   map[claim]hold
	nested map[claim]int32 // the grant of a lock that its client already held
	ended  map[claim]int32 // the last event after which the client did not hold the lock
	latest []int32         // by key: the last grant or renewal
	newest []int32         // by key: the last event that shows a hold, with or without a grant. newest[0] is that of any lock
	// By process: its last lock, its last request, and the event that is marked alive.
	lastKey, request, lastLine []int32

	changedHands bool // two clients have held one lock

	unreleased, assumed, ungranted, regranted, shared, coarse, keyless, readers problem
}

// followHolds marks the holds whose end is unknown, and records the doubts about all holds.
func (r *reader) followHolds() {
	h := &holds{
		reader: r, open: map[claim]hold{}, nested: map[claim]int32{}, ended: map[claim]int32{}, newest: make([]int32, len(r.keys.all)),
		latest: make([]int32, len(r.keys.all)), lastKey: make([]int32, len(r.processes.all)),
		request: make([]int32, len(r.processes.all)), lastLine: make([]int32, len(r.processes.all)),
	}
	if h.model, _ = checker.ParseModel(r.Checker.Model); !h.model.Lock() || r.recorded {
		return
	}
	for i := range r.events {
		h.follow(int32(i + 1))
	}
	left := slices.DeleteFunc(slices.Collect(maps.Values(h.open)), func(x hold) bool { return x.overtaken == 0 })
	slices.SortFunc(left, func(a, b hold) int { return cmp.Compare(a.grant, b.grant) })
	for _, x := range left {
		h.abandon(x)
	}
	for _, p := range []*problem{&h.shared, &h.keyless, &h.readers} {
		p.appendTo(&r.reading.Unread)
	}
	for _, p := range []*problem{&h.unreleased, &h.ungranted, &h.regranted, &h.coarse} {
		p.appendTo(&r.reading.Gaps)
	}
	h.assumed.appendTo(&r.reading.Notes)
	if keys := r.keys.all[1:]; r.inWords && len(keys) > 1 && !h.changedHands {
		r.note("no lock changes hands: make sure that %s and %s are different locks", quote(keys[0]), quote(keys[1]))
	}
}

func (h *holds) event(n int32) *event { return &h.events[n-1] }

func (h *holds) follow(n int32) {
	e := h.event(n)
	if e.op == noOperation {
		return
	}
	c := h.claimOf(e)
	if e.op == acquire {
		h.checkAcquire(e)
	}
	if e.phase == invoked {
		h.request[e.process] = n
	}
	x, held := h.open[c]
	switch {
	case e.flags&alive != 0:
		h.lastLine[e.process] = n
	case e.flags&waits != 0:
		if held {
			h.abandon(x)
		}
		h.end(c, n)
	case e.grants():
		if held {
			h.grantedAgain(c, x, n)
		}
		h.confirm(c, hold{grant: n}, n)
	case e.op == renew && e.phase == done && held:
		if f := fileAt(h.files, e.at); f == fileAt(h.files, h.event(x.grant).at) && f != fileAt(h.files, h.event(x.confirmed).at) && h.inWords && h.mayShareName() {
			h.reportShared(h.event(x.confirmed)) // two files renew it in turns
		}
		h.confirm(c, x, n)
	case e.op == renew && e.phase == done:
		h.renewedUnheld(c, n)
	case e.endsHold() && held:
		h.end(c, n)
	case e.endsHold():
		h.endedUnheld(c, n)
	case e.op == acquire && e.phase != invoked && !held && h.ended[c] == 0:
		h.end(c, n) // a refusal shows that the log does not begin in a hold
	}
}

// claimOf returns the client and the lock of an event. An event without a key is about the client's last lock.
func (h *holds) claimOf(e *event) claim {
	if e.op == acquire || h.lastKey[e.process] == 0 || h.inWords && e.op == lost && e.key != 0 {
		h.lastKey[e.process] = e.key
	}
	c := claim{e.process, cmp.Or(e.key, h.lastKey[e.process])}
	if c.key == 0 && e.op != acquire && len(h.keys.all) == 2 {
		c.key = 1 // the only lock
	}
	if h.inWords {
		e.key = c.key // or else a loss would also end the holds of a pod's other containers
	}
	return c
}

// end records that a client does not hold a lock from event n on.
func (h *holds) end(c claim, n int32) {
	delete(h.open, c)
	h.ended[c] = n
}

// checkAcquire records a doubt about a grant without a key, and about a reader's acquire without a model.
func (h *holds) checkAcquire(e *event) {
	if (e.grants() || e.flags&firstSign != 0) && e.key == 0 && len(h.keys.all) > 1 {
		h.keyless.add(func() string {
			return h.where(e.at) + `: this grant has no "key", unlike other events: add it, or name its field with --field key=NAME`
		})
	}
	if t := h.details[e.detail].text; t != nil && t.value == readMode && h.Checker.Model == "" {
		h.readers.add(func() string {
			return h.where(e.at) + ": this acquire is a reader's: add --model rwlock if readers may share the lock, or else --ignore value"
		})
	}
}

// confirm records that event n shows that a client holds a lock.
func (h *holds) confirm(c claim, x hold, n int32) {
	x.confirmed, x.overtaken = n, 0
	h.open[c], h.newest[c.key], h.newest[0] = x, n, n
	before := h.latest[c.key]
	if h.latest[c.key] = n; before == 0 {
		return
	}
	e, previous := h.event(n), h.event(before)
	other := claim{previous.process, c.key}
	h.changedHands = h.changedHands || other != c
	if y, held := h.open[other]; held && other != c && y.overtaken == 0 {
		y.overtaken = n
		h.open[other] = y
	}
	sameClient := other == c && fileAt(h.files, e.at) == fileAt(h.files, previous.at)
	if tick := h.reading.Tick; !sameClient && (tick >= time.Second && e.time == previous.time || tick >= time.Minute && e.time-previous.time <= int64(tick)) {
		h.coarse.add(func() string {
			return fmt.Sprintf("%s: the times are too coarse to order this hold and that in %s: export them with milliseconds, and keep spreadsheets from rounding them", h.where(e.at), h.where(previous.at))
		})
	}
}

// grantedAgain handles the grant n of a lock that its client has not released.
func (h *holds) grantedAgain(c claim, x hold, n int32) {
	h.nested[c] = n
	if first, again := h.event(x.grant), h.event(n); fileAt(h.files, first.at) != fileAt(h.files, again.at) && h.mayShareName() {
		h.reportShared(again)
	} else if lease := h.leaseOf(x); h.inWords && h.mayShareName() && (lease == 0 || again.time < h.event(x.confirmed).time+lease) {
		h.regranted.add(func() string {
			return fmt.Sprintf("%s: %s gets a lock that it has not released. If it crashed, give the lease with --ttl. %s", h.where(again.at), h.nameOf(again), h.shareAdvice())
		})
	}
	if reentrant := h.model.Name == models.Reentrant || h.model.Name == models.ReentrantFenced; x.overtaken != 0 && !reentrant {
		h.abandon(x)
	}
}

// mayShareName reports whether two grants to one name may be those of two clients.
func (h *holds) mayShareName() bool {
	return h.Checker.Model == "" && (len(h.files) > 1 || h.reading.OnlyMutex || h.wall)
}

func (h *holds) reportShared(e *event) {
	h.shared.add(func() string {
		return fmt.Sprintf("%s: %s gets a lock that it already holds. %s. If the lock is reentrant, add --model reentrant-mutex", h.where(e.at), h.nameOf(e), h.shareAdvice())
	})
}

func (h *holds) leaseOf(x hold) int64 {
	return cmp.Or(h.details[h.event(x.confirmed).detail].ttl, h.details[h.event(x.grant).detail].ttl, h.Checker.TTL)
}

// abandon handles a hold without a logged release or loss. Its client may have crashed.
func (h *holds) abandon(x hold) {
	if x.overtaken == 0 {
		h.event(x.confirmed).flags |= lastSign
		return
	}
	last, next := h.event(x.confirmed), h.event(x.overtaken)
	describe := func() string {
		return fmt.Sprintf("%s: %s never logs that it releases the lock, which %s holds in %s", h.where(last.at), h.nameOf(last), h.nameOf(next), h.where(next.at))
	}
	if !h.reading.OnlyMutex && fileAt(h.files, last.at).cut == 0 {
		if !h.model.Shared() {
			h.assumed.add(func() string {
				return describe() + `; it counts as a holder, unless you add a "lost" line for its crash`
			})
		}
		return
	}
	last.flags |= lastSign
	lease := h.leaseOf(x)
	switch later := h.lastLine[last.process]; {
	case later > x.overtaken:
		h.unreleased.add(func() string {
			return describe() + fmt.Sprintf(`, and it still runs in %s. Add the rest of its log, or a "lost" line if it crashed in between`, h.where(h.event(later).at))
		})
	case lease == 0:
		h.unreleased.add(func() string {
			return describe() + `. It may have crashed: give the lease with --ttl, or add a "lost" line for the crash`
		})
	case next.time < last.time+lease:
		h.unreleased.add(func() string {
			return describe() + `, before the end of the lease. Either both held it, or a release or a "lost" line is missing`
		})
	default:
		h.assumed.add(func() string { return describe() + "; its lease was over by then, so it counts as crashed" })
	}
}
