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
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/faults"
	"github.com/lockcheck/lockcheck/internal/kinds/programs"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/present/summary"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// manner says how a command presents runs.
type manner struct {
	success string // word for runs with the expected result, such as "passed"
	failure string // word for the runs that the progress display counts, such as "violation"
	asserts bool   // the command asserts a result, which may be a violation
	whole   bool   // print the full report of one run, even if it is as expected
	answers bool   // print the full report of the gravest finding, and the answers
}

var (
	gating      = manner{success: "passed", failure: "violation"}
	answering   = manner{success: "passed", failure: "violation", answers: true}
	verifying   = manner{success: "as expected", failure: "failure", asserts: true}
	reproducing = manner{success: "reproduced", failure: "failure", asserts: true, whole: true}
)

// output prints the runs of a test as they end, and a summary.
type output struct {
	*app
	plan *plan
	manner
	gate    gate // the zero value for commands that assert a result
	result  *explore.Result
	safeTo  string // what a lock that passes can be used for; "" if these runs do not say
	note    string // the first harmless wrong answer in runs whose reports are not printed
	runs    []*reports.Run
	shown   *reports.Run // run whose full report is printed: the gravest harm, the first that was not as expected, or else the first
	ci      *ci
	cases   []reports.Case  // the runs as cases for continuous integration, if enabled
	failed  []failure       // runs that were not as expected
	sum     summary.Summary // of all runs, unless the command asserts a result
	err     error           // error from writing the output
	unsaved error           // why the folder of a run is incomplete, for the first such run

	held     []*reports.Run                         // totals whose JSON waits for the end of the test, when all gaps are known
	verdicts map[checker.Property]*checker.Property // shared by runs with equal verdicts
}

// failure is a run that was not as expected, and what it showed instead.
type failure struct {
	*reports.Run
	what string
}

func (a *app) output(p *plan, m manner) *output {
	return &output{
		app: a, plan: p, manner: m, verdicts: map[checker.Property]*checker.Property{},
		sum: summary.Summary{Variants: p.variants, Shard: p.shard},
	}
}

// total returns the number of planned runs of named scenarios, or 0 if they are not all that is planned.
func (o *output) total() int {
	if o.plan.repeatsForBudget() || len(o.plan.Subjects) > 0 {
		return 0
	}
	return len(o.plan.Cases) * o.plan.Repeats
}

// made returns the number of runs made, in words.
func (o *output) made() string {
	if o.total() == 0 {
		return reports.Counted(len(o.runs), "run")
	}
	return fmt.Sprintf("%d of %s", len(o.runs), reports.Counted(o.total(), "run"))
}

// many reports whether there may be several runs. If so, each run is printed as one line.
func (o *output) many() bool { return o.total() != 1 || o.addsFaults() }

func (o *output) addsFaults() bool { return !o.asserts && faults.HasSingles(o.plan.Cases) }

// run runs the parts of the test and prints the result. It returns the error that ends the command.
func (o *output) run(ctx context.Context, parts ...explore.Part) error {
	var err error
	if o.ci, err = o.openCI("lockcheck "+o.plan.command, o.plan.flags); err != nil {
		return err
	}
	err = o.runAll(ctx, parts)
	var interrupted, doubt error
	if ctx.Err() != nil {
		interrupted = exitError{exitInterrupted, fmt.Errorf("interrupted: %s made; the records are in %s", o.made(), o.plan.flags.out)}
	}
	if len(o.result.Doubts) > 0 {
		doubt = exitError{exitInconclusive, errors.New(strings.Join(o.result.Doubts, "; "))}
	}
	if len(o.runs) == 0 {
		err = errors.Join(err, o.writeCases(cmp.Or(interrupted, err, doubt)))
		if interrupted == nil && cmp.Or(err, doubt) != nil {
			return cmp.Or(err, doubt)
		}
		return errors.Join(exitError{exitInterrupted, errors.New("interrupted before anything was recorded")}, err)
	}
	o.gate.followRenames(o.runs, o.result)
	ranToEnd := err == nil && ctx.Err() == nil && !o.result.Cut
	unwritten := o.gate.finish(o.runs, o.result.Scope, ranToEnd && doubt == nil)
	o.sum.Stopped = cmp.Or(interrupted, err, unwritten) != nil // the verdict must agree with the exit status
	o.conclude()
	err = errors.Join(err, o.writeCases(cmp.Or(interrupted, err, o.unsaved, doubt, unwritten)))
	o.sum.Stopped = o.sum.Stopped || err != nil
	err = errors.Join(err, o.end())
	if o.gate.writeBaseline != "" && unwritten == nil {
		o.warnOfPartialBaseline()
	}
	// An interrupt comes first, and so decides the status: it may have caused the other errors.
	return finally(exitOf[o.sum.Outcome()], errors.Join(interrupted, err, unwritten, o.unsaved))
}

