package services

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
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
	urgent  []story            // they have shown new harm in the search for a window
	playing map[string]int     // by theme: the stories that have not ended
	extra   []story            // beyond the usual plan
	extends bool               // those stories follow the usual plan
	damage  []damage
}

// damage is a story that has shown the gravest kind of harm.
type damage struct {
	story
	calm bool // it had no fault, and no lease ended
}

func newAgenda(t *explore.Test, p plan, counts reports.Grid) agenda {
	return agenda{test: t, plan: p, counts: counts, planned: map[string][]story{}, themes: themesOf(p.config.Kind), playing: map[string]int{}, extends: t.Budget > 0}
}

func (g *agenda) add(stories []story) {
	for _, story := range stories {
		if story.extra {
			g.extra = append(g.extra, story)
		} else {
			g.planned[story.theme] = append(g.planned[story.theme], story)
		}
	}
}

// repeatTheme plans the stories of a theme again, and lets them follow the current theme.
func (g *agenda) repeatTheme(theme string) {
	g.planned[theme] = slices.DeleteFunc(g.plan.stories(), func(x story) bool { return x.theme != theme })
	g.themes = slices.Insert(slices.DeleteFunc(g.themes, func(t explore.Term) bool { return t.Name == theme }), 0, explore.Term{Name: theme})
}

// take returns the next story. ok is false if there is none, or if others must end first.
func (g *agenda) take() (next story, ok bool) {
	if len(g.urgent) > 0 {
		next, g.urgent = g.urgent[0], g.urgent[1:]
		g.playing[next.theme]++
		return next, true
	}
	for {
		if g.waiting = slices.DeleteFunc(g.waiting, g.isPointless); len(g.waiting) > 0 {
			next, g.waiting = g.waiting[0], g.waiting[1:]
			g.playing[next.theme]++
			return next, true
		}
		if g.mustWait() || !g.advance() && !g.extend() {
			return story{}, false
		}
	}
}

// asPlanned returns the planned story with the moves of another, or else that other one.
func (g *agenda) asPlanned(x story) story {
	if i := slices.IndexFunc(g.planned[x.theme], x.hasMovesOf); i >= 0 {
		return g.planned[x.theme][i]
	}
	return x
}

// urge lets a story come next, even if damage has made it pointless. It counts as one beyond the plan unless it was waiting.
func (g *agenda) urge(x story) {
	x.extra = !slices.ContainsFunc(g.waiting, x.hasMovesOf)
	g.waiting, g.extra, g.urgent = slices.DeleteFunc(g.waiting, x.hasMovesOf), slices.DeleteFunc(g.extra, x.hasMovesOf), append(g.urgent, x)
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
		if all = nil; theme == replicas.Cut && g.damage == nil {
			g.test.Result.Untested = append(g.test.Result.Untested, "the end of a lease, because none was seen: if there is one, state it with --ttl")
		}
	}
	g.plan.strategy().order(g.plan, all)
	g.waiting = slices.DeleteFunc(slices.Clone(all), g.isPointless)
	planned := len(all)
	if planned > 0 {
		planned = min(planned, g.plan.most(all[0]))
	}
	usual := min(planned, len(g.waiting))
	if usual < len(g.waiting) { // the first request must not use up the limit
		explore.Alternate(g.waiting, func(x story) string { return fmt.Sprint(x.pair[0]) })
	}
	for _, story := range g.waiting[usual:] {
		story.extra = true
		g.extra = append(g.extra, story)
	}
	g.waiting = g.waiting[:usual]
	g.countPlanned(theme, planned)
	return true
}

func (g *agenda) countPlanned(theme string, more int) {
	share := g.counts[reports.Cell{Move: theme}]
	share.Planned += more
	g.counts[reports.Cell{Move: theme}] = share
}

// leaveOut removes the stories of the current theme that need not be played. Stories beyond the usual plan take their places.
func (g *agenda) leaveOut(needless func(story) bool) {
	g.extra = slices.DeleteFunc(g.extra, needless)
	for _, x := range slices.Clone(g.waiting) {
		if !needless(x) {
			continue
		}
		g.waiting = slices.DeleteFunc(g.waiting, x.hasMovesOf)
		if i := slices.IndexFunc(g.extra, func(other story) bool { return other.theme == x.theme }); i >= 0 && !x.extra {
			g.extra[i].extra = false
			g.waiting, g.extra = append(g.waiting, g.extra[i]), slices.Delete(g.extra, i, i+1)
		} else if !x.extra {
			g.countPlanned(x.theme, -1)
		}
	}
}

// giveUp ends the agenda. Its stories stay in the count of the plan.
func (g *agenda) giveUp() { g.themes, g.waiting, g.urgent, g.extra = nil, nil, nil, nil }

// extend chooses the next story beyond the usual plan, and reports whether there is one.
func (g *agenda) extend() bool {
	if !g.extends || len(g.extra) == 0 {
		return false
	}
	g.waiting, g.extra = []story{g.extra[0]}, g.extra[1:]
	return true
}

// unplayed returns the stories beyond the usual plan that are left.
func (g *agenda) unplayed() []story { return slices.DeleteFunc(slices.Clone(g.extra), g.isPointless) }

// untested counts some stories beyond the usual plan, by theme.
func untested(t *explore.Test, kind servicelog.Kind, stories []story) (lines []string) {
	remedy := "--budget"
	if t.Budget > 0 {
		remedy = "a longer --budget"
	}
	for _, theme := range themesOf(kind) {
		if left := slices.DeleteFunc(slices.Clone(stories), func(x story) bool { return x.theme != theme.Name }); len(left) > 0 {
			lines = append(lines, fmt.Sprintf("%d more stories of the kind %q (%s tries them)", len(left), theme.Name, remedy))
		}
	}
	return lines
}

// isPointless reports whether damage by a story's requests leaves no reason to play it. After a race, each fault
// would show the same flaw, and be blamed for it. Lesser harm, and harm by other requests, leave out nothing.
func (g *agenda) isPointless(x story) bool {
	return !g.test.Exhaustive && slices.ContainsFunc(g.damage, func(d damage) bool {
		switch {
		case !x.hasRequestsOf(d.story): // beside an unrelated request, a fault tests only the request that it hits
			return d.calm && !x.isRace() && d.pair == [2]int{x.pair[0], x.pair[0]} && g.plan.areUnrelated(x.pair)
		case worklog.HitsServers(x.theme) && !d.calm: // the user has asked for this fault by name
			return x.theme == d.theme
		}
		return g.plan.strategy().repeats(*g, x, d)
	})
}

func (g agenda) repeatsInService(x story, d damage) bool {
	if d.isRace() && g.plan.isLarge() {
		return true
	} else if d.isRace() { // a race at another write may damage other data
		return x.theme != overtake || !changes(g.plan.Requests[x.pair[0]].Steps[x.step].Call)
	}
	restarts := x.theme == replicas.Kill || x.theme == replicas.Terminate
	return x.theme == d.theme || x.outlasts() && d.outlasts() || restarts && g.plan.Start > learn.SlowStart && g.test.Budget == 0
}

func (g agenda) repeatsInJob(x story, d damage) bool {
	if d.isRace() { // a migration tool may fail in several ways, and a kill has no rival
		return x.theme != overtake && x.theme != replicas.Kill
	}
	return g.repeatsInService(x, d)
}

func (agenda) repeatsInDaemon(x story, d damage) bool { return d.calm || !x.isRace() }
