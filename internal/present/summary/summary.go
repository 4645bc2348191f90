// Package summary adds up the runs of a suite for people: the verdict, what to fix, what no lock of
// this kind prevents, and what was not tested. It writes that for a terminal and as a page.
package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/reports"
)

// Summary presents the result of a test. The caller adds each run, and calls Conclude when the test has ended.
type Summary struct {
	Status   reports.Status // of the runs; see Outcome
	Strict   bool           // a partial pass is inconclusive
	Purpose  string         // what a lock that passes can be used for; "" if these runs do not say
	Program  string         // name of the whole program that was tested, or ""
	Stopped  bool           // the suite was interrupted, or failed
	Coverage []reports.Coverage
	Answers  []explore.Answer // about a whole program
	Untested []string         // scenarios, faults and moves that were left out
	Notes    []string
	Library  library.Lock // what was tested, or zero if that is no lock of the catalogue
	// Variants are those that should follow the lock's usual options.
	Variants []library.Variant
	Shard    shard.Part // of a lock's test
	// Printed is the folder of the run whose whole report stands above the text of the summary, or "".
	Printed  string
	Terminal reports.Options // for Text

	legend    explore.Legend
	counts    counts
	fitness   fitness
	findings  []*finding
	limits    []string        // properties that were violated under an excuse
	ofServers []reports.Limit // further limits, which the servers set
	ungated   []string        // properties that were violated, and that --gate leaves out
	accepted  []checker.Harm  // the findings of a program that do not count, the gravest first
	known     bool            // a violation of the baseline occurred
	skipped   []string        // what the runs could not test
	unseen    []string        // see explore.Result
	absent    []string        // see explore.Result
	locks     []string
	versions  map[string]string
	rows      []*row

	ofVariants []*explore.Total // of the searches of Variants

	testsFailed bool // see explore.Result
}

// counts counts runs and stories, each once.
type counts struct{ Passed, Failed, Inconclusive, Errors, Repeated int }

// finding stands for the runs that did not pass for one reason.
type finding struct {
	id   string
	run  *reports.Run // the first of the gravest, with its events
	more []string     // what else went wrong in it
	also []string     // titles of the others

	entries []baseline.KnownViolation // what a baseline needs to accept all its stories
}

// row has the runs of one scenario on one lock.
type row struct {
	Title    string
	runs     []*reports.Run
	findings []*finding
}

// Add adds a run. It keeps what it needs, so the caller may then drop the run's events and findings.
func (s *Summary) Add(r *reports.Run) {
	switch {
	case r.Coverage == nil:
		s.Count(r.Status, 1)
	case isApplication(*r.Coverage): // its stories keep their verdicts, as its routes do; the headline has the doubt
		s.Count(reports.Pass, r.Coverage.Passed())
	default:
		s.Count(r.Status, r.Coverage.Passed())
	}
	if !s.isFurther(r.Variant) {
		s.locks = withNew(s.locks, lockOf(r))
		s.skipped = withNew(s.skipped, r.Skipped...)
	}
	if s.versions == nil {
		s.versions = map[string]string{}
	}
	maps.Copy(s.versions, r.Versions)
	for _, p := range r.Ordered() {
		switch {
		case p.Verdict != checker.Violated:
		case r.Counts(p.Name):
			s.known = s.known || slices.Contains(r.Known, p.Name)
		case len(r.Gate) > 0:
			s.ungated = withNew(s.ungated, p.Name)
		case r.Status == reports.Pass: // in a failed run, the lock's own flaw may have caused this violation
			s.limits = withNew(s.limits, p.Name)
		}
	}
	s.fitness.add(r)
	s.ofServers = reports.WithLimits(s.ofServers, r.Limits...)
	own := s.rowOf(r)
	own.runs = append(own.runs, r)
	if r.Status != reports.Pass {
		f := s.addFinding(r)
		f.entries = withNew(f.entries, entriesFor(r)...)
		own.findings = withNew(own.findings, f)
	}
}

// Conclude adds what a result has beside its runs. Its notes come before those that the caller has set.
func (s *Summary) Conclude(r *explore.Result) {
	s.Status, s.Answers, s.Untested = r.Status(), r.Answers, append(s.Untested, r.Untested...)
	s.unseen, s.absent = r.Unseen, r.Absent
	s.testsFailed = r.TestsFailed
	s.fitness.cut = r.Cut || len(r.Doubts) > 0
	s.Count(reports.Pass, r.Passed)
	for status, n := range r.AlikeAs {
		s.Count(status, n)
	}
	notes := r.Covered
	for _, t := range r.Totals {
		s.Coverage, s.legend = append(s.Coverage, t.Coverage), t.Legend
		s.accepted = append(s.accepted, t.Accepted...)
		s.fitness.violated = withNew(s.fitness.violated, t.Violated...)
		if s.isFurther(t.Spec.Variant) { // it gets one line
			s.ofVariants = append(s.ofVariants, t)
			continue
		}
		if t.Stories+t.Planned > 0 {
			notes = append(notes, strings.Split(t.Coverage.String(), "\n")...)
		}
		if missing := t.Untested(); missing != "" {
			s.Untested = append(s.Untested, missing)
		}
	}
	slices.SortStableFunc(s.accepted, func(a, b checker.Harm) int { return checker.CompareHarm(&a, &b) })
	s.Notes = append(notes, s.Notes...)
}

