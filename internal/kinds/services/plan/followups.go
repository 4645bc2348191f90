package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file plans the stories that need the log of an earlier story.

// FollowUps returns the stories that the log of played makes possible.
func (p *Plan) FollowUps(played Story, log *servicelog.Log) []Story {
	return slices.Concat(p.halfwayStories(played, log), p.keyConflicts(played, log))
}

func (s Story) followUp(theme, summary string, moves ...scenarios.Move) Story {
	return Story{Theme: theme, Pair: s.Pair, Step: s.Step, Summary: summary, Moves: moves, Extra: s.Extra}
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
	atFirstHold := worstConflict(held, p.Requests[played.Pair[1]].Calls())
	calls, offset := p.CallsAroundHold(played)
	rest := calls[played.Step-offset:]
	movesOfA := played.Moves[:slices.IndexFunc(played.Moves, func(m scenarios.Move) bool { return m.Client == b })]
	rival := requestTo(b, played.Pair[1])
	if p.rules.findsWork {
		rival = move.New(move.Turn, b)
	}
	for _, c := range p.secondHolds(played, log) {
		race := min(atFirstHold, worstConflict(c, rest))
		if race == impossible {
			continue
		}
		add := func(last, format string) {
			moves := append(slices.Clone(movesOfA), move.AtCall(rival, c), move.New(last, a))
			s := played.followUp(theme, fmt.Sprintf(format, played.Summary, c.Name), moves...)
			s.Extra = s.Extra || race < likely // the theme has a limit, and unlikely races must not displace likely ones
			all = append(all, s)
		}
		add(move.Resume, "%s until B is at [%s]")
		if theme == LateHalfway && mayCollide(held, c) { // only after a cut: the bursts already try collisions without a fault
			add(move.Collide, "%s until B sends [%s] at the same moment")
		}
	}
	return all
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

// secondHolds returns the calls that B sent during A's hold, and at which B can be held back too.
func (p *Plan) secondHolds(played Story, log *servicelog.Log) (holds servicelog.Calls) {
	released := log.Calls.Held().HeldUntil
	for n, c := range log.Calls.Of(b) {
		isOfRetry := len(log.Requests) > 2 && c.Sent > log.Requests[2].Sent
		if c.Sent > released || isOfRetry || c.Role == servicelog.Waits {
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
	isWrite := changes(c) && !c.Polled && !isPreamble(c)
	return isWrite && rival.Has(c)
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
