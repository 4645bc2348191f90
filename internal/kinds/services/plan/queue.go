package plan

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Options has the settings of a test that decide which stories are played.
type Options struct {
	Seed       int64
	HasBudget  bool // the stories beyond the usual plan are played too
	Exhaustive bool // no story is skipped after damage
}

// Queue hands out the stories of one round, theme after theme.
type Queue struct {
	Plan     *Plan
	Planned  map[string]int // the number of stories in the usual plan, for each theme that has begun
	Untested []string       // lines for the report, about themes that could not be played

	options      Options
	byTheme      map[string][]Story
	themes       []string // the themes that have not begun
	waiting      []Story  // the rest of the current theme
	urgent       []Story  // these stories come before all others
	extra        []Story  // the stories beyond the usual plan
	implied      []Story  // the rest of the full plan; kept only with a budget
	playsExtra   bool
	coversGaps   bool           // the gaps between lasting effects still need their first faults
	playing      map[string]int // the number of stories in progress, by theme
	damage       []damage
	skipsHalfway bool // see NoteFinding
	// overtakings has what the overtakings have shown, until the halfway stories are planned from them.
	overtakings []overtaking
}

// NewQueue returns the queue with the stories of a round.
func NewQueue(p *Plan, r Round, o Options) *Queue {
	q := &Queue{
		Plan:       p,
		Planned:    map[string]int{},
		options:    o,
		byTheme:    map[string][]Story{},
		playsExtra: r.Extra != nil || (r.Phase == AllThemes && o.HasBudget),
		coversGaps: p.rules.recorded,
		playing:    map[string]int{},
	}
	for _, theme := range Themes(p.config) {
		if r.Phase.has(theme.Name) {
			q.themes = append(q.themes, theme.Name)
		}
	}
	q.Add(r.stories(p))
	// Play the control story first, because a refused request may keep its lock even if nothing overlaps.
	if r.IsMain() && !p.IsLarge() && len(p.Steps().With(servicelog.Locks)) > 0 {
		q.urgent = []Story{p.rules.control}
	}
	return q
}

// Add adds stories to their themes.
func (q *Queue) Add(stories []Story) {
	for _, s := range stories {
		switch {
		case s.Implied && !q.options.HasBudget:
		case s.Implied:
			q.implied = append(q.implied, s)
		case s.Extra:
			q.extra = append(q.extra, s)
		default:
			q.byTheme[s.Theme] = append(q.byTheme[s.Theme], s)
		}
	}
}

// Take returns the next story. ok is false if no story is left, or if a story in progress must end first.
// The caller must call Done when the story has ended.
func (q *Queue) Take() (next Story, ok bool) {
	switch {
	case len(q.urgent) > 0:
		next = q.urgent[0]
		q.urgent = q.urgent[1:]
	case q.refill():
		next = q.waiting[0]
		q.waiting = q.waiting[1:]
	default:
		return Story{}, false
	}
	q.playing[next.Theme]++
	return next, true
}

// Done notes that a story has ended.
func (q *Queue) Done(s Story) { q.playing[s.Theme]-- }

// refill begins further themes until q.waiting has a story. It returns false if no story can be played now.
func (q *Queue) refill() bool {
	for {
		q.waiting = slices.DeleteFunc(q.waiting, q.isRedundant)
		switch {
		case len(q.waiting) > 0:
			return true
		case len(q.themes) > 0:
			if q.mustWait(q.themes[0]) {
				return false
			}
			q.beginTheme()
		case q.playsExtra && len(q.extra) > 0:
			q.waiting = []Story{q.extra[0]}
			q.extra = q.extra[1:]
		case q.playsExtra && len(q.implied) > 0:
			q.waiting = []Story{q.implied[0]}
			q.implied = q.implied[1:]
		default:
			return false
		}
	}
}

// prerequisites maps a theme to the theme whose results it is planned from.
var prerequisites = map[string]string{Halfway: Overtake, LateHalfway: move.Cut, move.Cut: move.Kill}

// mustWait reports whether the theme next depends on a story in progress. Faults wait for all races, so that no fault
// is blamed for harm that a race causes by itself.
func (q *Queue) mustWait(next string) bool {
	for theme, n := range q.playing {
		comesFirst := theme == prerequisites[next] || (isRace(theme) && !isRace(next))
		if n > 0 && comesFirst {
			return true
		}
	}
	return false
}

// beginTheme moves the stories of the next theme to q.waiting. Stories above the theme's limit become extra stories.
func (q *Queue) beginTheme() {
	theme := q.themes[0]
	if q.coversGaps && slices.Contains(gapFaults, theme) {
		q.beginGaps()
		return
	}
	q.themes = q.themes[1:]
	q.waiting = nil
	if theme == Halfway {
		q.planHalfway()
	}
	all := q.byTheme[theme]
	if len(all) == 0 {
		return
	}
	p := q.Plan
	if all[0].OutlastsLease() && p.rules.findsWork && p.Lease == 0 {
		if theme == move.Cut && !q.HasDamage() {
			q.Untested = append(q.Untested, "the end of a lease, because none was seen: if there is one, state it with --ttl")
		}
		return
	}
	limit := len(all)
	if !p.followsResults(all[0]) { // such stories keep the order of their holds, because each shows the next hold that matters
		if theme == Halfway || theme == LateHalfway {
			explore.Spread(all, q.options.Seed, func(s Story) string { return fmt.Sprint(s.Pair, s.Step) })
		}
		p.rules.order(p, all)
		if p.rules.reduces && slices.Contains(gapFaults, theme) {
			p.alternateGaps(all)
		}
		limit = min(limit, p.limit(all[0]))
	} else if theme == Halfway && p.IsLarge() {
		limit = min(limit, mostHalfwayIfLarge)
		explore.Alternate(all, func(s Story) string { return fmt.Sprint(s.Pair, s.Step) })
	}
	q.Planned[theme] += limit
	q.waiting = slices.DeleteFunc(slices.Clone(all), q.isRedundant)
	if len(q.waiting) <= limit {
		return
	}
	// The requests take turns, so that the first request does not use up the limit.
	explore.Alternate(q.waiting, func(s Story) string { return fmt.Sprint(s.Pair[0]) })
	for _, s := range q.waiting[limit:] {
		s.Extra = true
		q.extra = append(q.extra, s)
	}
	q.waiting = q.waiting[:limit]
}

