package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Defect lists the findings that one place in a program causes, and is never empty. Reports show its first finding,
// which is the gravest. Among equally grave findings, one with a tried repair comes first.
type Defect []*Run

// Defects groups the violations of programs that are judged by their data, and leaves out all other runs. Wrong data
// without a fault comes first, and mere errors come last. [clues.linkedTo] has the rules.
func Defects(runs []*Run) (all []Defect) {
	var left []clues
	for _, r := range runs {
		if r.Status == Violation && r.Harm() != nil {
			left = append(left, cluesOf(r))
		}
	}
	slices.SortStableFunc(left, func(a, b clues) int { return WorstFirst(a.run, b.run) })
	for len(left) > 0 {
		var d Defect
		d, left = takeDefect(left)
		slices.SortStableFunc(d, bestExplanationFirst)
		all = append(all, d)
	}
	slices.SortStableFunc(all, func(a, b Defect) int { return cmp.Compare(a.class(), b.class()) })
	return all
}

// takeDefect splits findings into those that a chain of links connects with the first one, and the rest. Both keep their order.
func takeDefect(findings []clues) (d Defect, rest []clues) {
	connected := []int{0}
	for next := 0; next < len(connected); next++ {
		for i, f := range findings {
			if !slices.Contains(connected, i) && f.linkedTo(findings[connected[next]]) {
				connected = append(connected, i)
			}
		}
	}
	for i, f := range findings {
		if slices.Contains(connected, i) {
			d = append(d, f.run)
		} else {
			rest = append(rest, f)
		}
	}
	return d, rest
}

// bestExplanationFirst orders findings by gravity. Among equals, a tried repair wins, and then a blamed write,
// because a repair that covers only two reads leaves the race with the write.
func bestExplanationFirst(a, b *Run) int {
	merit := func(r *Run) int {
		switch d := r.diagnosis(); {
		case d.Tried:
			return 2
		case slices.ContainsFunc(d.Statements, Statement.isWrite):
			return 1
		}
		return 0
	}
	return cmp.Or(WorstFirst(a, b), merit(b)-merit(a))
}

// The classes of defects, in the order of the list.
const (
	wrongData = iota
	otherHarm
	mereErrors
)

func (d Defect) class() int {
	isGraver := func(r *Run) bool { return r.Harm().Kind != servicelog.Error }
	switch {
	case d[0].Harm().Kind == servicelog.Damage && d[0].Gravity() == NoFault:
		return wrongData
	case slices.ContainsFunc(d, isGraver):
		return otherHarm
	}
	return mereErrors
}

// Heading names the part of the list that has the defect, such as "Errors with the right data".
func (d Defect) Heading() string {
	return [...]string{wrongData: "Wrong data without a fault", otherHarm: "Other harm", mereErrors: "Errors with the right data"}[d.class()]
}

// Harm names the gravest harm in a few words, such as "lost update in accounts".
func (d Defect) Harm() string {
	harm := d[0].Harm()
	diagnosis := d[0].diagnosis()
	text := cmp.Or(strings.ToLower(diagnosis.Anomaly), harm.Kind)
	switch {
	case len(diagnosis.Tables) > 0:
		return text + " in " + diagnosis.Tables[0].Table
	case len(harm.Data) > 0 && harm.Kind != servicelog.Error: // for an error, Data may hold "deadlock" in place of a table
		return text + " in " + harm.Data[0]
	}
	return text
}

// Takes says in two or three words what the gravest harm takes, such as "no fault" or "under kill".
func (d Defect) Takes() string {
	if d[0].Gravity() == NoFault {
		return NoFault.Takes()
	}
	return d[0].Harm().Cause
}

// Place returns FILE:LINE of the first statement to blame whose line is known, or "".
func (d Defect) Place() string {
	for _, r := range d {
		for _, s := range r.diagnosis().Statements {
			if s.File != "" {
				return s.Place()
			}
		}
	}
	return ""
}

// Requests returns the requests of all findings, each once. Those that have sent the statements to blame come first.
func (d Defect) Requests() []string {
	var all, blamed []string
	for _, r := range d {
		all = appendNew(all, r.Harm().Requests...)
		for _, s := range r.diagnosis().Statements {
			if slices.Contains(r.Harm().Requests, s.Request) {
				blamed = appendNew(blamed, s.Request)
			}
		}
	}
	return appendNew(blamed, all...)
}

// Explanation returns a copy of the first finding that speaks for all. Its Diagnosis.Ignore has the entries of all
// findings, and is empty unless each has some. Its Diagnosis.Outcome says if a tried repair does not cover all findings.
func (d Defect) Explanation() *Run {
	r := *d[0]
	if r.Diagnosis == nil {
		return &r
	}
	diagnosis := *r.Diagnosis
	diagnosis.Ignore = nil
	if n := d.beyondTrial(); diagnosis.Tried && n > 0 {
		diagnosis.Outcome += " That is not shown for " + Counted(n, "more finding") + " of this defect."
	}
	r.Diagnosis = &diagnosis
	for _, finding := range d {
		entries := finding.diagnosis().Ignore
		if len(entries) == 0 {
			diagnosis.Ignore = nil
			break
		}
		diagnosis.Ignore = appendNew(diagnosis.Ignore, entries...)
	}
	return &r
}

// beyondTrial counts the findings for which the repair of the first one has not been tried with success.
func (d Defect) beyondTrial() (n int) {
	for _, r := range d[1:] {
		if own := r.diagnosis(); !own.Tried || own.Repair != d[0].diagnosis().Repair {
			n++
		}
	}
	return n
}

// DefectRecord is the JSON form of a Defect.
type DefectRecord struct {
	Place    string         `json:"place,omitempty" jsonschema:"FILE:LINE; missing if no line is known"`
	Findings []checker.Harm `json:"findings" jsonschema:"the gravest first"`
	Dirs     []string       `json:"dirs" jsonschema:"the dir of each finding's run, in the same order"`
}

// Record returns the JSON form.
func (d Defect) Record() DefectRecord {
	record := DefectRecord{Place: d.Place()}
	for _, r := range d {
		record.Findings = append(record.Findings, *r.Harm())
		record.Dirs = append(record.Dirs, r.Dir)
	}
	return record
}

func appendNew(all []string, more ...string) []string {
	for _, one := range more {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	return all
}