// writeCases writes the results for continuous integration. cutShort says why the test did not finish, or is nil.
func (o *output) writeCases(cutShort error) error {
	if o.summarizes() && len(o.runs) > 0 {
		o.ci.overview = o.sum.Overview()
	}
	return o.ci.write(slices.Concat(o.cases, leftOut(o.plan.missing), o.sum.Cases(), o.unfinished(cutShort)))
}

// runAll runs the test, and shows its progress.
func (o *output) runAll(ctx context.Context, parts []explore.Part) (err error) {
	t := o.plan.Test
	t.GoOnUnsaved = true
	t.OnRun = func(trial *explore.Trial) { o.done(*trial.Run, trial.Judgement) }
	t.OnTotal = func(total *explore.Total) {
		r := total.Record()
		r.Replay = o.plan.commandOf(total)
		r.Coverage.Defects = o.sum.DefectsOf(r)
		if o.plan.flags.json && ctx.Err() != nil && r.Status == reports.Pass {
			r.Status, r.Reasons = reports.Inconclusive, append(r.Reasons, "the stories were interrupted")
		}
		judgement := explore.Gate{}.Judge(explore.Case{}, r)
		judgement.OK, judgement.Word = judgement.OK || o.gate.allowInconclusive, reports.Stories(total.Passed())+" "+judgement.Word
		o.done(*r, judgement)
	}
	t.OnNews = func(line string) {
		w := o.stdout
		if o.plan.flags.json {
			w = o.stderr // stdout must contain only JSON objects
		}
		fmt.Fprintln(w, reports.Printable(line))
	}
	o.result, err = o.runTest(ctx, t, liveOptions{counts: o.manner.failure, reported: !o.many() || !o.plan.flags.json}, parts...)
	return err
}

// untested returns everything that was asked for and has no run.
func (o *output) untested() (all []string) {
	ran := func(scenario string) bool {
		return slices.ContainsFunc(o.runs, func(r *reports.Run) bool { return r.Scenario == scenario })
	}
	for _, c := range o.plan.Cases {
		if !ran(c.Scenario.Name) {
			all = append(all, c.Scenario.Name)
		}
	}
	if len(o.plan.Subjects) > 0 && !o.answers && !ran(record.Stories) {
		all = append(all, record.Stories)
	}
	for _, m := range o.plan.missing {
		all = append(all, cmp.Or(m.Scenario, m.What))
	}
	if len(all) > 0 {
		all = []string{strings.Join(slices.Compact(all), ", ")} // the scenarios are one item
	}
	if o.addsFaults() && !slices.ContainsFunc(o.plan.Cases, func(c explore.Case) bool { return ran(c.Scenario.Name) }) && o.result.Untested == nil {
		all = append(all, "single faults") // the test ended before their kind could say so
	}
	return all
}

// runTest runs the parts of a test and shows their progress. The test's functions may print.
func (a *app) runTest(ctx context.Context, t explore.Test, o liveOptions, parts ...explore.Part) (*explore.Result, error) {
	l := a.live(ctx, o)
	defer l.close()
	t.Progress, t.OnRun, t.OnTotal, t.OnNews = l, printing(l, t.OnRun), printing(l, t.OnTotal), printing(l, t.OnNews)
	t.OnStep = l.showStep
	result, err := t.Run(ctx, parts...)
	if _, unclear := errors.AsType[programs.UnclearError](err); unclear {
		return result, usage(err)
	} else if err != nil {
		return result, environment(err)
	}
	return result, nil
}

// runEach runs the named scenarios of a test, and calls done with each run in order; done may print.
func (a *app) runEach(ctx context.Context, t explore.Test, o liveOptions, done func(*reports.Run)) (*explore.Result, error) {
	t.OnRun = func(trial *explore.Trial) { done(trial.Run) }
	return a.runTest(ctx, t, o, scenario.Test)
}

// printing makes room on the terminal for what a function prints. It returns nil for nil.
func printing[T any](l *live, f func(T)) func(T) {
	if f == nil {
		return nil
	}
	return func(v T) { l.print(func() { f(v) }) }
}

