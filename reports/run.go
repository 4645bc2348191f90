// Package reports presents what a run recorded and what the checker found, for
// people and programs: a text with a sequence diagram, a JSON object per run,
// and a table of many runs.
package reports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// Schema is the version of the JSON form of a Run. Within a version, fields are
// only added.
const Schema = "lockcheck/v1"

// Status is the result of a run.
type Status string

const (
	Pass         Status = "pass"         // something was tested, and nothing is violated
	Violation    Status = "violation"    // at least one property is violated
	Inconclusive Status = "inconclusive" // nothing is violated, but too little was tested or decided
	Error        Status = "error"        // the run could not be carried out, or the checkers disagree
)

// Conclusive reports whether a run with this status proves anything.
func (s Status) Conclusive() bool { return s == Pass || s == Violation }

// severity ranks statuses. A violation outranks everything else.
func (s Status) severity() int {
	return slices.Index([]Status{Pass, Inconclusive, Error, Violation}, s)
}

// Run is the record of one run. The caller fills in the description of the run and the
// status; SetReport fills in what the checker found. In JSON, durations are in
// milliseconds.
type Run struct {
	Schema    string        `json:"schema" jsonschema:"version of this format"`
	Scenario  string        `json:"scenario"`
	Backend   string        `json:"backend"`
	Resource  string        `json:"resource"`
	Variant   string        `json:"variant,omitempty" jsonschema:"name of the lock's options, unless they are the usual ones"`
	Runtime   string        `json:"runtime,omitempty" jsonschema:"how servers ran: local, docker or virtual"`
	TTL       time.Duration `json:"-"` // "ttl_ms"
	Seed      int64         `json:"seed" jsonschema:"seed of all random choices"`
	Repeat    int           `json:"repeat" jsonschema:"number of this repeat of the run, counted from 1"`
	Summary   string        `json:"summary,omitempty" jsonschema:"what happens in the scenario, in one line"`
	AtMessage string        `json:"at_message,omitempty" jsonschema:"faults at single messages, in addition to those of the scenario"`
	Violates  string        `json:"violates,omitempty" jsonschema:"the property that the scenario expects to be violated"`

	Status           Status                       `json:"status"`
	Reasons          []string                     `json:"reasons,omitempty" jsonschema:"why the run is inconclusive or an error"`
	Remarks          []string                     `json:"remarks,omitempty"` // remarks of the harness that a reader should know
	Excused          []string                     `json:"excused,omitempty" jsonschema:"properties whose violation does not count"`
	Limits           []Limit                      `json:"limits,omitempty" jsonschema:"harm that was seen, and that no lock of this kind prevents"`
	Skipped          []string                     `json:"skipped,omitempty" jsonschema:"operations of the scenario that the client does not offer"`
	Known            []string                     `json:"known,omitempty" jsonschema:"properties whose violation is in the baseline and does not count"`
	Gate             []string                     `json:"gate,omitempty"` // the properties whose violation counts, as the user chose; empty means all that are not excused
	Properties       map[string]*checker.Property `json:"properties" jsonschema:"verdicts, by property"`
	Diagnosis        *Diagnosis                   `json:"diagnosis,omitempty" jsonschema:"the cause of the violation and its repair"`
	Takes            string                       `json:"takes,omitempty" jsonschema:"what the failure of a story takes: no fault, an ordinary fault, or a delay longer than the lease"`
	AtLease          string                       `json:"at_lease,omitempty" jsonschema:"for a failure that depends on time: its lease, and what is known of the production lease"`
	Seen             *Rate                        `json:"seen,omitempty" jsonschema:"how often the story failed, if it did not fail reliably"`
	Figures          []Figure                     `json:"figures,omitempty" jsonschema:"measurements"`
	Findings         []checker.Finding            `json:"findings,omitempty" jsonschema:"noteworthy facts that violate no property"`
	Assumptions      []checker.Finding            `json:"assumptions,omitempty" jsonschema:"assumptions of the checkers that the history breaks"`
	Operations       int                          `json:"operations" jsonschema:"number of operations in the history"`
	Grants           int                          `json:"grants" jsonschema:"number of grants in the history"`
	Faults           int                          `json:"faults" jsonschema:"number of faults that took effect"`
	GrantsUnderFault int                          `json:"grants_under_fault" jsonschema:"number of grants confirmed while a fault was in effect"`
	Coverage         *Coverage                    `json:"coverage,omitempty" jsonschema:"only in the run that stands for all generated stories that passed"`

	Versions map[string]string `json:"versions" jsonschema:"versions, by software"`
	Dir      string            `json:"dir" jsonschema:"folder of the run"`
	Duration time.Duration     `json:"-"` // "duration_ms"
	Replay   string            `json:"replay,omitempty" jsonschema:"command that repeats the run"`

	// Accepted has the findings that the user accepts. The judge adds the properties that they cover to Known.
	Accepted []checker.Harm `json:"-"`
	// History is the basis of the verdicts and of every picture. It is nil if only the
	// description of the run was read.
	History *history.History `json:"-"`
	// Page is the absolute path of the page that shows the run, "" if there is none.
	Page string `json:"-"`
	// Unsaved says why the run's folder is incomplete or missing. The verdict is valid anyway.
	Unsaved error `json:"-"`
	// Unusable means that the user's client or server could not start, so that further runs
	// with it are useless.
	Unusable bool `json:"-"`
	// Events are drawn as the sequence diagram. For a long history, they are the events
	// around the first witness. Events is nil if there is nothing to draw.
	Events   []history.Event `json:"-"`
	Timeless bool            `json:"-"` // the history has no timestamps
}