// planHalfway adds the halfway stories that follow from all overtakings so far.
func (q *Queue) planHalfway() {
	q.Add(q.Plan.halfwayAfter(q.overtakings))
	q.overtakings = nil
}

// beginGaps takes one fault for each gap out of the themes, and moves it to q.waiting. No limit applies to these stories.
func (q *Queue) beginGaps() {
	q.coversGaps = false
	q.waiting = q.Plan.oneForEachGap(q.byTheme)
	for _, s := range q.waiting {
		q.byTheme[s.Theme] = slices.DeleteFunc(q.byTheme[s.Theme], s.hasMovesOf)
		q.Planned[s.Theme]++
	}
}

// AsPlanned returns the planned story that has the moves of s. If there is none, it returns s.
func (q *Queue) AsPlanned(s Story) Story {
	if i := slices.IndexFunc(q.byTheme[s.Theme], s.hasMovesOf); i >= 0 {
		return q.byTheme[s.Theme][i]
	}
	return s
}

// Prioritize puts a story ahead of all themes, even after damage. The story counts as extra unless it was in q.waiting.
func (q *Queue) Prioritize(s Story) {
	s.Extra = !slices.ContainsFunc(q.waiting, s.hasMovesOf)
	q.waiting = slices.DeleteFunc(q.waiting, s.hasMovesOf)
	q.extra = slices.DeleteFunc(q.extra, s.hasMovesOf)
	q.implied = slices.DeleteFunc(q.implied, s.hasMovesOf)
	q.urgent = append(q.urgent, s)
}

// Prune takes the stories that would end like played out of the usual plan.
func (q *Queue) Prune(played Story, log *servicelog.Log) {
	if played.Implied || !q.Plan.isReduced() || !q.Plan.hasHoldOf(played) {
		return
	}
	isImplied := q.Plan.likeHalfway(played, log)
	if o, ok := q.Plan.overtakingOf(played, log); ok {
		q.overtakings = append(q.overtakings, o)
		isImplied = o.Has
	}
	q.extra = slices.DeleteFunc(q.extra, isImplied)
	q.waiting = slices.DeleteFunc(q.waiting, func(s Story) bool {
		if s.Extra || !isImplied(s) {
			return false
		}
		q.Planned[s.Theme]--
		q.Add([]Story{s.asImplied()})
		return true
	})
}

// Update adopts k if the executor has found a further timer. The stories for the timer's work follow the current theme.
func (q *Queue) Update(k learn.Knowledge) {
	p := q.Plan
	newWork := len(k.Steps().Work()) - len(p.Steps().Work())
	newUntested := len(k.Untested) - len(p.Untested)
	if !p.rules.findsTimers || newWork+newUntested <= 0 {
		return
	}
	p.Knowledge = k
	q.dropVanishedHolds()
	if newWork > 0 {
		q.byTheme[QueuedWork] = slices.DeleteFunc(p.Stories(), func(s Story) bool { return s.Theme != QueuedWork })
		q.themes = slices.DeleteFunc(q.themes, func(theme string) bool { return theme == QueuedWork })
		q.themes = slices.Insert(q.themes, 0, QueuedWork)
	}
}

// dropVanishedHolds forgets the overtakings whose calls the model no longer has.
func (q *Queue) dropVanishedHolds() {
	p := q.Plan
	hasVanished := func(s Story) bool { return s.Theme == Overtake && !p.hasHoldOf(s) }
	before := len(q.waiting)
	q.waiting = slices.DeleteFunc(q.waiting, hasVanished)
	q.Planned[Overtake] -= before - len(q.waiting)
	q.byTheme[Overtake] = slices.DeleteFunc(q.byTheme[Overtake], hasVanished)
	q.implied = slices.DeleteFunc(q.implied, hasVanished)
	q.overtakings = slices.DeleteFunc(q.overtakings, func(o overtaking) bool { return o.Last > len(p.Requests[o.Pair[0]].Steps) })
}

// Left returns the stories that have not been handed out, including those beyond the usual plan, but no implied ones.
func (q *Queue) Left() []Story {
	q.planHalfway()
	left := slices.Concat(q.urgent, q.waiting, q.extra)
	for _, theme := range q.themes {
		left = append(left, q.byTheme[theme]...)
	}
	return left
}

// GiveUp drops all stories. Planned still counts those of the themes that have begun.
func (q *Queue) GiveUp() {
	q.themes = nil
	q.waiting = nil
	q.urgent = nil
	q.extra = nil
	q.implied = nil
}

// Close returns the extra stories that were not played. Afterwards, q.Planned also counts the themes that never began.
func (q *Queue) Close() []Story {
	for len(q.themes) > 0 {
		q.beginTheme()
	}
	return slices.DeleteFunc(slices.Concat(q.extra, q.implied), q.isRedundant)
}
