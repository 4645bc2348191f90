package servicelog

import (
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
)

// operation is a request with the rule for its place in a serial run.
type operation struct {
	Request
	optional bool                     // the run need not have the request
	fits     func(serial Answer) bool // whether the request may have this answer there
}

func anyAnswer(Answer) bool { return true }

// operationOf returns the usual rule. A request that has not succeeded is optional, and an unknown outcome fits any answer.
func (l *Log) operationOf(r Request) *operation {
	return &operation{r, r.Outcome != Done, func(serial Answer) bool {
		return l.Kind != Service || r.Outcome == Unknown || r.Outcome == serial.Outcome && r.Body == serial.Body
	}}
}

func asUsual(*operation) {}

// leadsTo asks porcupine whether the requests are linearizable so that they end in a run for which final
// returns true. adjust may change the rule of each request. A state is the index of a serial run.
func (l *Log) leadsTo(final func(Serial) bool, adjust func(*operation)) bool {
	start := slices.IndexFunc(l.Serial, func(s Serial) bool { return len(s.Order) == 0 })
	model := porcupine.NondeterministicModel{
		Init:  func() []any { return []any{start} },
		Equal: func(a, b any) bool { return a == b },
		Step: func(state, input, _ any) (next []any) {
			run := l.Serial[state.(int)]
			r, isRequest := input.(operation)
			if r.optional || !isRequest && final(run) {
				next = append(next, state)
			}
			for i, longer := range l.Serial {
				if isRequest && longer.continues(run, r.Index) && r.fits(longer.Answers[len(run.Order)]) {
					next = append(next, i)
				}
			}
			return next
		},
	}
	const end = history.Never - 2
	operations := []porcupine.Operation{{Call: end + 1, Return: end + 2}} // the data is read last
	for _, r := range l.Requests {
		op := l.operationOf(r)
		if adjust(op); r.Outcome == Unknown {
			r.Ended = end
		}
		operations = append(operations, porcupine.Operation{Input: *op, Call: r.Sent, Return: r.Ended})
	}
	return start >= 0 && porcupine.CheckOperations(model.ToModel(), operations)
}

// continues reports whether a run is another one with a further request. Runs with the same order differ in when their
// queued work began, and so perhaps in their earlier answers.
func (s Serial) continues(shorter Serial, request int) bool {
	n := len(shorter.Order)
	return len(s.Order) == n+1 && s.Order[n] == request && slices.Equal(s.Order[:n], shorter.Order) &&
		(s.Deferred+shorter.Deferred == 0 || slices.EqualFunc(s.Answers[:n], shorter.Answers, func(a, b Answer) bool { return a.Outcome == b.Outcome }))
}

func (s Serial) is(other Serial) bool {
	return s.Deferred == other.Deferred && slices.Equal(s.Order, other.Order)
}

func (l *Log) hasRowsOf(s Serial) bool {
	mayMatch := len(s.Rows) == len(l.Rows) || slices.ContainsFunc(s.Rows, Row.isLenient) || slices.ContainsFunc(l.Rows, Row.isLenient)
	return mayMatch && Compare(s.Rows, l.Rows) == nil
}

// Explained reports whether a serial run has the answers and the data of the story.
func (l *Log) Explained() bool { return l.turnsClientAway() || l.leadsTo(l.hasRowsOf, asUsual) }

// turnsClientAway reports whether a client did not get through its sequence. Such a story counts as explained: a client
// that is refused at its last step leaves a draft behind, which no serial run has.
func (l *Log) turnsClientAway() bool {
	return l.Sequences && slices.ContainsFunc(l.Requests, func(r Request) bool { return r.Outcome != Done })
}

// Explanation returns such a run, if there is one. It prefers one that needs no excuse, and then the longest.
func (l *Log) Explanation() (best Serial, found bool) {
	exact := false
	for _, s := range l.Serial {
		if !l.leadsTo(s.is, asUsual) || !l.hasRowsOf(s) {
			continue
		}
		if isExact := CompareExactly(s.Rows, l.Rows) == nil; isExact && !exact || isExact == exact && len(s.Order) >= len(best.Order) {
			best, exact, found = s, isExact, true
		}
	}
	return best, found
}

// TookPlace is like Explained, but the story's nth request must be part of the serial run. So a retry may be
// refused, or may fail, only if that happens to one request after another too.
func (l *Log) TookPlace(n int) bool {
	return l.leadsTo(l.hasRowsOf, func(op *operation) {
		if op.Request != l.Requests[n] {
			return
		}
		if op.optional = false; n > 0 && op.Outcome == Unknown { // only the first request has met the fault
			op.fits = func(serial Answer) bool { return serial.Outcome == Unknown }
		}
	})
}

// IsUsual reports whether a request gets its status in any serial run.
func (m Model) IsUsual(r Request) bool {
	return slices.ContainsFunc(m.Serial, func(s Serial) bool {
		last := len(s.Order) - 1
		return last >= 0 && s.Order[last] == r.Index && s.Answers[last].Status == r.Status
	})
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
		if len(left) > 0 || l.Unfinished() && !slices.Contains(s.Order, l.Requests[0].Index) { // its retry should have finished it
			continue
		}
		absent, rows := len(l.Requests)-len(s.Order), 0
		for _, d := range Compare(s.Rows, l.Rows) {
			rows += len(d.Missing) + len(d.Extra)
		}
		distance := []int{1, absent, rows}
		fit := l.leadsTo(s.is, asUsual)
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

// Touches reports whether any serial run changes a table.
func (m Model) Touches(table string) bool { return m.mostRows(table) > 0 }

// HasSurplus reports whether a table has more changed rows than in the nearest serial run.
func (l *Log) HasSurplus() bool {
	nearest, _ := l.Nearest()
	return slices.ContainsFunc(Compare(nearest.Rows, l.Rows), func(d Difference) bool { return len(d.Now) > len(d.Serial) })
}