// plainRun is a Run without its methods.
type plainRun Run

// wireRun is the JSON form of a Run.
type wireRun struct {
	*plainRun
	TTL      millis `json:"ttl_ms" jsonschema:"requested lease, in milliseconds"`
	Duration millis `json:"duration_ms" jsonschema:"duration, in milliseconds"`
}

// millis is a duration that JSON represents as a number of milliseconds, with
// microsecond precision.
type millis time.Duration

func (m millis) MarshalJSON() ([]byte, error) {
	us := time.Duration(m).Round(time.Microsecond).Microseconds()
	return strconv.AppendFloat(nil, float64(us)/1e3, 'f', -1, 64), nil
}

func (m *millis) UnmarshalJSON(b []byte) error {
	var ms float64
	if err := json.Unmarshal(b, &ms); err != nil {
		return err
	}
	*m = millis(time.Duration(ms * float64(time.Millisecond)).Round(time.Microsecond))
	return nil
}

// MarshalJSON implements json.Marshaler.
func (r Run) MarshalJSON() ([]byte, error) {
	r.Schema = Schema
	// Programs rely on these fields being objects.
	if r.Properties == nil {
		r.Properties = map[string]*checker.Property{}
	}
	if r.Versions == nil {
		r.Versions = map[string]string{}
	}
	return json.Marshal(wireRun{(*plainRun)(&r), millis(r.TTL), millis(r.Duration)})
}

// UnmarshalJSON implements json.Unmarshaler. It rejects runs of another schema.
func (r *Run) UnmarshalJSON(b []byte) error {
	w := wireRun{plainRun: (*plainRun)(r)}
	if err := json.Unmarshal(b, &w); err != nil {
		return err
	}
	if r.Schema != Schema {
		return fmt.Errorf("the schema is %q: this version reads %q", r.Schema, Schema)
	}
	r.TTL, r.Duration = time.Duration(w.TTL), time.Duration(w.Duration)
	return nil
}

// SetReport copies the checker's results into the run. It does not set the status, which
// also depends on how the run went.
func (r *Run) SetReport(rep *checker.Report) {
	r.Properties = make(map[string]*checker.Property, len(rep.Properties))
	for i := range rep.Properties {
		p := rep.Properties[i]
		r.Properties[p.Name] = &p
	}
	r.Findings, r.Assumptions = rep.Findings, rep.Assumptions
	r.Operations, r.Grants = rep.Operations, rep.Grants
}

// NotChecked is the verdict on a property that is missing in a report.
const NotChecked checker.Verdict = "not checked"

// Verdict returns the verdict on the property.
func (r *Run) Verdict(property string) checker.Verdict {
	if p := r.Properties[property]; p != nil {
		return p.Verdict
	}
	return NotChecked
}

// Counts reports whether a violation of the property counts, provided that it is not in
// Known.
func (r *Run) Counts(property string) bool {
	if len(r.Gate) > 0 {
		return slices.Contains(r.Gate, property)
	}
	return !slices.Contains(r.Excused, property) // a correct lock may break these
}

// Violated returns the names of the violated properties that count, known ones included.
func (r *Run) Violated() (names []string) {
	for _, p := range r.Ordered() {
		if p.Verdict == checker.Violated && r.Counts(p.Name) {
			names = append(names, p.Name)
		}
	}
	return names
}

// Outline summarises the run in a few words.
func (r *Run) Outline() string {
	verdicts := map[checker.Verdict][]string{}
	for _, p := range r.Ordered() {
		verdicts[p.Verdict] = append(verdicts[p.Verdict], p.Name)
	}
	switch violated, unknown := verdicts[checker.Violated], verdicts[checker.Unknown]; {
	case !r.Status.Conclusive() && len(r.Reasons) > 0:
		return Printable(r.Story().Text)
	case len(violated) > 0 && r.Status == Pass:
		return "not counted: " + strings.Join(violated, ", ")
	case len(violated) > 0:
		title := cmp.Or(r.diagnosis().Anomaly, r.Report().Story(r.Primary(), r.counts).Title)
		return strings.ToLower(title[:1]) + title[1:]
	case len(unknown) > 0:
		return strings.Join(unknown, ", ") + " unknown"
	case len(verdicts[checker.Held]) > 0:
		return "no violation"
	}
	return "nothing judged"
}

// Ordered returns the run's properties in the checker's order.
func (r *Run) Ordered() []*checker.Property {
	var all []*checker.Property
	for _, p := range r.Properties {
		all = append(all, p)
	}
	sort.Slice(all, func(i, j int) bool {
		a, b := rank(all[i].Name), rank(all[j].Name)
		return a < b || a == b && all[i].Name < all[j].Name
	})
	return all
}

// rank returns the position of a property in reports.
func rank(property string) int {
	known := checker.PropertyNames()
	if position := slices.Index(known, property); position >= 0 {
		return position
	}
	return len(known)
}

// JSON writes the run as one object on one line.
func JSON(w io.Writer, r *Run) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	return enc.Encode(r)
}
