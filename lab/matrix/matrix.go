// Package matrix makes the table for choosing a lock. It counts what each lock does
// in runs under each kind of fault, and derives a verdict by a written rule. The
// package determines the runs that a table needs, records their results, judges the
// rows, and writes the table for people and programs.
//
// docs/choose.md has the rule in words.
package matrix

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// Schema is the version of the JSON format of a table. Within one version, fields
// are only added.
const Schema = "lockcheck-matrix/v1"

// Table is a whole table.
type Table struct {
	Schema  string    `json:"schema"`
	Made    time.Time `json:"made"`
	Mode    string    `json:"mode"`   // Quick or Full
	Repeat  int       `json:"repeat"` // runs per trial
	Seed    int64     `json:"seed"`   // seed of the first run in each trial
	Runtime string    `json:"runtime"`
	Rows    []*Row    `json:"rows"`

	jobs  []job // jobs of the planned cases, in order
	added int   // runs so far
}

// Modes of a table.
const (
	Quick = "quick" // few runs, and only of the trials that decide a verdict
	Full  = "full"
)

// Row is one lock.
type Row struct {
	Name     string            `json:"name"`
	Backend  string            `json:"backend"`
	Resource string            `json:"resource"` // resource that protects the data best with this lock
	Versions map[string]string `json:"versions,omitempty"`
	Cells    []Cell            `json:"cells"` // in the order of Columns
	Verdict  Verdict           `json:"verdict"`
	Words    string            `json:"words"`      // the verdict in words
	Because  []string          `json:"because"`    // the reasons, with counts
	Decided  []string          `json:"decided_by"` // scenarios of the reasons
}

// Cell holds the results of one row in one column.
type Cell struct {
	Column string   `json:"column"`
	Trials []*Trial `json:"trials"` // empty if no scenario of the column suits the lock
}

// Trial is a scenario that was run repeatedly on the same servers.
type Trial struct {
	Scenario string     `json:"scenario"`
	Backend  string     `json:"backend"`
	Resource string     `json:"resource"`
	Asks     []Question `json:"asks"`
	Runs     []Run      `json:"runs"`
}

// Run is one run of a trial.
type Run struct {
	Dir        string                     `json:"dir"` // relative to the table's file
	Seed       int64                      `json:"seed"`
	Status     reports.Status             `json:"status"`
	Reasons    []string                   `json:"reasons,omitempty"`
	Properties map[string]checker.Verdict `json:"properties"` // only properties that held or were violated
	// Stale is the fate of a client's writes after a grant to another client.
	Stale  Stale              `json:"stale,omitempty"`
	Values map[string]float64 `json:"values,omitempty"`   // figures by name, in milliseconds
	Lease  float64            `json:"lease_ms,omitempty"` // if grants have a lease
	Replay string             `json:"replay,omitempty"`
}

// Stale is the fate of late writes.
type Stale string

const (
	Accepted  Stale = "accepted"  // at least one late write took effect after a write of a newer grant
	Rejected  Stale = "rejected"  // at least one late write was sent, and none took effect
	NotSent   Stale = "not sent"  // another client was granted the lock, and no late write was sent
	NoneOther Stale = "none else" // no other client was granted the lock, so no write could be late
)

// violated reports whether the run violated the property.
func (r Run) violated(property string) bool { return r.Properties[property] == checker.Violated }

// Conclusive returns the number of runs that prove anything.
func (t *Trial) Conclusive() int {
	return t.count(func(Run) bool { return true })
}

// count returns the number of conclusive runs that meet the condition.
func (t *Trial) count(is func(Run) bool) int {
	n := 0
	for _, r := range t.Runs {
		if r.Status.Conclusive() && is(r) {
			n++
		}
	}
	return n
}

// Values returns a figure from all conclusive runs that have it, in order.
func (t *Trial) Values(figure string) []float64 {
	var all []float64
	for _, r := range t.Runs {
		if v, ok := r.Values[figure]; ok && r.Status.Conclusive() {
			all = append(all, v)
		}
	}
	return all
}

// Median returns the median of the values, or 0 if there are none.
func Median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	s := slices.Sorted(slices.Values(values))
	return (s[(len(s)-1)/2] + s[len(s)/2]) / 2
}

// Row returns the row with the name, or nil.
func (t *Table) Row(name string) *Row {
	i := slices.IndexFunc(t.Rows, func(r *Row) bool { return r.Name == name })
	if i < 0 {
		return nil
	}
	return t.Rows[i]
}

// Cell returns the cell of the column.
func (r *Row) Cell(column string) Cell {
	i := slices.IndexFunc(r.Cells, func(c Cell) bool { return c.Column == column })
	if i < 0 {
		return Cell{Column: column}
	}
	return r.Cells[i]
}

// Judge judges all rows.
func (t *Table) Judge() {
	for _, r := range t.Rows {
		r.judge()
	}
}

// Undecided returns the names of the rows with the verdict NotShown.
func (t *Table) Undecided() []string {
	var all []string
	for _, r := range t.Rows {
		if r.Verdict == NotShown {
			all = append(all, r.Name)
		}
	}
	return all
}

// Failure returns why no run of the table could be carried out, or "" if one could.
func (t *Table) Failure() string {
	why := ""
	for _, r := range t.Rows {
		for _, u := range r.Units() {
			if !u[0].failed() {
				return ""
			}
			for _, run := range u[0].Runs {
				why = cmp.Or(why, reports.Printable(strings.Join(run.Reasons, "; ")), string(run.Status))
			}
		}
	}
	return why
}

// Read reads a table in JSON and judges it by the current rule.
func Read(path string) (*Table, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var t Table
	if err := json.Unmarshal(b, &t); err != nil {
		return nil, fmt.Errorf("%s: not a table written by lockcheck matrix: %w", path, err)
	}
	if t.Schema != Schema {
		return nil, fmt.Errorf("%s: the schema is %q: this version reads %q", path, t.Schema, Schema)
	}
	t.Judge()
	return &t, nil
}
