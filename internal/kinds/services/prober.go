package services

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// explain adds the window, the trials of repairs and the source lines to a finding.
func (s *search) explain(ctx context.Context, t *explore.Trial) {
	task := t.Data.(task)
	if task.round != task.track.round { // skip a rare finding that is reported at the end, when its round's model may be gone
		return
	}
	log := judge.LogOf(t.Run)
	harm := t.Run.Primary().Harm
	if log == nil || harm == nil {
		return
	}
	finding := explain.Finding{Story: task.story, Run: t.Run, Log: log, Harm: s.findings.NewPart(*harm, log)}
	if s.hasBudget() {
		finding.TimeLeft = s.test.Left()
	}
	p := prober{search: s, round: task.round, trial: t, harm: *t.Run.Harm()}
	explainer := task.round.explainer
	s.times.measure(task.round.Round, explaining, func() { explainer.FindWindow(ctx, finding, p) })
	if s.rules.answers { // FindLines may stop the copies, so the trials come first
		s.times.measure(task.round.Round, repairing, func() { p.tryRepairs(ctx, finding) })
	}
	s.times.measure(task.round.Round, explaining, func() { explainer.FindLines(ctx, finding, p) })
	t.Note(servicelog.InquiryEvent, log.Inquiry)
}

// repairDeadline returns when the trials of repairs must end if they begin now. All trials of a test get a fifth of its
// other time so far, but enough for a small test.
func (s *search) repairDeadline() time.Time {
	const share, least = 5, 20 * time.Second
	spent := s.times.sum().Repairs
	other := time.Since(s.test.Began()) - spent
	left := max(least, other/share) - spent
	if s.hasBudget() {
		left = min(left, s.test.Left())
	}
	return time.Now().Add(left)
}

// prober is the explain.Prober for one finding.
type prober struct {
	search *search
	round  *round
	trial  *explore.Trial // the trial of the finding
	harm   checker.Harm   // the harm of the finding
}

// Probe plays a story, and caches a run that has a verdict, so that the search need not play the story again.
// A story with new harm goes to the front of the queue, and becomes a finding of its own.
func (p prober) Probe(ctx context.Context, story plan.Story) *reports.Run {
	s := p.search
	story = p.round.queue.AsPlanned(story)
	c := s.caseOf(p.round, story)
	var x execution
	var err error
	p.use(func(on *track) { x, err = on.play(c, s.pace(ctx)) })
	if err != nil {
		return nil
	}
	if x.played.Status.Conclusive() {
		p.round.probes.Store(story.Key(), x)
	} else if !x.Missed() { // a hold that is never reached counts as harmless
		return nil
	}
	if x.played.Status == reports.Violation && s.findings.HasNewHarm(x.played.Run, p.harm) {
		p.round.queue.Prioritize(story)
	}
	return x.played.Run
}

func (p prober) Locate(ctx context.Context, calls []execute.Blamed) (origins []servicelog.Origin) {
	p.use(func(on *track) { origins = on.locate(ctx, calls) })
	return origins
}

func (p prober) tryRepairs(ctx context.Context, f explain.Finding) {
	trials := p.round.explainer.PlanTrials(f, &p.search.checked)
	if trials.IsEmpty() {
		return
	}
	deadline := p.search.repairDeadline()
	pace := p.search.pace(ctx)
	p.use(func(on *track) {
		on.withWorkshop(func(w explain.Workshop) { f.Log.Trials = trials.Make(ctx, w, pace, deadline) })
	})
}

// use calls work with the track of the finding. The other tracks of an application go on meanwhile.
func (p prober) use(work func(*track)) {
	on := p.round.track
	if !p.round.HasRoutes() { // the finding may end the only round
		work(on)
		return
	}
	p.trial.Meanwhile(func() { work(on) })
}
