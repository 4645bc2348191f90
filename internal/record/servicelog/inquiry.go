package servicelog

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/schema"
)

// Inquiry is what further runs have shown about a finding. It explains the finding, and no verdict depends on it.
type Inquiry struct {
	// Lead is the name in Harm.Data that the window is about, or "".
	Lead    string        `json:"lead,omitempty"`
	Window  *Window       `json:"window,omitempty"` // nil if it was not measured
	Tables  schema.Tables `json:"tables,omitempty"`
	Origins []Origin      `json:"origins,omitempty"`
	Stories int           `json:"stories"` // how many further stories the window took
	// NeedsOneCopy means that the story's requests went to one copy, and that the same hold did no harm with two copies.
	NeedsOneCopy bool `json:"needs_one_copy,omitempty"`
	// Trials has the repairs that were tried, in that order. Only the last one can work.
	Trials []Trial `json:"trials,omitempty"`
}

// Trial is what has happened with a repair in place.
type Trial struct {
	Repair  string      `json:"repair"` // its kind, such as "a row lock"
	Advice  string      `json:"advice"` // how to carry it out
	Result  TrialResult `json:"result"`
	Outcome string      `json:"outcome"` // what was seen, as a clause
}

// TrialResult says whether a repair works.
type TrialResult string

// Results of trials.
const (
	RepairWorks   TrialResult = "works"   // the harm is gone, and the other requests answer as before
	RepairFails   TrialResult = "fails"   // one of the two is not so
	RepairUntried TrialResult = "untried" // the trial could not be made or finished
)

// Window is the part of A's request in which a hold gives the harm. A hold before the call Opens does not give it,
// and neither does a hold after the call Closes. A place is the zero value if the window reaches that end of the request.
type Window struct {
	Opens  Place `json:"opens,omitzero"`
	Closes Place `json:"closes,omitzero"`
	// Read is the call whose result the other request changes, or else Opens. A history of an earlier release lacks it.
	Read Place `json:"read,omitzero"`
}

// Place names a call among those of its copy, in any run.
type Place struct {
	Server  string `json:"server"`
	Command string `json:"command"`
	Number  int    `json:"message"`
	By      string `json:"by,omitempty"` // the companion that sends it, or ""
}

// Place returns the place of the call.
func (c *Call) Place() Place {
	p := Place{Server: c.Server, Command: c.Command, Number: c.Number}
	if IsCompanion(c.Copy) {
		p.By = c.Copy
	}
	return p
}

// At returns the first call at a place, or nil.
func (all Calls) At(p Place) *Call {
	return all.Where(func(c *Call) bool { return c.Place() == p }).First()
}

// Objects returns the tables and keys that the calls name.
func (all Calls) Objects() (names []string) {
	for _, c := range all {
		names = append(names, c.Objects...)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Origin is the line of the program's source that sends a call.
type Origin struct {
	Copy  string `json:"copy"`
	Place Place  `json:"place"`
	Line
}

// Line is a line of source code.
type Line struct {
	// File is relative to the root of the checkout. A file outside the checkout has the path that the program knows.
	File   string   `json:"file"`
	Number int      `json:"line"`
	First  int      `json:"first_line,omitempty"` // the number of the first line in Around
	Around []string `json:"around,omitempty"`     // without secrets; nil if the file could not be read
}

// Differences returns how the data differs from the nearest serial run, the most telling table first.
func (l *Log) Differences() []Difference {
	nearest, _ := l.Nearest()
	return l.ordered(Compare(nearest.Rows, l.Rows))
}

// ordered sorts differences: the lead of the inquiry, then outside calls, then parents before their children, and
// otherwise as the calls have written them. Those in which only times differ come last.
func (l *Log) ordered(all []Difference) []Difference {
	ranks, writes := map[string][]int{}, l.Calls.With(Writes)
	for _, d := range all {
		rank := []int{1, 1, 0, slices.IndexFunc(writes, d.IsWrittenBy)}
		if slices.Contains(d.Names(), l.Lead) {
			rank[0] = 0
		}
		if d.Outside() {
			rank[1] = 0
		} else if columns := d.Columns(); len(columns) > 0 && d.isTime(columns[0]) {
			rank[1] = 2
		}
		if slices.ContainsFunc(all, func(parent Difference) bool { return parent.Table != d.Table && l.refers(d, parent.Table) }) {
			rank[2] = 1
		}
		if rank[3] < 0 {
			rank[3] = len(writes)
		}
		ranks[d.Table] = rank
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b Difference) int { return slices.Compare(ranks[a.Table], ranks[b.Table]) })
}

// refers reports whether the rows of a difference refer to a table, by a foreign key or by a generated id.
func (l *Log) refers(d Difference, table string) bool {
	for _, value := range slices.Concat(d.Extra, d.Missing)[0].Values {
		if strings.Contains(value, Varies+"["+table+":") || strings.Contains(value, Varies+"["+table+"]") {
			return true
		}
	}
	return l.Tables.Find(d.Table).RefersTo(table)
}

// IsWrittenBy reports whether a call may change the table, the keys or the outside calls that differ.
func (d Difference) IsWrittenBy(c *Call) bool {
	if d.Outside() {
		return c.Server == API
	}
	objects := c.Objects
	if c.Written != nil {
		objects = c.Written
	}
	return slices.ContainsFunc(objects, func(name string) bool { return name == d.Table || c.IsSQL() && schema.Same(name, d.Table) })
}
