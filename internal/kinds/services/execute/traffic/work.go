package traffic

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// workTracker tells queued work apart from the calls of requests, and from polls that find nothing.
type workTracker struct {
	log    *callLog
	copies *roster

	queues           servicelog.Queues
	followsPolls     bool            // set by FollowPolls
	polledSinceWrite map[string]bool // the shapes of the polls that have got rows or items since the last write

	inFlight    map[string]int  // the number of unanswered requests of each copy
	served      map[string]bool // the copies that have had a request since Begin
	lastRequest time.Time
	unasked     servicelog.Calls // the next result of TakeUnasked
}

// FollowPolls makes a background call part of the story if it gets a reply that idle copies do not get.
// Such a reply means that a worker has found an item.
func (t *Traffic) FollowPolls() {
	t.locked(func() { t.work.followsPolls = true })
}

// FollowQueues sets the calls with which the queued work of a service begins.
func (t *Traffic) FollowQueues(queues servicelog.Queues) {
	t.locked(func() { t.work.queues = queues })
}

// Asked records that the named copy is serving a request. The caller must call answered when that request has ended.
func (t *Traffic) Asked(name string) (answered func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.work.inFlight[name]++
	t.work.served[name] = true
	t.work.lastRequest = time.Now()
	return func() {
		t.locked(func() { t.work.inFlight[name]-- })
	}
}

// TakeUnasked returns and forgets the calls that copies sent while they served no request, one for each copy and shape.
// Such calls may come from a timer. Known background and queued work are left out.
// A call of the second copy is marked as background if that copy has had no request since Begin.
func (t *Traffic) TakeUnasked() servicelog.Calls {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := t.work.unasked
	t.work.unasked = nil
	return all
}

// followWork updates the state of queued work for the new call c. The caller must hold t.mu, and must not have logged c yet.
func (t *Traffic) followWork(c *Call) {
	// A consumer may block in Redis from its start, so watching the idle copies never shows its call.
	if c.blocksInRedis() && t.work.servesNoRequest(c.Copy) {
		t.background.addShape(c.Shape)
	}
	if t.background.has(c.Shape) {
		return
	}
	t.work.noteIfUnasked(c)
	if c.Does.Any(fact.Writes | fact.Unknown) {
		clear(t.work.polledSinceWrite)
	}
	t.parking.makeWayFor(c)
}

func (w *workTracker) servesNoRequest(name string) bool { return w.inFlight[name] == 0 }

// noteIfUnasked keeps c for TakeUnasked if neither a request nor queued work explains the call.
func (w *workTracker) noteIfUnasked(c *Call) {
	const mostUnasked = 100
	if !w.servesNoRequest(c.Copy) || len(w.unasked) >= mostUnasked {
		return
	}
	isDuplicate := func(other *servicelog.Call) bool { return other.Shape == c.Shape && other.Copy == c.Copy }
	if slices.ContainsFunc(w.unasked, isDuplicate) || w.hasBegunWork(c.Copy) {
		return
	}
	noted := c.Call
	noted.Background = c.Copy == w.copies.second() && !w.served[c.Copy]
	w.unasked = append(w.unasked, &noted)
}

// hasBegunWork reports whether the log shows queued work of the named copy.
// Work begins with a successful poll, or with a companion's first use of data outside the background.
func (w *workTracker) hasBegunWork(name string) bool {
	return w.log.has(func(c *Call) bool {
		if c.Copy != name {
			return false
		}
		usesData := !c.Background && c.Objects != nil
		return c.Polled || (servicelog.IsCompanion(name) && usesData)
	})
}

// noteReply moves the answered call c from the background into the story if c is a poll that has found work.
func (w *workTracker) noteReply(c *Call, idle background) {
	controlsTransaction := c.Role == servicelog.Begins || c.endsTransaction()
	isPoll := c.Background && !controlsTransaction && idle.has(c.Shape)
	if !isPoll || c.Failed || c.FoundNothing() {
		return
	}
	isUnusual := !idle.hasReply(c)
	var foundWork bool
	switch {
	case w.followsPolls && isUnusual:
		foundWork = true
	case w.queues.Polls[c.Shape]:
		foundWork = isUnusual || w.isFirstPollAfterWrite(c)
		w.polledSinceWrite[c.Shape] = true
	case w.queues.Followed:
		foundWork = c.blocksInRedis() || (w.queues.AnyPoll && isUnusual)
	}
	if foundWork {
		w.promote(c)
	}
}

// isFirstPollAfterWrite guesses whether a poll with a usual reply has found work. Some polls always get rows, as
// SELECT count(*) does, so the first poll after a write counts. A copy that is serving a request is exempt,
// because the remaining calls of that request would be mistaken for queued work.
func (w *workTracker) isFirstPollAfterWrite(c *Call) bool {
	if w.polledSinceWrite[c.Shape] || !w.servesNoRequest(c.Copy) {
		return false
	}
	return w.log.has(func(other *Call) bool { return !other.Background })
}

// promote turns a poll that has found work into a numbered call of the story.
func (w *workTracker) promote(c *Call) {
	// A blocking poll may date from an earlier story, so it enters the log at the time of its reply.
	if c.Role == servicelog.Waits || !slices.Contains(w.log.calls, c) {
		w.log.remove(c)
		w.log.add(c)
		c.Copy = w.copies.ownerOf(c.connection)
		c.Sent = c.Answered
		c.HeldUntil = 0
	}
	c.Background = false
	c.Polled = true
	c.connection.working = true
	c.Interpret()
	w.log.number(c)
}

// beginsWork reports whether queued work may begin with c. With reply set, it decides about the reply to c instead.
func (w *workTracker) beginsWork(c *Call, reply bool) bool {
	switch {
	case c.Waited(): // a blocking poll reaches the server before the work is queued, so the work begins with the reply
		return reply && c.Polled
	case reply:
		return false
	case c.Background:
		return w.isOpener(c) || w.isProbe(c)
	case c.Protocol == "": // chunks of an unknown protocol may be the heartbeats of a broker
		return false
	}
	return servicelog.IsCompanion(c.Copy) && !w.isBeingCalled(c.Copy)
}

// isOpener reports whether a timer begins to look for work with c. A call that may belong to a request does not count.
func (w *workTracker) isOpener(c *Call) bool {
	requestsSendIt, opens := w.queues.Openers[c.Shape]
	mayBelongToRequest := requestsSendIt && w.inFlight[c.Copy] > 0
	return opens && !mayBelongToRequest
}

// isProbe reports whether c is a read with which the idle second copy might find work. See [servicelog.Queues].
func (w *workTracker) isProbe(c *Call) bool {
	return w.queues.Probes[c.Shape] && c.Copy == w.copies.second() && w.servesNoRequest(c.Copy)
}

// isBeingCalled reports whether a copy is waiting for a reply from companion.
func (w *workTracker) isBeingCalled(companion string) bool {
	return w.log.has(func(c *Call) bool { return c.Server == companion && c.awaitsReply() })
}
