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
	model     checker.Model
	open      map[claim]hold
	nested    map[claim]int32 // the grant of a lock that its client already held
	lost      map[claim]bool  // the client has lost the lock, and may still release it
	overtaken map[int32]int32 // by key: the process whose hold was overtaken last
	latest    []int32         // by key: the last grant or renewal
	lastKey   []int32         // by process

	unreleased, assumed, ungranted, shared, coarse, keyless, readers problem
}

// followHolds marks the holds whose end is unknown, and records the doubts about all holds.
func (r *reader) followHolds() {
	h := &holds{
		reader: r, open: map[claim]hold{}, nested: map[claim]int32{}, lost: map[claim]bool{}, overtaken: map[int32]int32{},
		latest: make([]int32, len(r.keys.all)), lastKey: make([]int32, len(r.processes.all)),
	}
	if h.model, _ = checker.ParseModel(r.Checker.Model); !h.model.Lock() || r.recorded {
		return
	}
	for _, e := range slices.Backward(r.events) {
		fileAt(r.files, e.at).first = e.time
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
	for _, p := range []*problem{&h.unreleased, &h.ungranted, &h.coarse} {
		p.appendTo(&r.reading.Gaps)
	}
	h.assumed.appendTo(&r.reading.Notes)
}

func (h *holds) event(n int32) *event { return &h.events[n-1] }

func (h *holds) follow(n int32) {
	e := h.event(n)
	if e.op == noOperation {
		return
	}
	c := claim{e.process, e.key}
	if e.op == acquire {
		h.lastKey[e.process] = e.key
		h.checkAcquire(e)
	} else if c.key == 0 {
		c.key = h.lastKey[e.process]
	}
	x, held := h.open[c]
	switch {
	case e.grants():
		if held {
			h.grantedAgain(c, x, n)
		}
		h.confirm(c, hold{grant: n}, n)
	case e.op == renew && e.phase == done && held:
		h.confirm(c, x, n)
	case e.endsHold() && held:
		if delete(h.open, c); e.op != release {
			h.lost[c] = true
		}
	case e.op == release && e.endsHold():
		h.releasedUnheld(c, e)
	}
}

// checkAcquire records a doubt about a grant without a key, and about a reader's acquire without a model.
func (h *holds) checkAcquire(e *event) {
	if e.grants() && e.key == 0 && len(h.keys.all) > 1 {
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
	h.open[c] = x
	before := h.latest[c.key]
	if h.latest[c.key] = n; before == 0 {
		return
	}
	e, previous := h.event(n), h.event(before)
	other := claim{previous.process, c.key}
	if y, held := h.open[other]; held && other != c && y.overtaken == 0 {
		y.overtaken = n
		h.open[other], h.overtaken[c.key] = y, previous.process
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
	}
	if reentrant := h.model.Name == models.Reentrant || h.model.Name == models.ReentrantFenced; x.overtaken != 0 && !reentrant {
		h.abandon(x)
	}
}

// releasedUnheld handles a release by a client that the lines do not show to hold the lock.
func (h *holds) releasedUnheld(c claim, e *event) {
	if n, found := h.nested[c]; found {
		if delete(h.nested, c); h.mayShareName() {
			h.reportShared(h.event(n))
		}
		return
	}
	latest := h.latest[c.key]
	if latest == 0 || !h.reading.OnlyMutex || e.phase == failed {
		return
	}
	other := h.event(latest)
	_, stillHeld := h.open[claim{other.process, c.key}]
	_, renamed := h.open[claim{h.overtaken[c.key], c.key}] // the release may belong to an overtaken hold under another name
	if other.process != e.process && !h.lost[c] && (stillHeld || renamed || other.time >= fileAt(h.files, e.at).first) {
		h.ungranted.add(func() string {
			return fmt.Sprintf("%s: %s releases a lock that no line grants it, so it may have held it at the grant in %s: add the earlier part of its log, under the same name", h.where(e.at), h.nameOf(e), h.where(other.at))
		})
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

// abandon handles a hold without a release, during which another client got the lock. Its client may
// have crashed, which no log shows.
func (h *holds) abandon(x hold) {
	last, next := h.event(x.confirmed), h.event(x.overtaken)
	describe := func() string {
		return fmt.Sprintf("%s: %s never logs that it releases the lock, which %s gets in %s", h.where(last.at), h.nameOf(last), h.nameOf(next), h.where(next.at))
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
	lease := cmp.Or(h.details[last.detail].ttl, h.details[h.event(x.grant).detail].ttl, h.Checker.TTL)
	switch {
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
