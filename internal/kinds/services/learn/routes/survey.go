package routes

import (
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Survey replays a request of each of operations, and corrects what the recording says about that operation.
// It skips operations that only read or cannot be sent again. It may merge operations, so c.Operations changes.
//
// The recording can be wrong about late work, which is work that follows an answer. For example, POST /welcome answers
// at once, and writes a mail a second later. That write is recorded with the next request, GET /health. A replay of
// /health lacks the write, so the survey replays the requests before it with a longer wait, until /welcome shows the write.
//
// linger is the longest delay of late work. replay must send r again, and return when the copies have made no call for
// the duration silence. That duration is 0 unless the survey is searching for late work.
func (c *Catalog) Survey(operations []*Operation, linger time.Duration, replay func(r *Request, silence time.Duration) Replay) {
	s := &survey{
		catalog:    c,
		linger:     linger,
		send:       replay,
		replays:    map[*Operation]Replay{},
		waited:     map[*Operation]time.Duration{},
		lateWrites: map[string]bool{},
	}
	for _, o := range operations {
		if isWorthReplaying(o) {
			s.operations = append(s.operations, o)
		}
	}
	// In the order of the tests, late work could land in the same wrong request again.
	for _, o := range slices.Backward(s.operations) {
		s.replay(o, 0)
	}
	for _, o := range s.operations {
		s.findLateWork(o, s.shortWait)
	}
	for _, o := range s.operations {
		s.findLateWork(o, s.longWait)
	}
	for _, o := range s.operations {
		s.repeatIfDisturbed(o)
		s.correct(o)
	}
	c.mergeEqualOperations()
}

func isWorthReplaying(o *Operation) bool {
	return o.MayChange() && o.firstRepeatable() != nil && !o.Requests[0].isTurnedAway()
}

// survey is the state of one call of [Catalog.Survey].
type survey struct {
	catalog    *Catalog
	operations []*Operation
	linger     time.Duration
	send       func(*Request, time.Duration) Replay

	replays    map[*Operation]Replay        // the latest replay of each operation, without routine writes
	waited     map[*Operation]time.Duration // how long the survey has waited for the late work of each suspect
	lateWrites map[string]bool              // the write commands that suspects have sent after their answers
}

// suspect is an operation whose late work may be the source of a recorded write.
type suspect struct {
	operation *Operation
	delay     time.Duration // the longest time that can have passed between the suspect's request and the write
}

func (s *survey) replay(o *Operation, silence time.Duration) {
	r := o.firstRepeatable()
	s.replays[o] = s.catalog.routine.strip(r, s.send(r, silence))
}

// hasRecordedStatus reports whether the replay of o got the same status as in the tests.
func (s *survey) hasRecordedStatus(o *Operation) bool {
	return s.replays[o].Status == o.firstRepeatable().Status
}

// isExplained reports whether each recorded write of o has appeared in the replay of o, or is known as late work.
func (s *survey) isExplained(o *Operation) bool {
	for _, command := range o.missingWrites(s.replays[o].Calls) {
		if !s.lateWrites[command] {
			return false
		}
	}
	return true
}

// findLateWork replays the suspects of o until all recorded writes of o are explained.
// waitFor chooses how long a replay waits for late work.
func (s *survey) findLateWork(o *Operation, waitFor func(suspect) time.Duration) {
	for _, earlier := range s.suspectsOf(o) {
		if !s.hasRecordedStatus(o) || s.isExplained(o) {
			return
		}
		silence := waitFor(earlier)
		waitedEnough := s.waited[earlier.operation] >= silence*2/3
		if waitedEnough || !slices.Contains(s.operations, earlier.operation) {
			continue
		}
		s.waited[earlier.operation] = silence
		s.replay(earlier.operation, silence)
		maps.Copy(s.lateWrites, effectsOf(s.replays[earlier.operation].lateCalls()))
	}
}

// shortWait returns the suspect's delay in the recording, with a margin of 50%.
func (s *survey) shortWait(earlier suspect) time.Duration { return min(s.linger, earlier.delay*3/2) }

// longWait is like shortWait, but returns s.linger if the suspect's replay has changed no data so far.
// Such a suspect may do all of its work late.
func (s *survey) longWait(earlier suspect) time.Duration {
	if len(s.replays[earlier.operation].Changes) == 0 {
		return s.linger
	}
	return s.shortWait(earlier)
}

// suspectsOf returns o itself, and then the operations that the tests sent at most linger before o, the latest first.
func (s *survey) suspectsOf(o *Operation) []suspect {
	requests := s.catalog.Requests
	r := o.firstRepeatable()
	recordedUntil := r.Sent.Add(s.linger)
	if next := r.Index + 1; next < len(requests) {
		recordedUntil = requests[next].Sent
	}
	var suspects []suspect
	listed := map[*Operation]bool{}
	for _, earlier := range slices.Backward(requests[:r.Index+1]) {
		if r.Sent.Sub(earlier.Sent) > s.linger {
			break
		}
		if earlier.Operation != nil && !listed[earlier.Operation] {
			listed[earlier.Operation] = true
			suspects = append(suspects, suspect{operation: earlier.Operation, delay: recordedUntil.Sub(earlier.Sent)})
		}
	}
	return suspects
}

// repeatIfDisturbed replays o again if its only replay may have caught the late work of another operation.
func (s *survey) repeatIfDisturbed(o *Operation) {
	isLateWork := func(c *servicelog.Call) bool { return s.lateWrites[c.Command] }
	if s.waited[o] == 0 && slices.ContainsFunc(s.replays[o].Calls, isLateWork) {
		longestWait := slices.Max(slices.Collect(maps.Values(s.waited)))
		s.replay(o, longestWait)
	}
}

// correct updates o with the results of the survey.
func (s *survey) correct(o *Operation) {
	replay := s.replays[o]
	if s.hasRecordedStatus(o) {
		s.catalog.excuseSideWrites(o, replay)
		o.firstRepeatable().Replayed = replay.Changes
	}
	explained := s.isExplained(o)
	if s.hasRecordedStatus(o) { // another status is reported later, when the operation is raced
		o.correctChanged(replay, explained)
		// Many services renew a timestamp in each request. Such a filtered write must not make a pair of any two routes.
		clear(o.footprint.written)
	}
	o.footprint.addReplay(replay)
	o.Pause = max(o.Pause, replay.longestPause())
	if !explained {
		o.Suspects = s.leftOutSuspects(o)
	}
	maps.DeleteFunc(o.effects, func(command string, _ bool) bool { return s.lateWrites[command] })
	if s.hasRecordedStatus(o) {
		o.correctStatements(replay)
	}
}

// correctChanged sets Changed and Uncompared from a replay that got the recorded status.
// explained is true if the survey has found the source of each recorded write.
func (o *Operation) correctChanged(replay Replay, explained bool) {
	if len(replay.Changes) > 0 {
		o.Changed = true
		return
	}
	mayHaveMissedWrites := !explained || slices.ContainsFunc(replay.Calls, hasUnknownProtocol)
	if o.Changed && !mayHaveMissedWrites {
		o.Changed = false
		o.Uncompared = replay.uncompared()
	}
	if !o.Changed && o.Requests[0].shouldWrite() && replay.definesTables() {
		o.Uncompared = append(o.Uncompared, "the definitions of tables")
	}
}

// addReplay adds the tables and keys that a replay used.
// An SQL write that took effect counts only through the compared changes, so a filtered write adds nothing.
func (f footprint) addReplay(replay Replay) {
	f.addCalls(replay.Calls.Where(func(c *servicelog.Call) bool { return !c.IsSQL() || c.Written == nil || c.HadNoEffect() }))
	for _, change := range replay.Changes {
		f.addWrite(change.Server, change.Table)
	}
	f.addViews(replay.Calls, replay.Views)
}

// leftOutSuspects returns the sorted routes of the suspects of o that the caller has left out of the survey.
func (s *survey) leftOutSuspects(o *Operation) []string {
	var leftOut []string
	for _, earlier := range s.suspectsOf(o) {
		if isWorthReplaying(earlier.operation) && !slices.Contains(s.operations, earlier.operation) {
			leftOut = append(leftOut, earlier.operation.Route)
		}
	}
	slices.Sort(leftOut)
	return slices.Compact(leftOut)
}
