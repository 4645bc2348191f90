package search

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// programTally adds up the stories of a program.
type programTally struct {
	tally
	doubt      string               // why a pass would be wrong, or ""
	tried      map[string]bool      // words of the faults in conclusive stories
	held       map[string]int       // by property: in how many stories
	unknown    bool                 // an overlap was neither proved nor ruled out
	unfinished int                  // stories in which the invariant failed, but no later run succeeded
	causes     map[string][]string  // by property: of its violations
	takeovers  map[string][]float64 // by the word of the fault: in seconds; empty if no copy took over
}

func wordOf(s copies.Story) string { return cmp.Or(worklog.FaultWord(s.Kind), "no fault") }

// plan counts stories as missing until they are played.
func (t *programTally) plan(stories []copies.Story) {
	t.Planned += len(stories)
	for _, s := range stories {
		t.Missing[wordOf(s)]++
		t.Grid.Add(reports.Cell{Move: wordOf(s)}, false)
	}
}

// count counts a conclusive story.
func (t *programTally) count(o outcome) {
	r := o.run
	t.cover(o)
	if r.Status == reports.Pass {
		t.add(r)
	} else {
		t.fail(r)
	}
	for name, p := range r.Properties {
		switch {
		case p.Verdict == checker.Held:
			t.held[name]++
		case p.Verdict != checker.Violated:
		case p.FollowsFrom != "":
			t.unfinished++
		default:
			t.causes[name] = withName(t.causes[name], p.Cause)
		}
	}
	if slices.ContainsFunc(r.Figures, func(f reports.Figure) bool { return f.Name == verdict.Takeover }) {
		word := wordOf(o.Story)
		times := t.takeovers[word]
		took, err := o.log.Takeover()
		if err == nil {
			times = append(times, took.Seconds())
		}
		if !errors.Is(err, worklog.ErrUnseen) {
			t.takeovers[word] = times
		}
	}
}

// countUnproved counts a story that proved nothing.
func (t *programTally) countUnproved(o outcome) {
	t.Stories, t.Unproved = t.Stories+1, t.Unproved+1
	t.unknown = t.unknown || o.run.Verdict(checker.Mutex) == checker.Unknown
}

// countUnconfirmed counts a story whose violation did not return.
func (t *programTally) countUnconfirmed(o outcome) {
	t.cover(o)
	t.addUnconfirmed(o.run)
}

func (t *programTally) cover(o outcome) {
	if t.tried == nil {
		t.tried, t.held, t.causes, t.Missing = map[string]bool{}, map[string]int{}, map[string][]string{}, map[string]int{}
		t.takeovers, t.Grid = map[string][]float64{}, reports.Grid{}
	}
	word := wordOf(o.Story)
	cell := reports.Cell{Move: word}
	share := t.Grid[cell]
	t.Grid[cell] = reports.Share{Covered: share.Covered + 1, Planned: max(share.Planned, share.Covered+1)} // a control is not planned ahead
	t.Stories, t.Covered, t.tried[word] = t.Stories+1, t.Covered+1, true
	if t.Missing[word]--; t.Missing[word] <= 0 {
		delete(t.Missing, word)
	}
}

// summary returns the run that stands for all stories that passed. It is inconclusive if they prove
// too little.
func (t *programTally) summary(c *program.Config, took time.Duration) *reports.Run {
	r := t.sum
	r.Coverage, r.Duration, r.Summary = &t.Coverage, took, "Generated stories"
	if t.doubt != "" {
		r.Reasons = append(r.Reasons, t.doubt)
	}
	untested := func(property string) bool { return t.held[property] == 0 && t.causes[property] == nil }
	if len(r.Gate) > 0 && !slices.ContainsFunc(r.Gate, func(property string) bool { return !untested(property) }) {
		r.Reasons = append(r.Reasons, "no story tested a property of --gate: a program has mutex with evidence of work, state with --invariant, and liveness")
	}
	if untested(checker.Mutex) && untested(checker.State) {
		r.Reasons = append(r.Reasons, "nothing shows what the copies did to the data: add --invariant, or one of {payload}, --probe and --work")
	}
	// A dead holder's lock is free at once, or at the end of its lease.
	if after := t.takeovers[worklog.FaultWord(worklog.Kill)]; len(after) > 0 && slices.Min(after) > (copies.Patience(c)+c.Learnt.Takes).Seconds() && !t.anyTakeover(worklog.Cut, worklog.Freeze) {
		r.Reasons = append(r.Reasons, fmt.Sprintf("the takeover after a kill took %.1f s, and the other stories did not wait that long: state the lease of the lock with --ttl", slices.Min(after)))
	}
	never := slices.DeleteFunc(slices.Sorted(maps.Keys(t.Missing)), func(word string) bool { return t.tried[word] })
	switch {
	case t.Failed > 0 || t.Covered == 1: // the search may have stopped at a finding
	case len(never) > 0:
		r.Reasons = append(r.Reasons, "no story with these faults proved anything: "+strings.Join(never, ", "))
	case len(t.tried) == 1: // only "no fault"
		r.Reasons = append(r.Reasons, "no fault can hit this program, among those chosen: overtake needs --once and a server, cut and reset need a server, and the others need a server or evidence of work")
	}
	if len(r.Reasons) > 0 {
		r.Status = reports.Inconclusive
	}
	return r
}

func (t *programTally) anyTakeover(kinds ...string) bool {
	return slices.ContainsFunc(kinds, func(kind string) bool { return len(t.takeovers[worklog.FaultWord(kind)]) > 0 })
}

// Answer is the answer to a question about a program, over all its stories.
type Answer struct{ Question, Answer string }

// answers answers the four questions about a program.
func (t *programTally) answers(c *program.Config) []Answer {
	answer := func(q worklog.Question, hint string) Answer {
		a := Answer{Question: q.Text}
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
	return []Answer{
		answer(worklog.OverlapQuestion, ": that needs {payload}, --probe or --work"),
		answer(worklog.InvariantQuestion, ": that needs --invariant"),
		answer(worklog.RecoveryQuestion, ""),
		{worklog.TakeoverQuestion.Text, t.describeTakeovers(c)},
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

func (t *programTally) describeTakeovers(c *program.Config) string {
	var measured, never []string
	for _, word := range worklog.FaultWords() {
		switch times, tried := t.takeovers[word]; {
		case len(times) > 0:
			measured = append(measured, fmt.Sprintf("%s %.1f s", word, slices.Max(times)))
		case tried:
			never = append(never, word)
		}
	}
	parts := []string{strings.Join(measured, ", ")}
	if c.Evidence() == "" && measured != nil {
		parts[0] += " (until another run had ended)"
	}
	if never != nil {
		parts = append(parts, "none under "+strings.Join(never, ", "))
	}
	return cmp.Or(strings.TrimPrefix(strings.Join(parts, "; "), "; "), "not measured")
}
