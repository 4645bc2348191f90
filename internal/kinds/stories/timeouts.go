package stories

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// timeoutsPerLease says when a lease is well above a timeout. A client that renews after half a lease can then
// give up on one renewal, and still has time for another.
const timeoutsPerLease = 3

// timeouts collects what the stories that withhold a message have shown.
type timeouts struct {
	seen     map[string]moves.Timeout // the longest, by call
	open     int                      // such stories that have not ended
	obstacle string                   // why the lock cannot play such stories, or ""
}

func (ts *timeouts) add(all []moves.Timeout) {
	if ts.seen == nil {
		ts.seen = map[string]moves.Timeout{}
	}
	for _, t := range all {
		if t.After >= ts.seen[t.Call].After {
			ts.seen[t.Call] = t
		}
	}
}

// longest returns the longest timeout so far. A client that has only sent its call again may wait for any time, so
// it counts as one that waits for as long as stories do.
func (ts *timeouts) longest() (longest time.Duration) {
	for _, t := range ts.seen {
		longest = max(longest, t.After)
		if t.Reaction == moves.SentAgain {
			longest = max(longest, moves.UsualPatience)
		}
	}
	return longest
}

// measuring implements explore.Production.Measuring.
func (ts *timeouts) measuring() bool { return ts.open > 0 && ts.longest() < moves.UsualPatience }

// replayLease implements explore.Production.ReplayLease. Once a lease is well above the client's timeouts, a longer
// one changes nothing.
func (ts *timeouts) replayLease() time.Duration {
	longest := ts.longest()
	if ts.measuring() || len(ts.seen) == 0 {
		longest = moves.UsualPatience
	}
	// Nobody measures the time for an election, or for which a client pauses before it connects again.
	return max(moves.FailoverLease, timeoutsPerLease*longest).Round(time.Second)
}

// describe returns the reactions of the client, and what remains untested.
func (ts *timeouts) describe() (reactions, untested []string) {
	calls := map[moves.Timeout][]string{}
	var alike []moves.Timeout
	for _, call := range slices.Sorted(maps.Keys(ts.seen)) {
		t := moves.Timeout{Reaction: ts.seen[call].Reaction, After: roughly(ts.seen[call].After)}
		if calls[t] == nil {
			alike = append(alike, t)
		}
		calls[t] = append(calls[t], call)
	}
	for _, t := range alike {
		names := strings.Join(calls[t], ", ")
		if t.Reaction == moves.StillWaited {
			untested = append(untested, fmt.Sprintf("a timeout of %s (the client never gave up within %v; a long --budget waits longer)", names, t.After))
		} else {
			reactions = append(reactions, fmt.Sprintf("%s after %v (%s)", t.Reaction, t.After, names))
		}
	}
	if ts.obstacle != "" {
		untested = append(untested, "the client's timeouts, which need a long lease: "+ts.obstacle)
	}
	return reactions, untested
}

// roughly rounds a measured time, so that calls with the same timeout are listed together.
func roughly(d time.Duration) time.Duration {
	if d < 2*time.Second {
		return d.Round(50 * time.Millisecond)
	}
	return d.Round(500 * time.Millisecond)
}

// learnTimeouts ends a story that withholds a message.
func (s *search) learnTimeouts(t *explore.Trial) {
	s.timeouts.open--
	switch {
	case t.Err() != nil && !errors.Is(t.Err(), bubble.ErrStopped):
		s.timeouts.obstacle = t.Err().Error()
	case t.Run == nil:
	case refusesLease(t):
		s.timeouts.obstacle = t.Run.Outline()
	default:
		s.timeouts.add(traceOf(t).Timeouts)
	}
}

// refusesLease reports whether a lock that has played the opening cannot be set up with a long lease.
// Its lease may be fixed.
func refusesLease(t *explore.Trial) bool {
	if !t.Optional || t.Run.Status.Conclusive() {
		return false
	}
	return t.Run.Unusable || verdict.WrongSetUp(t.Run)
}

// productionLease returns the stated lease, or 0. The user's lease comes before that of the adapter.
func (s *search) productionLease(lock moves.Lock) time.Duration {
	return cmp.Or(s.spec.ProductionTTL, lock.ProductionTTL)
}

// production returns how failures that depend on time are confirmed.
func (s *search) production() *explore.Production {
	p := &explore.Production{
		Lease:       s.productionLease(s.lock),
		ReplayLease: s.timeouts.replayLease,
		Measuring:   s.timeouts.measuring,
		Shorten:     shorten,
		Whole: func(failed, replay *reports.Run) bool {
			before := moves.TraceOf(failed.History)
			now := moves.TraceOf(replay.History)
			return before != nil && now != nil && now.Repeats(before)
		},
		Room:    1,
		Instant: s.virtual(),
	}
	if !s.virtual() {
		p.Room = s.lanes.replays()
	}
	return p
}

// shorten implements explore.Production.Shorten. An ending can wait for several leases. It must still do so if the
// failure came during such a wait, as in a story that joins several with their endings.
func shorten(c explore.Case, failed *reports.Run) explore.Case {
	joined := slices.ContainsFunc(c.Scenario.Moves, func(m scenarios.Move) bool { return m.Name == moves.BeginAgain })
	quick := !joined && verdict.FailedAt(failed) < moves.EndingBegan(failed.History)
	c.Player = player.Player{Endings: &moves.Endings{Quick: quick}}
	return c
}