// done handles a run that has ended.
func (o *output) done(run reports.Run, judgement explore.Judgement) {
	r := &run
	r.Properties = maps.Clone(r.Properties)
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
	if o.shown == nil || !judgement.OK && (len(o.failed) == 1 || r.Harm() != nil && reports.WorstFirst(r, o.shown) < 0) {
		whole := *r
		whole.Properties = maps.Clone(r.Properties)
		o.shown = &whole
	}
	// There may be thousands of runs. Their folders keep the evidence.
	r.History, r.Events = nil, nil
	r.Findings, r.Assumptions, r.Remarks, r.Versions = nil, nil, nil, nil
	for name, p := range r.Properties {
		bare := checker.Property{Name: name, Verdict: p.Verdict, Cause: p.Cause, Call: p.Call, FollowsFrom: p.FollowsFrom, Harm: p.Harm}
		if o.verdicts[bare] == nil {
			o.verdicts[bare] = &bare
		}
		r.Properties[name] = o.verdicts[bare]
	}
}

// tell prints a run that has ended.
func (o *output) tell(r *reports.Run, word string) error {
	switch {
	case o.plan.flags.json && o.gate.strict && r.Coverage != nil:
		whole := *r
		whole.Properties = maps.Clone(r.Properties)
		o.held = append(o.held, &whole)
		return nil
	case o.plan.flags.json:
		return reports.JSON(o.stdout, r)
	case !o.many():
		return nil // end prints the full report
	case o.answers && r.Status == reports.Violation && r.Harm() != nil: // it gets no number, because the list numbers the defects
		_, err := fmt.Fprintln(o.stdout, "found:", reports.Printable(r.Harm().String()+", "+r.Harm().Cause))
		return err
	case r.Coverage != nil && r.Coverage.Defects != nil && r.Status == reports.Pass: // "2 stories pass" would read like a verdict
		return nil
	}
	place := fmt.Sprint(len(o.runs))
	if n := o.total(); n > 0 && len(o.runs) > n { // a finding of the single faults
		place = fmt.Sprintf("%*s", 2*len(fmt.Sprint(n))+1, "+")
	} else if n > 0 {
		place = fmt.Sprintf("%*d/%d", len(fmt.Sprint(n)), len(o.runs), n)
	}
	measured := ""
	if len(r.Figures) > 0 && !o.answers { // the summary has a program's takeovers
		measured = "; " + reports.Figures(r.Figures)
	}
	_, err := fmt.Fprintf(o.stdout, "%s  %s: %s (%s) %s%s\n",
		place, r.Title(), word, r.Outline(), r.Duration.Round(time.Millisecond), measured)
	return err
}

// end prints the summary of all runs.
func (o *output) end() error {
	for _, total := range o.held {
		o.err = cmp.Or(o.err, reports.JSON(o.stdout, o.sum.Judged(total)))
	}
	if o.err != nil {
		return environment(o.err)
	}
	if err := linkLatest(o.shown.Dir); err != nil {
		fmt.Fprintf(o.stderr, "lockcheck open needs the run's folder as its argument, because the link to the last run was not created: %v\n", err)
	}
	page := o.savePage()
	if o.plan.flags.json {
		printLines(o.stderr, o.remarks()) // stderr, because stdout must contain only JSON objects
		if o.sum.Outcome() != o.sum.Status {
			printLines(o.stderr, o.sum.Overview().Lines())
		}
		fmt.Fprint(o.stderr, summary.Departures(o.plan.flags.library))
		return nil
	}
	if len(reports.Groups(o.runs)) < len(o.runs) && len(o.plan.Subjects) == 0 && (!o.addsFaults() || o.plan.Repeats > 1) { // otherwise the lines above already show everything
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
	if o.answers {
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
	fmt.Fprint(o.stdout, summary.Departures(o.plan.flags.library))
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
	for _, note := range o.result.Notes {
		lines = append(lines, "note: "+reports.Printable(note))
	}
	lines = append(lines, o.result.Doubts...)
	if o.result.Cut && o.many() && !o.answers && len(o.result.Totals) == 0 { // the coverage of stories shows it
		lines = append(lines, fmt.Sprintf("stopped after the first failure: %s made", o.made()))
	}
	for _, r := range o.result.Repeated {
		lines = append(lines, fmt.Sprintf("repeated alone, because other runs may have disturbed it: %s (%s); see %s", r.Title(), r.Outline(), r.Dir))
	}
	for _, r := range o.result.TooSlow {
		lines = append(lines, fmt.Sprintf("repeated with a longer lease, because the machine was too slow for %v: %s; see %s", r.TTL, r.Title(), r.Dir))
	}
	return append(lines, skippedLines(o.plan.missing)...)
}

// skippedLines says what the user asked for but cannot run here.
func skippedLines(missing []scenario.Missing) (lines []string) {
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

func (a *app) reportOptions() reports.Options {
	return reports.Options{Width: a.width(), Color: a.color(), Verbose: a.verbose}
}
