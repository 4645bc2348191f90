package servicelog

import (
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
)

// fits reports whether an answer matches that of a serial run. An unknown outcome matches any answer.
func (a Answer) fits(serial Answer) bool {
	return a.Outcome == Unknown || a.Outcome == serial.Outcome && a.Body == serial.Body
}

// leadsTo asks porcupine whether the requests are linearizable so that they end in a run for which final
// returns true. A state is the index of a serial run.
func (l *Log) leadsTo(final func(Serial) bool) bool {
	find := func(order []int) int {
		return slices.IndexFunc(l.Serial, func(s Serial) bool { return slices.Equal(s.Order, order) })
	}
	model := porcupine.NondeterministicModel{
		Init:  func() []any { return []any{find(nil)} },
		Equal: func(a, b any) bool { return a == b },
		Step: func(state, input, _ any) (next []any) {
			run := l.Serial[state.(int)]
			r, isRequest := input.(Request)
			if isRequest && r.Outcome != Done || !isRequest && final(run) {
				next = append(next, state)
			}
			if i := find(append(slices.Clone(run.Order), r.Index)); isRequest && i >= 0 && (l.Kind != Service || r.fits(l.Serial[i].Answers[len(run.Order)])) {
				next = append(next, i)
			}
			return next
		},
	}
	const end = history.Never - 2
	operations := []porcupine.Operation{{Call: end + 1, Return: end + 2}} // the data is read last
	for _, r := range l.Requests {
		if r.Outcome == Unknown {
			r.Ended = end
		}
		operations = append(operations, porcupine.Operation{Input: r, Call: r.Sent, Return: r.Ended})
	}
	return find(nil) >= 0 && porcupine.CheckOperations(model.ToModel(), operations)
}

// Explained reports whether a serial run has the answers and the data of the story.
func (l *Log) Explained() bool {
	return l.leadsTo(func(s Serial) bool { return Compare(s.Rows, l.Rows) == nil })
}

// Nearest returns the serial run that is most like the story, and whether it explains the answers. It
// prefers runs that do, then those with all the story's requests, then those with the fewest differences.
func (l *Log) Nearest() (nearest Serial, answersFit bool) {
	var best []int
	for _, s := range l.Serial {
		left := slices.Clone(s.Order)
		for _, r := range l.Requests {
			if i := slices.Index(left, r.Index); i >= 0 {
				left = slices.Delete(left, i, i+1)
			}
		}
		if len(left) > 0 {
			continue
		}
		absent, rows := len(l.Requests)-len(s.Order), 0
		for _, d := range Compare(s.Rows, l.Rows) {
			rows += len(d.Missing) + len(d.Extra)
		}
		distance := []int{1, absent, rows}
		fit := l.leadsTo(func(end Serial) bool { return slices.Equal(end.Order, s.Order) })
		if fit {
			distance = []int{0, rows, absent}
		}
		if fit && l.Kind == Job { // most runs may have had an effect or none, so only the data tells how many did
			distance = []int{0, max(len(s.Rows)-len(l.Rows), len(l.Rows)-len(s.Rows)), rows}
		}
		if best == nil || slices.Compare(distance, best) < 0 {
			nearest, answersFit, best = s, fit, distance
		}
	}
	return nearest, answersFit
}

// Harm tells how an unexplained story differs from the nearest serial run.
func (l *Log) Harm() string {
	const most = 2
	nearest, answersFit := l.Nearest()
	var clauses, got, want []string
	differences := Compare(nearest.Rows, l.Rows)
	for _, d := range differences[:min(len(differences), most)] {
		clauses = append(clauses, d.String())
	}
	if l.Kind != Service {
		return strings.Join(clauses, "; ")
	}
	for _, r := range l.Requests {
		got = append(got, r.String())
	}
	for _, a := range nearest.Answers {
		want = append(want, a.String())
	}
	answers := "the answers were " + strings.Join(got, ", ")
	if !answersFit {
		answers += ", where one request after another gets " + strings.Join(want, ", ")
	}
	return strings.Join(append(clauses, answers), "; ")
}

// Touches reports whether any serial run changes a table.
func (m Model) Touches(table string) bool {
	return slices.ContainsFunc(m.Serial, func(s Serial) bool {
		return slices.ContainsFunc(s.Rows, func(r Row) bool { return r.Table == table })
	})
}

// HasSurplus reports whether a table has more changed rows than in the nearest serial run.
func (l *Log) HasSurplus() bool {
	nearest, _ := l.Nearest()
	return slices.ContainsFunc(Compare(nearest.Rows, l.Rows), func(d Difference) bool { return len(d.Now) > len(d.Serial) })
}

// HalfDone reports whether the harm of a story is only that a fault has ended a request halfway. A job does not
// have that excuse if its invariant fails, or for a table that a second serial run leaves alone: it then claims
// to know what is done, and a later run has had its chance to finish the work.
func (l *Log) HalfDone() bool {
	if !l.Unfinished() || l.Kind != Job {
		return l.Unfinished()
	}
	rows := map[int][]Row{} // by the number of runs
	for _, s := range l.Serial {
		rows[len(s.Order)] = s.Rows
	}
	grows := Compare(rows[1], rows[2])
	return !l.Broken() && !slices.ContainsFunc(Compare(rows[1], l.Rows), func(d Difference) bool {
		return !slices.ContainsFunc(grows, func(g Difference) bool { return g.Table == d.Table })
	})
}
