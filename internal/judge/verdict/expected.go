package verdict

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// ClientVersion is the prefix of the names of client programs in reports.Run.Versions.
const ClientVersion = "client "

// SubjectOf describes a run, so that a scenario can select its expectations for that run.
func SubjectOf(r *reports.Run) scenarios.Subject {
	subject := scenarios.Subject{Backend: r.Backend, Traits: backends.TraitsOf(r.Backend), Resource: r.Resource, Versions: r.Versions}
	for name := range r.Versions {
		if lock, ok := strings.CutPrefix(name, ClientVersion); ok {
			subject.Locks = append(subject.Locks, lock)
		}
	}
	return subject
}

// Unexpected compares a run with its scenario's expectations. It returns the
// differences, sorted, or nothing if all are met.
func Unexpected(sc *scenarios.Scenario, r *reports.Run) []string {
	subject := SubjectOf(r)
	want := sc.ExpectedStatus(subject)
	undecided := r.Status == reports.Error || r.Status == reports.Inconclusive
	if got := string(r.Status); got != want && (want != "" || undecided) {
		reasons := r.Reasons
		if len(reasons) == 0 {
			reasons = []string{r.Outline()}
		}
		return []string{got + ": " + strings.Join(reasons, "; ")}
	}
	var wrong []string
	for name, want := range sc.Expected(subject) {
		if got := string(r.Verdict(name)); got != want {
			text := fmt.Sprintf("%s is %s, expected %s", name, got, want)
			if why := sc.WhyExpected(subject, name); why != "" {
				text += " (" + why + ")"
			}
			wrong = append(wrong, text)
		}
	}
	for name, want := range sc.ExpectedFigures(subject) {
		f := r.Figure(name)
		switch {
		case f.Missing != "":
			wrong = append(wrong, fmt.Sprintf("%s was not measured: %s", name, f.Missing))
		case !want.Contains(f.Value, r.TTL):
			wrong = append(wrong, fmt.Sprintf("%s, expected %s", f, want))
		}
	}
	for code, want := range sc.ExpectedFindings(subject) {
		found := slices.ContainsFunc(r.Findings, func(f checker.Finding) bool { return f.Code == code })
		if found != (want == scenarios.Found) {
			wrong = append(wrong, fmt.Sprintf("note %q: expected %s", code, want))
		}
	}
	slices.Sort(wrong)
	return wrong
}

// Refuted reports whether a run disproves its scenario's expectations even on a busy
// machine, because the lock service broke one of its own promises. Any other difference may
// come from a lack of processor time: a client that does not run for as long as a lease
// behaves like a paused one, and late events may prove nothing.
func Refuted(sc *scenarios.Scenario, r *reports.Run) bool {
	want := sc.Expected(SubjectOf(r))
	return slices.ContainsFunc(checker.PropertyNames(), func(p string) bool {
		return checker.ServiceBreaks(p) && r.Verdict(p) == checker.Violated && want[p] != string(checker.Violated)
	})
}
