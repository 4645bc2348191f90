package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/present/summary"
	"github.com/lockcheck/lockcheck/internal/search"
	"github.com/lockcheck/lockcheck/reports"
)

// manner says how a command presents runs.
type manner struct {
	success string // word for runs with the expected result, such as "passed"
	failure string // word for the runs that the progress display counts, such as "violation"
	asserts bool   // the command asserts a result, which may be a violation
	whole   bool   // print the full report of one run, even if it is as expected
}

var (
	gating      = manner{success: "passed", failure: "violation"}
	verifying   = manner{success: "as expected", failure: "failure", asserts: true}
	reproducing = manner{success: "reproduced", failure: "failure", asserts: true, whole: true}
)

// output prints the runs of a plan as they end, and a summary.
type output struct {
	*app
	plan *plan
	manner
	gate   gate          // the zero value for commands that assert a result
	suite  *search.Suite // nil for those commands
	safeTo string        // what a lock that passes can be used for; "" if these runs do not say
	note   string        // the first harmless wrong answer in runs whose reports are not printed
	runs   []*reports.Run
	shown  *reports.Run // run whose full report is printed: the first that was not as expected, or else the first
	ci     *ci
	cases  []reports.Case  // the runs as cases for continuous integration, if enabled
	failed []failure       // runs that were not as expected
	sum    summary.Summary // of all runs, unless the command asserts a result
	batch.Outcome
	err     error // error from writing the output
	unsaved error // why the folder of a run is incomplete, for the first such run

	verdicts map[checker.Property]*checker.Property // shared by runs with equal verdicts
}

// failure is a run that was not as expected, and what it showed instead.
type failure struct {
	*reports.Run
	what string
}

func (a *app) output(p *plan, m manner) *output {
	return &output{app: a, plan: p, manner: m, verdicts: map[checker.Property]*checker.Property{}}
}

// total returns the number of planned runs, or 0 if a time limit decides it.
func (o *output) total() int {
	if o.suite != nil {
		return o.suite.Total()
	}
	return len(o.plan.Cases) * o.plan.Repeat
}

// made returns the number of runs made, in words.
func (o *output) made() string {
	if o.total() == 0 {
		return reports.Counted(len(o.runs), "run")
	}
	return fmt.Sprintf("%d of %s", len(o.runs), reports.Counted(o.total(), "run"))
}

// many reports whether there may be several runs. If so, each run is printed as one line.
func (o *output) many() bool { return o.total() != 1 || o.hasSingleFaults() }

func (o *output) generates() bool { return o.suite != nil && o.suite.Generates() }

func (o *output) testsProgram() bool { return o.suite != nil && o.suite.TestsProgram() }

func (o *output) hasSingleFaults() bool { return o.suite != nil && o.suite.HasSingleFaults() }

// make makes the runs of the plan and prints them. Even after an error, the caller must
// judge the runs that were made.
func (o *output) make(ctx context.Context) error {
	var err error
	if o.ci, err = o.openCI("lockcheck "+o.plan.command, o.plan.flags); err != nil {
		return err
	}
	err = o.runAll(ctx)
	var interrupted error
	if ctx.Err() != nil {
		interrupted = exitError{exitInterrupted, fmt.Errorf("interrupted: %s made; the records are in %s", o.made(), o.plan.flags.out)}
	}
	// Write the cases even if the runs were cut short: readers must see what was made.
	err = errors.Join(err, o.ci.write(slices.Concat(o.cases, leftOut(o.plan.missing), o.unfinished(cmp.Or(interrupted, err, o.unsaved)))))
	if len(o.runs) == 0 && err == nil {
		return exitError{exitInterrupted, errors.New("interrupted before anything was recorded")}
	}
	unwritten := o.gate.finish(o.runs, err == nil && ctx.Err() == nil && !o.Cut)
	o.sum.Stopped = ctx.Err() != nil || err != nil || unwritten != nil // the verdict must agree with the exit status
	if len(o.runs) > 0 {
		err = errors.Join(err, o.end())
	}
	return errors.Join(cmp.Or(err, interrupted), unwritten, o.unsaved)
}

// runAll makes the runs, and shows their progress.
func (o *output) runAll(ctx context.Context) (err error) {
	shows := liveOptions{total: o.total(), counts: o.manner.failure, reported: !o.many() || !o.plan.flags.json}
	if o.suite == nil {
		o.plan.GoOnUnsaved = true
		o.Outcome, err = o.runPlan(ctx, o.plan.Plan, shows, func(_ batch.Case, r *reports.Run, judgement batch.Judgement) { o.done(r, judgement) })
		return err
	}
	d := &phases{open: func(shows liveOptions) *live { return o.live(ctx, shows) }, shows: shows}
	defer func() { d.current.close() }()
	o.suite.GoOnUnsaved = true
	o.Outcome, err = o.suite.Run(ctx, d, func(r *reports.Run, judgement batch.Judgement) {
		if o.plan.flags.json && ctx.Err() != nil && r.Coverage != nil && r.Status == reports.Pass { // it stands for all stories
			r.Status, r.Reasons = reports.Inconclusive, append(r.Reasons, "the stories were interrupted")
		}
		d.current.print(func() { o.done(r, judgement) })
	})
	if _, unclear := errors.AsType[search.UnclearError](err); unclear {
		return usage(err)
	} else if err != nil {
		return environment(err)
	}
	return nil
}