// Count counts n runs or stories that are not passed to Add.
func (s *Summary) Count(status reports.Status, n int) {
	switch status {
	case reports.Pass:
		s.counts.Passed += n
	case reports.Violation:
		s.counts.Failed += n
	case reports.Inconclusive:
		s.counts.Inconclusive += n
	default:
		s.counts.Errors += n
	}
}

func (s *Summary) rowOf(r *reports.Run) *row {
	plain := *r
	plain.AtMessage = ""
	i := slices.IndexFunc(s.rows, func(x *row) bool { return x.Title == plain.Title() })
	if i < 0 {
		i, s.rows = len(s.rows), append(s.rows, &row{Title: plain.Title()})
	}
	return s.rows[i]
}

// addFinding returns the finding of a run that did not pass. A lock's violations with the same repair and the
// same deciding call are one finding.
func (s *Summary) addFinding(r *reports.Run) *finding {
	id := string(r.Status) + " " + r.Scenario
	if h := r.Harm(); h != nil && r.Status == reports.Violation {
		id = fmt.Sprintf("%#v", *h)
	} else if r.Status == reports.Violation {
		id = r.Primary().Identity()
		if !r.OfProgram() || r.Diagnosis != nil { // without a diagnosis, the cause of a program names its fault
			id = cmp.Or(r.Story().Advice, id)
		}
		id += " " + r.Call()
	}
	id = lockOf(r) + " " + r.Resource + " " + r.Variant + " " + id
	if i := slices.IndexFunc(s.findings, func(f *finding) bool { return f.id == id }); i >= 0 {
		f, other := s.findings[i], r
		if r.Gravity() < f.run.Gravity() {
			other = f.run
			f.show(r)
		}
		if other.Title() != f.run.Title() || isStory(other) {
			f.also = withNew(f.also, nameOf(other))
		}
		return f
	}
	f := &finding{id: id}
	f.show(r)
	s.findings = append(s.findings, f)
	return f
}

// show makes a run the one that stands for the finding.
func (f *finding) show(r *reports.Run) {
	whole := *r
	whole.Properties, whole.History = maps.Clone(r.Properties), nil
	f.run, f.more = &whole, r.Reasons[min(1, len(r.Reasons)):]
	if r.Status == reports.Violation {
		f.more = verdict.Crashes(r)
	}
	for _, p := range verdict.Flaws(r) {
		if p.Harm != nil && p.Name != r.Primary().Name && !slices.Contains(r.Known, p.Name) {
			f.more = append(f.more, p.Why+" ("+p.Harm.Kind+").")
		}
	}
}

// lockOf names the lock of a run: the client with its version, and the backend.
func lockOf(r *reports.Run) string {
	if client := r.Client(); client != "" {
		return client + " on " + r.Backend
	}
	return r.Backend
}

func withNew[T comparable](all []T, more ...T) []T {
	for _, one := range more {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	return all
}

// tally says how many runs and stories ended in which way. Its numbers add up.
func (s *Summary) tally() string {
	c := s.counts
	for _, search := range s.Coverage {
		c.Repeated += search.Unproved + search.Unconfirmed
	}
	if _, found := s.application(); found && c == (counts{}) {
		return "No story was run"
	}
	text := fmt.Sprintf("%d of %d passed", c.Passed, c.Passed+c.Failed+c.Inconclusive+c.Errors+c.Repeated)
	for _, part := range []struct {
		n    int
		what string
	}{{c.Failed, "failed"}, {c.Errors, "ended in an error"}, {c.Inconclusive, "proved nothing"}, {c.Repeated, "gave no verdict and did not count"}} {
		if part.n > 0 {
			text += fmt.Sprintf(", %d %s", part.n, part.what)
		}
	}
	return text
}

// untested returns the caller's list in Untested, followed by what the runs themselves skipped.
func (s *Summary) untested() []string { return withNew(slices.Clone(s.Untested), s.skipped...) }

// notes returns the caller's notes, and what --gate has hidden.
func (s *Summary) notes() []string {
	if len(s.ungated) == 0 {
		return s.Notes
	}
	return append(slices.Clone(s.Notes), "violated, but not counted because of --gate: "+strings.Join(s.ungated, ", "))
}

func harmLine(h checker.Harm) string { return h.String() + ", " + h.Cause }

func harmLines(harms []checker.Harm) (lines []string) {
	for _, h := range harms {
		lines = append(lines, harmLine(h))
	}
	return lines
}

// limitSentences says what no lock of this kind prevents, as far as the runs showed it.
func (s *Summary) limitSentences() (all []string) {
	for _, l := range s.ofServers {
		all = append(all, l.Text)
	}
	for _, property := range checker.PropertyNames() {
		if text := checker.Limit(property); slices.Contains(s.limits, property) {
			all = append(all, strings.ToUpper(text[:1])+text[1:]+".")
		}
	}
	return all
}

// worstFirst returns the findings in the order of reports.WorstFirst.
func (s *Summary) worstFirst() []*finding {
	return slices.SortedStableFunc(slices.Values(s.findings), func(a, b *finding) int { return reports.WorstFirst(a.run, b.run) })
}
