package servicelog

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Kinds of harm. docs/reference/causes.md defines them.
const (
	Damage       = "damage"
	Stuck        = "stuck"
	WrongAnswers = "answers"
	Error        = "error"
	HalfDone     = "half-done"
)

// HarmKinds returns the kinds of harm, the gravest first.
func HarmKinds() []string { return []string{Damage, Stuck, WrongAnswers, Error, HalfDone} }

// Harm is what has gone wrong with the data and the answers of a story.
type Harm struct {
	Kind string
	Data []string // the tables, columns and outside calls that it concerns, sorted
	Why  string
}

// Harm returns the gravest harm in the data and the answers, or nil. Its Why also tells the lesser harm.
// Log.Recovery says whether the program is stuck.
func (l *Log) Harm() *Harm {
	var all []Harm
	if l.Read != nil && !l.Explained() && !l.HarmlessRepeat() {
		all = append(all, l.deviation())
	}
	if l.Broken() {
		all = append(all, Harm{Damage, []string{"the invariant"}, "the invariant fails: " + l.Invariant.Failure})
	}
	if f := l.Failure(); l.Read != nil && f != nil {
		all = append(all, Harm{Error, f.data(), f.tell(l.Kind)})
	}
	if all == nil {
		return nil
	}
	h := all[0]
	for _, other := range all[1:] {
		if h.Why += "; " + other.Why; other.Kind == Damage {
			h.Kind, h.Data = Damage, append(h.Data, other.Data...)
		}
	}
	h.Data = slices.Compact(slices.Sorted(slices.Values(h.Data)))
	return &h
}

// deviation returns how an unexplained story differs from the nearest serial run.
func (l *Log) deviation() Harm {
	nearest, answersFit := l.Nearest()
	differences := l.ordered(Compare(nearest.Rows, l.Rows))
	h := Harm{Kind: Damage, Why: l.tell(differences, nearest, answersFit)}
	if l.leadsTo(l.hasRowsOf, func(op *operation) { op.fits = anyAnswer }) {
		h.Kind, differences = WrongAnswers, Compare(nil, l.Rows)
	} else if l.isHalfDone(differences) {
		h.Kind = HalfDone
	}
	for _, d := range differences {
		h.Data = append(h.Data, d.Names()...)
	}
	return h
}

func (l *Log) tell(differences []Difference, nearest Serial, answersFit bool) string {
	const most = 2
	var clauses, got, want []string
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
	answers := "the responses were " + strings.Join(got, ", ")
	if !answersFit {
		answers += ", where one request after another gets " + strings.Join(want, ", ")
	}
	return strings.Join(append(clauses, answers), "; ")
}

// isHalfDone reports whether some differences are only the remains of an interrupted request. An outside call
// that no serial run makes so often is damage. So is a repeated effect of a worker, or of a job that knows what is done.
func (l *Log) isHalfDone(differences []Difference) bool {
	return l.Unfinished() && !slices.ContainsFunc(differences, func(d Difference) bool {
		switch {
		case d.Outside() && len(d.Now) > l.mostRows(d.Table):
			return true
		case l.Kind == Service, l.Kind == Job && l.grows(d.Table):
			return false
		}
		return len(d.Extra) > 0
	})
}

// mostRows returns the largest number of rows that a serial run changes in a table.
func (m Model) mostRows(table string) (most int) {
	for _, s := range m.Serial {
		most = max(most, len(slices.DeleteFunc(slices.Clone(s.Rows), func(r Row) bool { return r.Table != table })))
	}
	return most
}

// grows reports whether the second serial run of a job changes a table again.
func (m Model) grows(table string) bool {
	rows := map[int][]Row{} // by the number of runs
	for _, s := range m.Serial {
		rows[len(s.Order)] = s.Rows
	}
	return slices.ContainsFunc(Compare(rows[1], rows[2]), func(d Difference) bool { return d.Table == table })
}

// HarmlessRepeat reports whether the story differs from a serial run only because equal DELETEs or PUTs all
// succeeded. HTTP allows that, unless the request has a precondition, which a serial run shows by the status 412.
func (l *Log) HarmlessRepeat() bool {
	return l.isRepeat() && !l.Explained() && l.leadsTo(l.hasRowsOf, mayRepeat)
}

// isRepeat reports whether the requests are equal DELETEs or PUTs.
func (l *Log) isRepeat() bool {
	equal := !slices.ContainsFunc(l.Requests, func(r Request) bool { return r.Index != l.Requests[0].Index })
	return equal && slices.ContainsFunc(l.Requests, func(r Request) bool { return r.Method == http.MethodDelete || r.Method == http.MethodPut })
}

// mayRepeat lets a request succeed where a serial run refuses it, unless a precondition has failed there.
func mayRepeat(op *operation) {
	if op.Outcome == Done {
		op.fits = func(serial Answer) bool { return serial.Status != strconv.Itoa(http.StatusPreconditionFailed) }
	}
}

// Name returns the name of a request in findings. Requests with equal titles are numbered from the second on.
func (m Model) Name(index int) string {
	if m.Kind != Service {
		return "the " + m.Kind.String()
	}
	title := m.Titles[index]
	if n := len(slices.DeleteFunc(slices.Clone(m.Titles[:index]), func(earlier string) bool { return earlier != title })); n > 0 {
		return fmt.Sprintf("%s (%d)", title, n+1)
	}
	return title
}

// Label returns what people call a request: its GraphQL operation, or else its title.
func (m Model) Label(index int) string {
	if index < len(m.Operations) && m.Operations[index] != "" {
		return m.Operations[index]
	}
	return m.Titles[index]
}

// Culprits returns the names of the requests that some kind of harm belongs to, sorted. What a fault leaves of a
// request belongs to that request alone, whatever ran beside it.
func (l *Log) Culprits(kind string) []string {
	if l.Unfinished() || kind == Stuck && l.Fault() != "" && len(l.Requests) > 0 {
		return []string{l.Name(l.Requests[0].Index)}
	}
	return l.Names()
}

// RequestOf returns the name of the requests that a copy got, or "" if they differ.
func (l *Log) RequestOf(copyName string) (name string) {
	for _, r := range l.Requests {
		if r.Copy != copyName || r.Later {
			continue
		}
		if name != "" && name != l.Name(r.Index) {
			return ""
		}
		name = l.Name(r.Index)
	}
	return name
}

// Names returns the names of the story's different requests, sorted.
func (l *Log) Names() []string {
	names := map[string]bool{}
	for _, r := range l.Requests {
		names[l.Name(r.Index)] = true
	}
	return slices.Sorted(maps.Keys(names))
}