// phases is a search.Display. It shows each phase of a suite by itself.
type phases struct {
	open    func(liveOptions) *live
	shows   liveOptions
	current *live
}

func (p *phases) Expect(total int, deadline time.Time) {
	if p.current != nil {
		p.current.close()
		p.shows.reported = true // single faults and stories are too many for a line each
	}
	p.shows.total, p.shows.deadline = total, deadline
	p.current = p.open(p.shows)
}

func (p *phases) Follow(c batch.Case, place int) batch.Follower {
	return p.current.begin(c.String(), place)
}

// untested returns everything that was asked for and has no run.
func (o *output) untested() (all []string) {
	for _, c := range o.plan.Cases {
		if !slices.ContainsFunc(o.runs, func(r *reports.Run) bool { return r.Scenario == c.Scenario.Name }) {
			all = append(all, c.Scenario.Name)
		}
	}
	for _, m := range o.plan.missing {
		all = append(all, cmp.Or(m.Scenario, m.What))
	}
	if len(all) > 0 {
		all = []string{strings.Join(slices.Compact(all), ", ")} // the scenarios are one item
	}
	if o.suite != nil {
		all = append(all, o.suite.Untested()...)
	}
	return all
}

// runPlan makes the runs of a plan and shows their progress. It calls done with each run
// in the order of the plan; done may print.
func (a *app) runPlan(ctx context.Context, p batch.Plan, o liveOptions, done func(batch.Case, *reports.Run, batch.Judgement)) (batch.Outcome, error) {
	l := a.live(ctx, o)
	defer l.close()
	p.Follow = func(c batch.Case, place int) batch.Follower { return l.begin(c.String(), place) }
	outcome, err := p.Run(ctx, func(c batch.Case, r *reports.Run, judgement batch.Judgement) {
		l.print(func() { done(c, r, judgement) })
	})
	if err != nil {
		err = environment(err)
	}
	return outcome, err
}

// done handles a run that has ended.
func (o *output) done(r *reports.Run, judgement batch.Judgement) {
	o.runs = append(o.runs, r)
	if o.unsaved == nil && r.Unsaved != nil {
		o.unsaved = environment(r.Unsaved)
	}
	if i := slices.IndexFunc(r.Findings, func(f checker.Finding) bool { return f.Code == checker.LateRelease }); i >= 0 && o.many() {
		o.note = cmp.Or(o.note, r.Scenario+": "+r.Findings[i].Why)
	}
	if !judgement.OK {
		o.failed = append(o.failed, failure{r, reports.Printable(judgement.Word)})
	}
	if !o.asserts {
		o.sum.Add(r)
	}
	if o.ci.used() {
		o.cases = append(o.cases, o.caseOf(r, judgement))
	}
	if o.err == nil {
		o.err = o.tell(r, judgement.Word)
	}
	if o.shown == nil || !judgement.OK && len(o.failed) == 1 {
		whole := *r
		whole.Properties = maps.Clone(r.Properties)
		o.shown = &whole
	}
	// There may be thousands of runs. Their folders keep the evidence.
	r.Events = nil
	r.Findings, r.Assumptions, r.Remarks, r.Versions = nil, nil, nil, nil
	for name, p := range r.Properties {
		bare := checker.Property{Name: name, Verdict: p.Verdict, Cause: p.Cause, FollowsFrom: p.FollowsFrom}
		if o.verdicts[bare] == nil {
			o.verdicts[bare] = &bare
		}
		r.Properties[name] = o.verdicts[bare]
	}
}

// tell prints a run that has ended.
func (o *output) tell(r *reports.Run, word string) error {
	switch {
	case o.plan.flags.json:
		return reports.JSON(o.stdout, r)
	case !o.many():
		return nil // end prints the full report
	}
	place := fmt.Sprint(len(o.runs))
	if n := o.total(); n > 0 && len(o.runs) > n { // a finding of the single faults
		place = fmt.Sprintf("%*s", 2*len(fmt.Sprint(n))+1, "+")
	} else if n > 0 {
		place = fmt.Sprintf("%*d/%d", len(fmt.Sprint(n)), len(o.runs), n)
	}
	measured := ""
	if len(r.Figures) > 0 && !r.OfProgram() { // the summary has a program's takeovers
		measured = "; " + reports.Figures(r.Figures)
	}
	_, err := fmt.Fprintf(o.stdout, "%s  %s: %s (%s) %s%s\n",
		place, r.Title(), word, r.Outline(), r.Duration.Round(time.Millisecond), measured)
	return err
}

