package execute

import (
	"context"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// holdFirst calls offerWork, and holds back the first copy that reaches place. That copy is A from then on.
// The other copy is held back at the message of the story's Turn, if that move has one.
// poll is the call that asks for an item. Unless it is nil, the copies take turns with that call until one reaches place.
func (d *daemon) holdFirst(ctx context.Context, s *story, place scenarios.Message, poll *servicelog.Call, offerWork func() error) error {
	e := d.env
	if place == (scenarios.Message{}) {
		return offerWork()
	}
	h := &firstHold{isFirst: holdAt(place), isSecond: holdAt(s.findMove(move.Turn).At.Message()), poll: poll}
	e.traffic.Hold(a, h.holds)
	e.traffic.Hold(b, h.holds)
	defer e.traffic.Reconsider()
	defer h.isOver.Store(true)
	if err := offerWork(); err != nil {
		return err
	}
	cameFirst := func(name string) bool {
		isFirst := func(c *traffic.Call, _ bool) bool { return c == h.first }
		return e.watch.Holds(name) && len(e.traffic.Sent(name, isFirst)) > 0
	}
	limit := d.patience(s.pace) + min(3*d.profile().Took, e.config.Timeout)
	isReached := e.watch.Await(ctx, limit, func() bool {
		e.traffic.Reconsider() // let a waiting poll go on if the other copy's poll has found nothing
		return cameFirst(a) || cameFirst(b)
	})
	if !isReached {
		s.observed.Missed = "no replica sent " + place.Command
	} else if cameFirst(b) {
		d.swap()
	}
	return nil
}

// firstHold decides which calls wait during holdFirst.
// The fields first and latestPoll need no lock: only rules use them, and the traffic runs one rule at a time.
type firstHold struct {
	isFirst, isSecond traffic.Rule
	poll              *servicelog.Call
	isOver            atomic.Bool // holdFirst has returned, so no poll has to wait

	first      *traffic.Call // the call that is held back for the story
	latestPoll *traffic.Call // the latest poll that has passed
}

func (h *firstHold) holds(c *traffic.Call, reply bool) bool {
	switch {
	case h.first != nil:
		return c == h.first || (c.Copy != h.first.Copy && h.isSecond(c, reply))
	case h.isFirst(c, reply):
		h.first = c
		return true
	}
	return !reply && h.mustWaitForRival(c)
}

// mustWaitForRival reports whether c is a poll, and the other copy's poll may bring the item or has brought it.
// Two polls could otherwise get one item by chance, and the report would blame the hold. The burst tests that race.
func (h *firstHold) mustWaitForRival(c *traffic.Call) bool {
	if h.poll == nil || !c.Repeats(h.poll) || h.isOver.Load() {
		return false
	}
	if latest := h.latestPoll; latest != nil && latest.Copy != c.Copy {
		isOpen := latest.Answered == 0 && !latest.Lost
		if isOpen || latest.Polled {
			return true
		}
	}
	h.latestPoll = c
	return false
}
