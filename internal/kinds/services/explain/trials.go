package explain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Workshop makes runs with a repair in place. execute.Executor documents its methods.
type Workshop interface {
	PlayRepaired(context.Context, race.Repair, execute.Pace, []scenarios.Move) (*servicelog.Log, error)
	RepeatRepaired(context.Context, race.Repair, time.Time) (requests int, err error)
}

// Checked remembers across the rounds of a test how the requests have answered with each repair.
// The zero value is ready for use. Only one finding may use it at a time.
type Checked struct{ byRepair map[string]check }

type check struct {
	requests int
	err      error
}

// blamedStory is the story of a finding, with the places of its deciding statements.
type blamedStory struct {
	plan.Story
	places []servicelog.Place
}

// Trials is the plan for trying the repairs of one finding.
type Trials struct {
	repairs []race.Repair
	failed  []plan.Story // the stories that have shown this defect
	further []plan.Story // stories that may show it in another way, and that need not come about
	// isError means that the harm is itself an error, so a loser that fails is no improvement.
	isError bool
	checked *Checked
}

// PlanTrials returns the repairs that can be tried for a finding, with the stories that must pass. It needs the window.
func (e *Explainer) PlanTrials(f Finding, checked *Checked) Trials {
	if !f.Story.CanBeRepaired() {
		return Trials{}
	}
	property := f.Run.Primary().Name
	own := blamedStory{Story: e.pastSettings(f.Story), places: placesOf(race.Blamed(f.Log, property))}
	t := Trials{failed: []plan.Story{own.Story}, isError: f.Harm.Kind == servicelog.Error, checked: checked}
	for _, other := range e.earlier {
		if other.sharesStatement(own) {
			t.failed = append(t.failed, other.Story)
		}
	}
	e.earlier = append(e.earlier, own)
	var holds servicelog.Calls
	t.repairs, holds = race.Repairs(f.Log, property)
	for _, c := range holds {
		t.add(e.overtakingAt(f.Story, c))
	}
	return t
}

// pastSettings moves the hold of an overtaking from a setting to the next call, which gives the same race.
// A driver may leave out a setting, such as that of autocommit, inside the transaction of a repair.
func (e *Explainer) pastSettings(s plan.Story) plan.Story {
	if s.Theme != plan.Overtake {
		return s
	}
	calls, _ := e.plan.CallsAroundHold(s)
	next := calls[min(s.Step, len(calls)):].Where(func(c *servicelog.Call) bool { return c.Does != fact.Configures }).First()
	if next == nil || next == calls[s.Step] {
		return s
	}
	moved, _ := e.plan.Overtaking(s.Pair, next.Place())
	return moved
}

func (s blamedStory) sharesStatement(other blamedStory) bool {
	return s.Pair == other.Pair && slices.ContainsFunc(s.places, func(p servicelog.Place) bool { return slices.Contains(other.places, p) })
}

// overtakingAt returns the story in which the request that has sent a call of the failed story is held back at that call.
func (e *Explainer) overtakingAt(failed plan.Story, c *servicelog.Call) (_ plan.Story, ok bool) {
	pair := failed.Pair
	if c.Copy == learn.Second {
		slices.Reverse(pair[:])
	}
	return e.plan.Overtaking(pair, c.Place())
}

func (t *Trials) add(s plan.Story, ok bool) {
	isSame := func(other plan.Story) bool { return other.Key() == s.Key() }
	if ok && !slices.ContainsFunc(slices.Concat(t.failed, t.further), isSame) {
		t.further = append(t.further, s)
	}
}

// IsEmpty reports whether there is nothing to try.
func (t Trials) IsEmpty() bool { return len(t.repairs) == 0 }

// Make tries one repair after another until one works. No trial begins after the deadline.
func (t Trials) Make(ctx context.Context, w Workshop, pace execute.Pace, deadline time.Time) (all []servicelog.Trial) {
	for _, repair := range t.repairs {
		r := trialRun{Trials: t, workshop: w, repair: repair, pace: pace, deadline: deadline}
		outcome, err := r.try(ctx)
		trial := servicelog.Trial{Repair: repair.Kind, Advice: repair.Advice, Result: resultOf(err), Outcome: outcome}
		if err != nil {
			trial.Outcome = err.Error()
		}
		all = append(all, trial)
		if err == nil || errors.Is(err, execute.ErrNoTime) || ctx.Err() != nil {
			break
		}
	}
	return all
}