// end prints the summary of all runs.
func (o *output) end() error {
	if o.err != nil {
		return environment(o.err)
	}
	if err := linkLatest(o.shown.Dir); err != nil {
		fmt.Fprintf(o.stderr, "lockcheck open needs the run's folder as its argument, because the link to the last run was not created: %v\n", err)
	}
	page := o.summarize()
	if o.plan.flags.json {
		printLines(o.stderr, o.remarks()) // stderr, because stdout must contain only JSON objects
		return nil
	}
	if len(reports.Groups(o.runs)) < len(o.runs) && !o.generates() && (!o.hasSingleFaults() || o.plan.Repeat > 1) { // otherwise the lines above already show everything
		fmt.Fprintln(o.stdout)
		if err := reports.Table(o.stdout, o.runs, o.reportOptions()); err != nil {
			return err
		}
		if err := reports.FigureTable(o.stdout, o.runs, o.reportOptions()); err != nil {
			return err
		}
	}
	if o.many() {
		fmt.Fprintln(o.stdout)
	}
	if o.testsProgram() {
		return o.endProgram(page)
	}
	if !o.many() || o.whole || o.asserts && len(o.failed) > 0 {
		if err := reports.Text(o.stdout, o.shown, o.reportOptions()); err != nil {
			return environment(err)
		}
	}
	switch {
	case o.summarizes():
		fmt.Fprint(o.stdout, o.sum.Text(page))
		return nil
	case o.asserts:
		fmt.Fprintln(o.stdout, o.asserted())
	case len(o.untested()) > 0:
		fmt.Fprintf(o.stdout, "Not tested: %s.\n", strings.Join(o.untested(), ", "))
	}
	printLines(o.stdout, o.remarks())
	return nil
}

func printLines(w io.Writer, lines []string) {
	for _, line := range lines {
		fmt.Fprintln(w, line)
	}
}

// remarks returns notes on the runs, a line each.
func (o *output) remarks() []string {
	lines := o.gate.remarks(o.runs)
	if o.note != "" {
		lines = append(lines, "note: "+reports.Printable(o.note))
	}
	if o.testsProgram() {
		for _, note := range o.suite.Program.Notes {
			lines = append(lines, "note: "+reports.Printable(note))
		}
	} else if o.Cut && o.many() && (o.suite == nil || len(o.suite.Coverage) == 0) { // the coverage of stories shows it
		lines = append(lines, fmt.Sprintf("stopped after the first failure: %s made", o.made()))
	}
	for _, r := range o.Repeated {
		lines = append(lines, fmt.Sprintf("repeated alone, because other runs may have disturbed it: %s (%s); see %s", r.Title(), r.Outline(), r.Dir))
	}
	for _, r := range o.TooSlow {
		lines = append(lines, fmt.Sprintf("repeated with a longer lease, because the machine was too slow for %v: %s; see %s", r.TTL, r.Title(), r.Dir))
	}
	return append(lines, skippedLines(o.plan.missing)...)
}

// skippedLines says what the user asked for but cannot run here.
func skippedLines(missing []batch.Missing) (lines []string) {
	for _, m := range missing {
		lines = append(lines, fmt.Sprintf("skipped: %s: %v", m.What, m.Why))
	}
	return lines
}

// asserted counts the runs that showed the asserted result, and lists the others.
func (o *output) asserted() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d of %d %s", len(o.runs)-len(o.failed), len(o.runs), o.success)
	const most = 20
	for i, f := range o.failed {
		if i == most {
			fmt.Fprintf(&b, "\n  and %d more", len(o.failed)-most)
			break
		}
		fmt.Fprintf(&b, "\n  %s: %s", f.Title(), f.what)
		if f.Dir != "" {
			fmt.Fprintf(&b, "\n    see %s", cmp.Or(f.Page, f.Dir))
		}
	}
	return b.String()
}

// assertion returns the most severe exit status among the runs that did not
// show the asserted result.
func (o *output) assertion() int {
	worst := exitOK
	for _, f := range o.failed {
		// A run that passed is wrong here too: it did not show the asserted violation.
		if s := cmp.Or(exitOf[f.Status], exitViolation); rank(s) > rank(worst) {
			worst = s
		}
	}
	return worst
}

func (a *app) reportOptions() reports.Options {
	return reports.Options{Width: a.width(), Color: a.color(), Verbose: a.verbose}
}
