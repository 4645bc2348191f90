package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

// Ending describes how a search has ended.
type Ending struct {
	RoundsLeft int          // the rounds of the usual plan that did not begin
	ExtraLeft  []plan.Story // the stories beyond the usual plan that were not played
	HasBudget  bool
	OutOfTime  bool
	Gate       []string // the properties of --gate

	// For an application.
	Recorded       Recorded
	WritesBaseline bool
}

// Conclude writes the coverage into total, and the answers, the notes and the untested parts into result.
func (t *Tally) Conclude(total *explore.Total, result *explore.Result, e Ending) {
	roundsLeft := e.RoundsLeft + t.Routes.interrupted
	result.Answers = t.answers()
	result.Absent = t.lastModel.Absent
	result.Notes = append(result.Notes, t.notes.lines()...)
	result.Untested = slices.Concat(
		t.untestedRequests(total),
		result.Untested,
		untestedRounds(roundsLeft),
		t.skipped,
		t.untestedExtra(e),
		t.untested,
		t.untestedServerFaults(),
	)
	t.addCoverage(total)
	if reason := t.whyInconclusive(total, e); reason != "" {
		total.Reasons = slices.Insert(total.Reasons, 0, reason)
	}
	if t.rules.recorded {
		t.concludeApplication(total, result, e)
	}
}

func (t *Tally) untestedRequests(total *explore.Total) []string {
	if t.rules.givenRequests && len(t.lastModel.Requests) == 1 && total.Failed == 0 {
		return []string{"different requests for the same data, such as those of two users (add a second --request)"}
	}
	return nil
}

func untestedRounds(n int) []string {
	if n == 0 {
		return nil
	}
	return []string{reports.Counted(n, "more race") + " between requests, because the test ended early"}
}

func (t *Tally) untestedExtra(e Ending) (lines []string) {
	remedy := "--budget"
	if e.HasBudget {
		remedy = "a longer --budget"
	}
	left := map[string]int{}
	for _, s := range e.ExtraLeft {
		if !s.Implied {
			left[s.Theme]++
		}
	}
	for _, theme := range plan.Themes(t.config) {
		if n := left[theme.Name]; n > 0 {
			lines = append(lines, fmt.Sprintf("%d more stories of the kind %q (%s tries them)", n, theme.Name, remedy))
		}
	}
	return lines
}

func (t *Tally) untestedServerFaults() []string {
	switch {
	case !t.rules.recorded:
		return t.config.UntestedServerFaults()
	case t.config.ServerFaults() != nil:
		return []string{"a restart and a failover of the servers: test a single request for those, with --request"}
	}
	return nil
}

func (t *Tally) addCoverage(total *explore.Total) {
	total.Legend = explore.Legend{
		Title: "Stories",
		Row:   "story",
		Plain: "run",
		Cell:  "how many of the planned stories came to a verdict",
		Rows:  plan.Themes(t.config),
	}
	total.ByStory = true
	total.Beyond = t.extra
	total.Requests = slices.Sorted(slices.Values(t.requests))
	total.Grid = reports.Grid{}
	total.Missing = map[string]int{}
	for theme, planned := range t.planned {
		if planned == 0 {
			continue
		}
		covered := t.covered[theme]
		total.Grid[reports.Cell{Move: theme}] = reports.Share{Planned: planned, Covered: covered}
		total.Planned += planned
		total.Covered += covered
		if covered < planned {
			total.Missing[theme] = planned - covered
		}
	}
}

// whyInconclusive says why the stories prove too little for a pass, or returns "".
func (t *Tally) whyInconclusive(total *explore.Total, e Ending) string {
	gateIsTested := len(e.Gate) == 0 || slices.Contains(e.Gate, checker.State) || slices.Contains(e.Gate, checker.Liveness)
	noTakeover := t.takeovers.Unmoved(t.config.TTL)
	unproved := strings.Join(t.unprovedThemes(), "; ")
	switch {
	case t.doubt != "":
		return t.doubt
	case total.Failed > 0: // the search skips stories after a finding, so gaps are expected
		return ""
	case t.unread != nil:
		return fmt.Sprintf("the %s uses %s, which lockcheck cannot read, so damage there would not show. "+
			"Check that data with --invariant, and restore it with --reset. If it has only locks or caches, add --ignore %s",
			t.config.Kind, strings.Join(t.unread, " and "), shell.Quote(strings.Join(t.unread, ",")))
	case t.planned[plan.Overtake] == 0:
		return "the requests send nothing through the proxies, so only chance could make them overlap: " +
			"give the program {url}, {data.url} or {api}"
	case !gateIsTested:
		return "no story tested a property of --gate: a " + t.config.Kind.String() + " has state and liveness"
	case noTakeover != "" && t.causes[checker.Liveness] == nil:
		return noTakeover
	case unproved != "" && e.OutOfTime:
		return "the budget ended before a story of these kinds had a verdict: " + unproved
	case unproved != "":
		return "no story of these kinds proved anything: " + unproved
	}
	return ""
}

// unprovedThemes returns the planned themes that a pass needs, and in which no story came to a verdict.
func (t *Tally) unprovedThemes() (names []string) {
	if t.rules.recorded { // a story without a verdict leaves only its own route untested
		return nil
	}
	for _, theme := range plan.Themes(t.config) {
		// Do not require halfway stories of a worker or a scheduler, which may never repeat the call that they wait for.
		isOptional := t.rules.findsWork && (theme.Name == plan.Halfway || theme.Name == plan.LateHalfway)
		if !isOptional && t.planned[theme.Name] > 0 && t.covered[theme.Name] == 0 {
			names = append(names, theme.Name)
		}
	}
	return names
}

func (t *Tally) answers() (all []explore.Answer) {
	questions := t.config.Kind.Questions()
	if t.rules.takesOver && t.config.Invariant != "" {
		q := worklog.InvariantQuestion
		q.Property = invariant
		questions = slices.Insert(questions, 1, q)
	}
	isDoubtful := t.doubt != "" || t.unread != nil
	for _, q := range questions {
		answer := "not tested"
		switch {
		case t.causes[q.Property] != nil:
			answer = q.Violated + ": " + strings.Join(t.causes[q.Property], ", ")
		case isDoubtful && q.Property != checker.Liveness:
			answer = "not known"
		case t.held[q.Property] > 0:
			answer = q.Held + ", in " + reports.Stories(t.held[q.Property])
		}
		all = append(all, explore.Answer{Question: q.Text, Answer: answer})
	}
	if t.rules.takesOver {
		all = append(all, t.takeoverAnswer())
	}
	return all
}

func (t *Tally) takeoverAnswer() explore.Answer {
	answer := t.takeovers.String()
	if t.rules.skipsLeases && len(t.takeovers) == 0 && t.lastModel.Requests[0].Lease() > 0 {
		answer += ": no story waited for the lease after a kill"
	}
	return explore.Answer{Question: worklog.TakeoverQuestion.Text, Answer: answer}
}
