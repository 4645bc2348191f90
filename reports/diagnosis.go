package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
)

// Diagnosis names the client command that caused a run's violation, and says how to repair the lock.
type Diagnosis struct {
	Cause  string            `json:"cause,omitempty" jsonschema:"the command that did the harm; for a service also the usual name of the race, if one fits"`
	Repair string            `json:"repair,omitempty" jsonschema:"what to change; missing if the evidence does not tell it"`
	Wire   []Exchange        `json:"wire,omitempty" jsonschema:"the requests that mattered, ordered by time"`
	Tables []TableDifference `json:"tables,omitempty" jsonschema:"for a service: the rows that differ from the nearest serial run"`

	Anomaly    string      `json:"anomaly,omitempty" jsonschema:"for a service: the usual word for the harm, such as Lost update; missing if none fits"`
	Headline   string      `json:"headline,omitempty" jsonschema:"for a service: the requests and their harm, in a sentence"`
	Flaw       string      `json:"flaw,omitempty" jsonschema:"for a service: the name of the cause, such as Read before the lock"`
	Statements []Statement `json:"statements,omitempty" jsonschema:"for a service: the statements to blame, in their order"`
	Between    string      `json:"between,omitempty" jsonschema:"what happens between the two statements; missing unless further stories have measured that"`

	Tried   bool     `json:"tried,omitempty" jsonschema:"for a service: with the repair in place, the harm was gone and the other requests answered as before"`
	Outcome string   `json:"outcome,omitempty" jsonschema:"for a service: what the trial of the repair showed, or why there was none"`
	Ignore  []string `json:"ignore,omitempty" jsonschema:"for a service: the entries of --ignore that accept this finding; missing if they could hide real damage"`
}

// Statement is a call to blame, with the line that sends it.
type Statement struct {
	Role      string   `json:"role" jsonschema:"read, write, lock, unlock, commit or call"`
	Client    string   `json:"client"`
	Request   string   `json:"request,omitempty" jsonschema:"the request that has sent the call; missing if its replica got different ones"`
	Text      string   `json:"text" jsonschema:"the call without its values; a long one is shortened"`
	Objects   []string `json:"objects,omitempty" jsonschema:"the tables or keys that the call names"`
	File      string   `json:"file,omitempty" jsonschema:"relative to the root of the checkout, if it is in there; missing if the line is not known"`
	Line      int      `json:"line,omitempty"`
	FirstLine int      `json:"first_line,omitempty" jsonschema:"the number of the first line in source"`
	Source    []string `json:"source,omitempty" jsonschema:"the lines around that line, with secrets masked"`
}

// Place returns FILE:LINE, or "" if the line is not known.
func (s Statement) Place() string {
	if s.File == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", s.File, s.Line)
}

// TableDifference describes the rows of one table, a line for each kind of row.
type TableDifference struct {
	Table  string   `json:"table" jsonschema:"a table, a pattern of keys, or a call of the outside API"`
	Serial []string `json:"serial" jsonschema:"what the serial run did"`
	Now    []string `json:"now" jsonschema:"what this run did"`
}

// Exchange is a request of a client to the lock's servers, with its answer.
type Exchange struct {
	Time    int64  `json:"time_ns" jsonschema:"when the response came, or else when the request did"`
	Client  string `json:"client"`
	Server  string `json:"server,omitempty" jsonschema:"only if the clients used several"`
	Request string `json:"request" jsonschema:"the command, without its values"`
	Answer  string `json:"answer,omitempty" jsonschema:"missing if none came"`
	Harmful bool   `json:"harmful,omitempty" jsonschema:"whether this request did the harm"`
}

// explain puts the cause before the symptom, and replaces the general advice. d may be nil.
func (d *Diagnosis) explain(s checker.Story) checker.Story {
	if d == nil {
		return s
	}
	if d.Cause != "" {
		if first, _, _ := strings.Cut(s.Text, " "); slices.Contains([]string{"a", "at", "it", "one", "the"}, first) { // any other may be a client's name
			s.Text = strings.ToUpper(s.Text[:1]) + s.Text[1:]
		}
		s.Text, s.Reason = d.Cause+" "+s.Text, ""
	}
	s.Advice = cmp.Or(d.Repair, s.Advice)
	return s
}

// Drawing returns the options with what a diagram needs to know about the run.
func (r *Run) Drawing(o Options) Options {
	o.Service, o.Resource = cmp.Or(o.Service, r.Backend), cmp.Or(o.Resource, r.Resource)
	o.Diagnosis = r.Diagnosis
	return o
}
