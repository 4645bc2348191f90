package page

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Values of Period.End for the two kinds of bars of a program.
const (
	running = "runs"
	working = "works"
)

// showProgram fills the lanes with the copies of a whole program. It reuses the two bars of a client:
// the belief shows when a copy worked, and the grant shows when its process ran.
func (v *view) showProgram(l *worklog.Log) {
	v.showCopies()
	v.Story.Text = sentence(&checker.Property{Why: v.Story.Text})
	for _, x := range l.Executions {
		v.addBar(x.Copy, checker.Period{From: x.From, Until: min(x.To, l.End), Believed: x.From, End: running})
	}
	for _, s := range l.Stretches {
		v.addBar(s.Copy, checker.Period{From: s.From, Until: s.From, Believed: s.To, End: working})
	}
	v.sortBars()
	barOf := func(s worklog.Stretch) int32 {
		return int32(slices.IndexFunc(v.held.Periods, func(p checker.Period) bool { return p.End == working && p.From == s.From }))
	}
	for _, o := range l.Overlaps() {
		if o.Counts() && !o.Suspected() && !o.InTurns {
			v.held.Overlaps = append(v.held.Overlaps, checker.Overlap{A: barOf(o.Earlier), B: barOf(o.Later), From: o.From, To: o.To})
		}
	}
	v.Requests = make([]requestRow, min(len(l.Requests), mostRequests))
	for i := range v.Requests {
		q := l.Requests[i]
		v.Requests[i] = requestRow{q, milliseconds(q.Time)}
	}
}

// showCopies gives the timeline an empty lane for each copy.
func (v *view) showCopies() {
	h := *v.h
	h.Processes, h.Keys = []string{"A", "B"}, []string{""}
	v.h, v.held, v.Clients, v.Brief = &h, &checker.Timeline{}, len(h.Processes), true
}

func (v *view) addBar(name string, p checker.Period) {
	p.Process, p.Asked, p.Confirmed = int32(max(0, slices.Index(v.h.Processes, name))), p.From, p.From
	v.held.Periods = append(v.held.Periods, p)
}

func (v *view) sortBars() {
	slices.SortStableFunc(v.held.Periods, func(a, b checker.Period) int { return cmp.Compare(a.From, b.From) })
}

const mostRequests = 5 * mostRows

// requestRow is a row of the table of a program's requests.
type requestRow struct {
	worklog.Request
	At string
}

// programAnswers answers questions about a program.
func (v *view) programAnswers(questions ...worklog.Question) (all []answer) {
	for _, q := range questions {
		a := answer{Question: q.Text, Short: "Not measured"}
		switch p := v.Run.Properties[q.Property]; {
		case p != nil:
			a.Short, a.Lines = shortAnswer(p, q.Held, q.Violated), []string{sentence(p)}
			a.Bad, a.Good = p.Verdict == checker.Violated, p.Verdict == checker.Held
		case len(v.Run.Figures) == 0:
		case v.Run.Figures[0].Missing != "":
			a.Lines = []string{sentence(&checker.Property{Why: v.Run.Figures[0].Missing})}
		default:
			a.Short = fmt.Sprintf("%.1f s", v.Run.Figures[0].Value/1e3)
		}
		all = append(all, a)
	}
	return all
}