func resultOf(err error) servicelog.TrialResult {
	if err == nil {
		return servicelog.RepairWorks
	}
	if _, isRefuted := errors.AsType[execute.Refutation](err); isRefuted {
		return servicelog.RepairFails
	}
	return servicelog.RepairUntried
}

// trialRun is the trial of one repair.
type trialRun struct {
	Trials
	workshop Workshop
	repair   race.Repair
	pace     execute.Pace
	deadline time.Time

	stories    int  // how many have passed
	hasLoser   bool // the repair has refused a statement
	loserFails bool // its request has then failed
}

// try returns what the trial has shown, or why the repair is not known to work.
func (r *trialRun) try(ctx context.Context) (outcome string, _ error) {
	if time.Now().After(r.deadline) {
		return "", execute.ErrNoTime
	}
	for _, s := range r.failed {
		if err := r.play(ctx, s); err != nil {
			return "", err
		}
	}
	for _, s := range r.further {
		if err := r.play(ctx, s); err != nil && !errors.Is(err, oracle.ErrMissed) {
			return "", err
		}
	}
	requests, err := r.repeatRequests(ctx)
	if err != nil {
		return "", err
	}
	const format = "the harm was gone in %s, and %s without overlap answered as before"
	return fmt.Sprintf(format, reports.Stories(r.stories), reports.Counted(requests, "request")) + r.fateOfLoser(), nil
}

func (r *trialRun) play(ctx context.Context, s plan.Story) error {
	log, err := r.workshop.PlayRepaired(ctx, r.repair, r.pace, s.Moves)
	if err != nil {
		return err
	}
	if err := r.judge(log); err != nil {
		return err
	}
	r.stories++
	return nil
}

// judge returns an error unless a story had no harm, other than the error of a loser whom the repair has refused.
func (r *trialRun) judge(log *servicelog.Log) error {
	refused := log.Calls.Where(r.repair.HasRefused).First()
	r.hasLoser = r.hasLoser || refused != nil
	if refused != nil {
		hasFailed := func(x servicelog.Request) bool { return x.Copy == refused.Copy && x.Outcome == servicelog.Unknown }
		r.loserFails = r.loserFails || slices.ContainsFunc(log.Requests, hasFailed)
	}
	harm := log.Harm()
	switch {
	case log.Recovery != nil && log.Recovery.Failure != "":
		return execute.Refutation("a request got stuck")
	case log.Read == nil:
		return errors.New("its story had no verdict")
	case harm == nil:
		return nil
	case harm.Kind != servicelog.Error:
		return execute.Refutation("the harm stayed")
	}
	failure := log.Failure()
	isLoser := !failure.Crashed && refused != nil && failure.Copy == refused.Copy
	if !isLoser || r.isError {
		return execute.Refutation("a request failed")
	}
	return nil
}

func (r *trialRun) fateOfLoser() string {
	switch {
	case r.loserFails:
		return ". The loser now fails, so its error needs handling"
	case r.hasLoser:
		return ". The loser's error is handled already"
	}
	return ""
}

// overtime lets a trial end whose stories have passed, so that their time is not wasted.
const overtime = 10 * time.Second

// repeatRequests checks the other requests once for each repair.
func (r *trialRun) repeatRequests(ctx context.Context) (int, error) {
	key := r.repair.Key()
	known, isKnown := r.checked.byRepair[key]
	if isKnown {
		return known.requests, known.err
	}
	requests, err := r.workshop.RepeatRepaired(ctx, r.repair, r.deadline.Add(overtime))
	if resultOf(err) != servicelog.RepairUntried {
		if r.checked.byRepair == nil {
			r.checked.byRepair = map[string]check{}
		}
		r.checked.byRepair[key] = check{requests, err}
	}
	return requests, err
}
