package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file plans the stories that need the log of an earlier story.

// FollowUps returns the stories that the log of played makes possible.
func (p *Plan) FollowUps(played Story, log *servicelog.Log) []Story {
	if !p.hasHoldOf(played) {
		return nil
	}
	return slices.Concat(p.halfwayStories(played, log), p.keyConflicts(played, log))
}

func (s Story) followUp(theme, summary string, moves ...scenarios.Move) Story {
	return Story{Theme: theme, Pair: s.Pair, Step: s.Step, Summary: summary, Moves: moves, Extra: s.Extra, Implied: s.Implied}
}

// halfwayStories adds a second preemption to played: B is held back too, and A goes on. The calls at which B can
// be held come from the log, because B may take another path while A is halfway.
func (p *Plan) halfwayStories(played Story, log *servicelog.Log) (all []Story) {
	theme := p.halfwayTheme(played, log)
	held := log.Calls.Held()
	hasNotBegun := played.Step == 0 && !p.rules.findsWork
	if theme == "" || held == nil || hasNotBegun {
		return nil
	}
	for _, c := range p.secondHolds(played, log.Calls.Of(b), releaseIn(log)) {
		race := p.halfwayRace(played, held, c)
		if race == impossible {
			continue
		}
		stories := []Story{p.halfway(played, theme, c, move.Resume, untilB)}
		if theme == LateHalfway && mayCollide(held, c) { // only after a cut: the bursts already try collisions without a fault
			stories = append(stories, p.halfway(played, theme, c, move.Collide, "%s until B sends [%s] at the same moment"))
		}
		for _, s := range stories {
			switch {
			case p.isReduced() && played.Theme == Overtake: // halfway.go chooses the usual ones
				s = s.asImplied()
			case race < likely && !p.followsResults(played): // the theme has a limit, and unlikely races must not displace likely ones
				s.Extra = true
			}
			all = append(all, s)
		}
	}
	return all
}

// untilB is the format of the summary of a halfway story.
const untilB = "%s until B is at [%s]"

// halfwayRace returns how likely the two holds of a halfway story are to lie inside conflicts.
func (p *Plan) halfwayRace(played Story, first, second *servicelog.Call) likelihood {
	calls, offset := p.CallsAroundHold(played)
	rest := calls[played.Step-offset:]
	if p.followsResults(played) {
		first = calls[played.Step] // a whole B may have made this call fail, which half of B need not do
		rest = unfinishedAt(calls, played.Step)
	}
	return min(worstConflict(first, p.Requests[played.Pair[1]].Calls()), worstConflict(second, rest))
}

// halfway returns played with B held back at c. last is the move with which A goes on. format gets both summaries.
func (p *Plan) halfway(played Story, theme string, c *servicelog.Call, last, format string) Story {
	movesOfA := played.Moves[:slices.IndexFunc(played.Moves, func(m scenarios.Move) bool { return m.Client == b })]
	rival := requestTo(b, played.Pair[1])
	if p.rules.findsWork {
		rival = move.New(move.Turn, b)
	}
	moves := append(slices.Clone(movesOfA), move.AtCall(rival, c), move.New(last, a))
	return played.followUp(theme, fmt.Sprintf(format, played.Summary, c.Name), moves...)
}

// halfwayTheme returns the theme of the halfway stories that follow played, or "" if none do.
func (p *Plan) halfwayTheme(played Story, log *servicelog.Log) string {
	holdsWork := played.Theme == QueuedWork && played.Step >= len(p.Requests[played.Pair[0]].Steps)
	overtakesWork := holdsWork && played.lastMove() == requestTo(b, played.Pair[1])
	switch {
	case played.Theme == move.Cut:
		return LateHalfway
	case (played.Theme == Overtake || overtakesWork) && log.Fault() == "":
		return Halfway
	}
	return ""
}

// releaseIn returns the time after which the calls of B no longer belong to its first request during A's hold.
func releaseIn(log *servicelog.Log) int64 {
	released := log.Calls.Held().HeldUntil
	if len(log.Requests) > 2 { // a retry
		return min(released, log.Requests[2].Sent)
	}
	return released
}

// secondHolds returns the calls that B sent until a time, and at which B can be held back too.
func (p *Plan) secondHolds(played Story, sent servicelog.Calls, until int64) (holds servicelog.Calls) {
	for n, c := range sent {
		if c.Sent > until || c.Role == servicelog.Waits {
			break
		}
		hasBegun := n > 0 || p.rules.holdsFirstCall
		if hasBegun && p.isWorthHolding(p.Requests[played.Pair[1]], c) {
			holds = append(holds, c)
		}
	}
	return holds
}

func (p *Plan) isWorthHolding(rival learn.Profile, c *servicelog.Call) bool {
	isAtSamePlace := func(step learn.Step) bool { return learn.PlaceOf(step.Call) == learn.PlaceOf(c) }
	if c.Number > 1 && !slices.ContainsFunc(rival.Steps, isAtSamePlace) { // skip B's repeated polls for the lock
		return false
	}
	if !p.rules.findsWork {
		return true
	}
	// Hold a worker or a scheduler only at the writes of its work, because each story takes seconds.
	writesQueue := c.Does.Any(fact.Writes) && c.Role == ""
	isWork := !c.Polled && !isPreamble(c) && rival.Has(c)
	return isWork && (changes(c) || writesQueue)
}

// mayCollide reports whether both writes may contain a check, as in INSERT … WHERE NOT EXISTS. Overlapping checks can both pass.
func mayCollide(one, other *servicelog.Call) bool {
	return one.Server == other.Server && one.MayCheck() && other.MayCheck()
}

// keyConflicts returns the stories in which B repeats an outside call with an idempotency key, while A's call is in progress.
func (p *Plan) keyConflicts(played Story, log *servicelog.Log) []Story {
	isAllowed := !p.rules.findsWork && p.config.Tries(worklog.APIConflict)
	if !isAllowed || played.Theme != Overtake || !played.hasEqualRequests() {
		return nil
	}
	c := p.Requests[played.Pair[0]].Steps[played.Step].Call
	if c.Server != servicelog.API || !hasIdempotencyKey(c, log.Rows) {
		return nil
	}
	held := move.AtAnswer(requestTo(a, played.Pair[0]), c)
	prolong := move.New(move.APIConflict, a)
	rival := requestTo(b, played.Pair[1])
	summary := fmt.Sprintf("%s [%s]", faultAt(move.APIConflict), c.Name)
	return []Story{
		played.followUp(move.APIConflict, summary, held, prolong, rival),
		played.followUp(move.APIConflict, summary+" after its connection ended", held, move.AtAnswer(prolong, c), rival),
	}
}

func hasIdempotencyKey(c *servicelog.Call, rows []servicelog.Row) bool {
	route, isCut := strings.CutSuffix(c.Command, "*") // the name of a call may lack the end of its path
	return slices.ContainsFunc(rows, func(r servicelog.Row) bool {
		table := strings.ReplaceAll(r.Table, " ", ":")
		isOfCall := table == route || (isCut && strings.HasPrefix(table, route))
		return isOfCall && r.Values[servicelog.KeyedColumn] != ""
	})
}
