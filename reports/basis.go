package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
)

// This file says on what the verdicts of a run rest: the excuses that they have used, and the second opinion.

// excuses returns each property that has used excuses, with their names. It returns "" if none has.
func (r *Run) excuses() string {
	var parts []string
	for _, p := range r.Ordered() {
		used := p.Verdict == checker.Held || slices.Contains(r.Excused, p.Name)
		if used && p.Excuses != "" {
			parts = append(parts, p.Name+": "+p.Excuses)
		}
	}
	return strings.Join(parts, "; ")
}

// secondOpinion says what porcupine has found. It returns "" if porcupine was not asked.
func (r *Run) secondOpinion() string {
	var parts []string
	for _, outcome := range []struct{ name, words string }{
		{checker.Agrees, "agrees on "}, {checker.NotDecided, "saw only a part for "}, {checker.Disagrees, "disagrees on "},
	} {
		var names []string
		for _, p := range r.Ordered() {
			if p.Second != nil && p.Second.Outcome == outcome.name {
				names = append(names, p.Name)
			}
		}
		if names != nil {
			parts = append(parts, outcome.words+strings.Join(names, ", "))
		}
	}
	if parts == nil {
		return ""
	}
	return "for linearizability by porcupine, which " + strings.Join(parts, ", and ")
}

func (t *textReport) writeBasis() {
	names := t.r.excuses()
	opinion := t.r.secondOpinion()
	if names != "" || opinion != "" {
		fmt.Fprintln(t.w)
	}
	if names != "" {
		t.writeParagraph("Excused", names)
	}
	if opinion != "" {
		t.writeParagraph("Checked", opinion)
	}
}
