package services

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// agenda decides which of the planned stories comes next.
type agenda struct {
	test   *explore.Test
	plan   plan
	counts reports.Grid // gets the number of stories that are chosen for each theme

	planned map[string][]story // by theme
	themes  []explore.Term     // those that have not begun
	waiting []story            // of the current theme
	playing map[string]int     // by theme: the stories that have not ended
	found   []finding
}

// finding is a story that has failed.
type finding struct {
	story
	property string
	calm     bool // it had no fault, and no lease ended
	harmless bool // a run of a job failed, but the data is right
}

func (f finding) damagesWithoutFault() bool {
	return f.calm && !f.harmless && f.property == checker.State
}

func newAgenda(t *explore.Test, p plan, counts reports.Grid) agenda {
	return agenda{test: t, plan: p, counts: counts, planned: map[string][]story{}, themes: themesOf(p.config.Kind), playing: map[string]int{}}
}

func (g *agenda) add(stories []story) {
	for _, story := range stories {
		g.planned[story.theme] = append(g.planned[story.theme], story)
	}
}

// take returns the next story. ok is false if there is none, or if others must end first.
func (g *agenda) take() (next story, ok bool) {
	for {
		if g.waiting = slices.DeleteFunc(g.waiting, g.isPointless); len(g.waiting) > 0 {
			next, g.waiting = g.waiting[0], g.waiting[1:]
			g.playing[next.theme]++
			return next, true
		}
		if g.mustWait() || !g.advance() {
			return story{}, false
		}
	}
}

// mustWait reports whether the next theme depends on a story in progress. A fault must wait for all races,
// or it would be blamed for a failure that does not need it.
func (g *agenda) mustWait() bool {
	if len(g.themes) == 0 {
		return false
	}
	next := story{theme: g.themes[0].Name}
	needs := map[string]string{halfway: overtake, lateHalf: replicas.Cut, replicas.Cut: replicas.Kill}[next.theme]
	for theme, n := range g.playing {
		if n > 0 && (theme == needs || (story{theme: theme}).isRace() && !next.isRace()) {
			return true
		}
	}
	return false
}

// advance chooses the stories of the next theme, and reports whether there is one.
func (g *agenda) advance() bool {
	if len(g.themes) == 0 {
		return false
	}
	theme := g.themes[0].Name
	all := g.planned[theme]
	if g.themes = g.themes[1:]; theme == halfway || theme == lateHalf {
		explore.Spread(all, g.test.Subjects[0].Seed, func(x story) string { return fmt.Sprint(x.pair, x.step) })
	}
	if len(all) > 0 && all[0].outlasts() && g.plan.config.Kind.FindsWork() && g.plan.Lease == 0 {
		if all = nil; theme == replicas.Cut && g.found == nil {
			g.test.Result.Untested = append(g.test.Result.Untested, "the end of a lease, because none was seen: if there is one, state it with --ttl")
		}
	}
	if g.plan.order(all); len(all) > 0 && g.test.Budget == 0 && len(all) > g.plan.most(all[0]) && !g.isPointless(all[0]) {
		most := g.plan.most(all[0])
		g.test.Result.Untested = append(g.test.Result.Untested, fmt.Sprintf("%d more stories of the kind %q (--budget tries them)", len(all)-most, theme))
		all = all[:most]
	}
	g.waiting, g.counts[reports.Cell{Move: theme}] = all, reports.Share{Planned: len(all)}
	return true
}

// slowStart is the time from which a finding makes it too dear to start a copy again.
const slowStart = 5 * time.Second

// isPointless reports whether a finding leaves no reason to play a story. After a race, each fault would
// show the same flaw, and be blamed for it.
func (g *agenda) isPointless(x story) bool {
	return !g.test.Exhaustive && slices.ContainsFunc(g.found, func(f finding) bool {
		restarts := x.theme == replicas.Kill || x.theme == replicas.Terminate
		switch kind := g.plan.config.Kind; {
		case worklog.HitsServers(x.theme) && !f.calm: // the user has asked for this fault by name
			return x.theme == f.theme
		case kind.FindsWork():
			return f.calm || !x.isRace()
		case kind == servicelog.Job && f.isRace(): // a migration tool may fail in several ways, and a kill has no rival
			return x.theme != overtake && x.theme != replicas.Kill && (f.damagesWithoutFault() || x.step == f.step || x.isRace() && !f.harmless)
		case f.isRace():
			return !x.isRace() || x.theme != f.theme || x.pair == f.pair || x.pair == [2]int{f.pair[1], f.pair[0]}
		}
		return x.theme == f.theme || x.outlasts() && f.outlasts() || restarts && g.plan.Start > slowStart && g.test.Budget == 0 ||
			f.property == checker.Liveness && !x.outlasts() && (g.plan.config.IsService() || !restarts)
	})
}
