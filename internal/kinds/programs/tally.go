package programs

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// tally adds up what the stories of a program have covered and shown.
type tally struct {
	missing    map[string]int // by the word of the fault: planned stories without a verdict
	grid       reports.Grid
	held       map[string]int      // by property: in how many stories
	unknown    bool                // an overlap was neither proved nor ruled out
	unfinished int                 // stories in which the invariant failed, but no later run succeeded
	causes     map[string][]string // by property: of its violations
	takeovers  worklog.Takeovers
}

func wordOf(s copies.Story) string { return cmp.Or(worklog.FaultWord(s.Kind), "no fault") }

func newTally() tally {
	return tally{missing: map[string]int{}, grid: reports.Grid{}, held: map[string]int{}, causes: map[string][]string{}, takeovers: worklog.Takeovers{}}
}

// expect counts stories as missing until they are played.
func (t *tally) expect(stories ...copies.Story) {
	for _, s := range stories {
		t.missing[wordOf(s)]++
		t.grid.Add(reports.Cell{Move: wordOf(s)}, false)
	}
}

// count counts the last trial of a story.
func (t *tally) count(trial *explore.Trial, story copies.Story, log *worklog.Log) {
	r, word := trial.Run, wordOf(story)
	if trial.Fate == explore.Unproved {
		t.unknown = t.unknown || r.Verdict(checker.Mutex) == checker.Unknown
		return
	}
	if t.missing[word]--; t.missing[word] == 0 {
		delete(t.missing, word)
	}
	share := t.grid[reports.Cell{Move: word}]
	t.grid[reports.Cell{Move: word}] = reports.Share{Covered: share.Covered + 1, Planned: share.Planned}
	if trial.Fate == explore.Unconfirmed {
		return
	}
	for name, p := range r.Properties {
		switch {
		case p.Verdict == checker.Held:
			t.held[name]++
		case p.Verdict != checker.Violated:
		case p.FollowsFrom != "":
			t.unfinished++
		default:
			t.causes[name] = slices.Compact(slices.Sorted(slices.Values(append(t.causes[name], p.Cause))))
		}
	}
	if slices.ContainsFunc(r.Figures, func(f reports.Figure) bool { return f.Name == verdict.Takeover }) {
		if took, err := log.Takeover(); !errors.Is(err, worklog.ErrUnseen) {
			t.takeovers.Add(word, took, err == nil)
		}
	}
}

// conclude adds the coverage to the total, and why the stories prove too little.
func (t *tally) conclude(r *explore.Total, spec run.Spec) {
	r.Grid, r.Missing = t.grid, t.missing
	r.ByStory = true
	r.Legend = explore.Legend{Title: "Faults", Row: "fault", Plain: "stories", Cell: "how many of the planned stories came to a verdict"}
	var tried, never []string
	for cell, share := range t.grid {
		if r.Planned, r.Covered = r.Planned+share.Planned, r.Covered+share.Covered; share.Covered > 0 {
			tried = append(tried, cell.Move)
		} else {
			never = append(never, cell.Move)
		}
	}
	slices.Sort(never)
	c := spec.Program
	untested := func(property string) bool { return t.held[property] == 0 && t.causes[property] == nil }
	if len(spec.Gate) > 0 && !slices.ContainsFunc(spec.Gate, func(property string) bool { return !untested(property) }) {
		r.Reasons = append(r.Reasons, "no story tested a property of --gate: a program has mutex with evidence of work, state with --invariant, and liveness")
	}
	if untested(checker.Mutex) && untested(checker.State) {
		r.Reasons = append(r.Reasons, "nothing shows what the replicas did to the data: add --invariant, or one of {payload}, --probe and --work")
	}
	moved := t.takeovers.Longest(worklog.FaultWord(worklog.Cut))+t.takeovers.Longest(worklog.FaultWord(worklog.Freeze)) > 0
	// A dead holder's lock is free at once, or at the end of its lease.
	if after := t.takeovers[worklog.FaultWord(worklog.Kill)]; len(after) > 0 && slices.Min(after) > copies.Patience(c)+c.Learnt.Takes && !moved {
		r.Reasons = append(r.Reasons, fmt.Sprintf("the takeover after a kill took %.1f s, and the other stories did not wait that long: state the lease of the lock with --ttl", slices.Min(after).Seconds()))
	} else if why := t.takeovers.Unmoved(c.TTL); why != "" && c.Lasts() && r.Failed == 0 {
		r.Reasons = append(r.Reasons, why)
	}
	switch {
	case r.Failed > 0 || r.Covered == 1: // the search may have stopped at a finding
	case len(never) > 0:
		r.Reasons = append(r.Reasons, "no story with these faults proved anything: "+strings.Join(never, ", "))
	case len(tried) == 1: // only "no fault"
		r.Reasons = append(r.Reasons, "no fault can hit this program, among those chosen: overtake needs --once and a server, cut and reset need a server, and the others need a server or evidence of work")
	}
}

// answers answers the four questions about a program.
func (t *tally) answers() []explore.Answer {
	answer := func(q worklog.Question, hint string) explore.Answer {
		a := explore.Answer{Question: q.Text}
		switch causes := t.causes[q.Property]; {
		case len(causes) > 0:
			a.Answer = q.Violated + ": " + listCauses(causes)
		case q.Property == checker.Mutex && t.unknown:
			a.Answer = "not known"
		case t.held[q.Property] > 0:
			a.Answer = q.Held + ", in " + reports.Stories(t.held[q.Property])
			if q.Property == checker.State && t.unfinished > 0 {
				a.Answer += fmt.Sprintf("; not in %d in which no later run finished the job", t.unfinished)
			}
		default:
			a.Answer = "not tested" + hint
		}
		return a
	}
	return []explore.Answer{
		answer(worklog.OverlapQuestion, ": that needs {payload}, --probe or --work"),
		answer(worklog.InvariantQuestion, ": that needs --invariant"),
		answer(worklog.RecoveryQuestion, ""),
		{Question: worklog.TakeoverQuestion.Text, Answer: t.takeovers.String()},
	}
}

// listCauses joins sorted causes, and says "under" only once: "outlived lease, under cut, freeze".
func listCauses(causes []string) string {
	before, faults, found := strings.Cut(strings.Join(causes, ", "), "under ")
	if !found {
		return before
	}
	return before + "under " + strings.ReplaceAll(faults, "under ", "")
}
