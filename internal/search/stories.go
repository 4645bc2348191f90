package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	// defaultLease is short, because stories wait for leases to end, and yet long enough for a
	// busy machine.
	defaultLease = 400 * time.Millisecond
	// mostFailures ends a search for a lock that fails all the time. Such stories are slow.
	mostFailures = 25
	virtualRoom  = 8 // stories in progress in virtual time
	// overtime is how long stories and their examination may go on in real time when the budget is used up.
	overtime = 3 * time.Second
)

// leaseFactors has an entry for each time that a story is played, if it was too slow for its lease.
var leaseFactors = []time.Duration{1, 1, 4, 4, 12}

// Stories tests a lock with generated stories, until they have covered the plan of package moves.
type Stories struct {
	Spec run.Spec // with run.VirtualRuntime, the stories run in virtual time
	// Plan says how to make runs. Parallel limits the lanes, and 0 leaves that to the
	// search. A Budget ends the search early, or extends the plan. With FailFast, only stories
	// that may show something graver follow a finding that is not inconclusive.
	Plan batch.Plan
	// Within ends the search early, and never extends the plan; 0 means no limit.
	Within time.Duration
	// Exhaustive makes the search go on however many stories fail.
	Exhaustive bool
	// Faults limits the kinds of faults that moves inject; nil means all.
	Faults []string
	// Inspect is called with each folder that has logs of clients, before it is removed. It may be
	// nil, and is called concurrently.
	Inspect func(dir string)
}

// Result is the result of generated stories.
type Result struct {
	Findings []*Finding        // one for each cause that the baseline does not know, the gravest first
	Coverage *reports.Coverage // nil if no story could be played
	// Summary stands for all stories that passed, and has the coverage. It has no folder, and is nil
	// if no story was played, or if none passed and there are findings.
	Summary *reports.Run
	Cut     bool // the search ended because of its findings
}

// telling is one search with generated stories.
type telling struct {
	Stories
	Result
	virtual bool
	lease   time.Duration
	alone   timing // of the first story
	lock    moves.Lock
	plan    *moves.Plan
	lanes   *lanes // nil in virtual time
	keys    *rand.Rand
	again   []*job // stories to play once more
	rare    []*rarity
	opening *Finding // the failure of the first story, or nil
	total   tally
	narrow  int // failed stories that show only a late grant
}

// job is a story to play.
type job struct {
	*moves.Story
	attempt int // index in leaseFactors

	scenario *scenarios.Scenario
	played   *run.Played
	earlier  []*scenarios.Scenario // what its lane played before
	err      error
	ended    bool // only in virtual time
}

// hasVerdict reports whether a story that may have been cut off has passed, or has shown a flaw.
func (j *job) hasVerdict() bool {
	return j.err == nil && (j.played.Status.Conclusive() || len(verdict.Crashes(j.played.Run)) > 0)
}

// Run plays the stories. It calls found with each finding, as soon as that is shrunk and confirmed. A
// narrow finding and those that could not be confirmed come at the end. The result is valid even after an error.
func (s Stories) Run(ctx context.Context, found func(*Finding)) (_ Result, err error) {
	began := time.Now()
	t := &telling{Stories: s, virtual: s.Spec.Runtime == run.VirtualRuntime, keys: rand.New(rand.NewPCG(uint64(s.Spec.Seed), 1))}
	t.Spec.TTL = cmp.Or(s.Spec.TTL, defaultLease)
	if t.virtual {
		t.Spec.TTL = cmp.Or(s.Spec.TTL, run.VirtualLease)
	}
	t.lease = t.Spec.Lease(moves.Opening())
	if err := t.open(ctx); err != nil || t.plan == nil {
		for _, f := range t.Findings {
			found(f)
		}
		return t.Result, err
	}
	if !t.virtual {
		cast := moves.Opening()
		cast.Clients, cast.Nodes = t.lock.Cast()
		cast.Assume = t.lock.Assumed
		t.lanes = newLanes(cast, t.options(t.lease), s.Plan.Parallel, t.alone, s.Inspect)
		defer func() { err = errors.Join(err, t.lanes.close()) }()
	}
	err = t.explore(ctx, began, found)
	err = errors.Join(err, t.reportRest(found))
	t.Cut = t.Cut || t.limit() < reports.Narrow
	t.Coverage = t.total.coverage(t.lock, t.plan.Coverage())
	if t.Coverage.Passed() > 0 || len(t.Findings) == 0 {
		t.Summary = t.total.summary(t.lock, t.Coverage, time.Since(began))
	}
	return t.Result, err
}

func (t *telling) options(lease time.Duration) run.Options {
	o := run.Options{Spec: t.Spec, Repeat: 1, Cache: t.Plan.Cache, Out: t.Plan.Out, Serve: t.Plan.Serve, NoMessages: true}
	o.TTL = lease
	if t.Plan.Command != nil {
		o.Replay = t.Plan.Command(batch.Case{Spec: t.Spec})
	}
	return o
}

// specOf returns the spec for a story. Unless the user has chosen the size of a cluster, it has one
// member wherever more would only take room.
func (t *telling) specOf(sc *scenarios.Scenario) run.Spec {
	spec := t.Spec
	spec.TTL = sc.TTL.Time
	if spec.Nodes == 0 && t.lock.OneService && slices.Contains(spec.Backend.Nodes, 1) && !moves.NeedsCluster(sc) {
		spec.Nodes = 1
	}
	return spec
}

// complete gives a generated scenario its lease, and a key that no other has.
func (t *telling) complete(sc *scenarios.Scenario, lease time.Duration) *scenarios.Scenario {
	completed := *sc
	completed.Key, completed.TTL = fmt.Sprintf("job-%08xa", t.keys.Uint32()), scenarios.Duration{Time: lease}
	return &completed
}

// open plays the first story on new processes, and makes the plan for what the lock declares. If
// the clients cannot start or are set up wrongly, it makes no plan, and that run is the only finding.
func (t *telling) open(ctx context.Context) error {
	p := t.Plan
	p.Cases, p.Expect = []batch.Case{{Scenario: t.complete(moves.Opening(), t.lease), Spec: t.Spec}}, batch.Gate{}
	p.Repeat, p.Parallel, p.Budget, p.Follow, p.Keep = 1, 1, 0, nil, nil
	var removed error
	_, err := p.Run(ctx, func(c batch.Case, r *reports.Run, _ batch.Judgement) {
		trace := moves.TraceOf(r.History)
		if trace == nil || verdict.WrongSetUp(r) {
			t.Findings, t.Cut = []*Finding{newFinding(c, r)}, true
			return
		}
		t.lock, t.alone = learnt(trace).WithFaults(t.Faults), timingOf(r.History)
		t.lock.OneService = t.Spec.OneService()
		t.plan = moves.NewPlan(t.lock, t.Spec.Seed)
		if r.Status == reports.Violation && len(t.lock.Assumed) == 0 && !verdict.MayBeTooSlow(r) {
			kept := *r // with its history
			kept.Summary, kept.Seen = describe(c.Scenario), &reports.Rate{Hits: 1, Runs: 1}
			t.opening = newFinding(c, &kept)
			t.opening.symptom, _ = symptomOf(r)
			return
		}
		removed = os.RemoveAll(r.Dir)
	})
	if t.lock.Permits > moves.MostPermits {
		t.plan, err = nil, fmt.Errorf("the semaphore has %d permits, and stories can fill at most %d: test it with fewer", t.lock.Permits, moves.MostPermits)
	}
	return errors.Join(err, removed)
}

// explore keeps as many stories in progress as there is room for.
func (t *telling) explore(outer context.Context, began time.Time, found func(*Finding)) (err error) {
	ctx, stop := context.WithCancel(outer)
	defer stop()
	budget := cmp.Or(t.Plan.Budget, t.Within)
	var deadline *time.Timer // set when the first story has ended, so that each search has a result
	var playing []*job       // in the order in which they began
	ended := make(chan *job, max(mostLanes, t.room()))
	for {
		hasTime := budget == 0 || time.Since(began) < budget || t.total.Stories+len(playing) < fewestTrials
		goOn := err == nil && ctx.Err() == nil && !t.Cut && hasTime
		if goOn && len(playing) < t.room() {
			if j := t.next(); j != nil {
				playing = append(playing, j)
				go func() { t.play(ctx, j); ended <- j }()
				continue
			}
			if t.limit() < reports.Narrow && !slices.ContainsFunc(playing, t.matters) {
				t.Cut = true
			}
		}
		if t.Cut {
			stop()
		}
		switch {
		case len(playing) > 0:
			j := t.await(playing, ended)
			playing = slices.DeleteFunc(playing, func(other *job) bool { return other == j })
			if budget > 0 && !t.virtual && deadline == nil {
				deadline = time.AfterFunc(max(0, budget-time.Since(began))+overtime, stop)
				defer deadline.Stop()
			}
			if err == nil && outer.Err() == nil && !t.Cut && t.matters(j) && (ctx.Err() == nil || j.hasVerdict()) {
				err = t.count(ctx, j, found)
			}
		case goOn && t.Plan.Budget > 0 && t.total.Stories > 0 && !(t.Plan.FailFast && t.decided()):
			t.total.gate = cmp.Or(t.total.gate, new(t.plan.Coverage()))
			t.plan.Extend()
		default:
			return err
		}
	}
}

// await returns a story that has ended. In virtual time that is the oldest, so that a seed gives
// the same stories on every machine.
func (t *telling) await(playing []*job, ended <-chan *job) *job {
	if !t.virtual {
		return <-ended
	}
	for !playing[0].ended {
		(<-ended).ended = true
	}
	return playing[0]
}

func (t *telling) room() int {
	if t.virtual {
		return virtualRoom
	}
	return t.lanes.room()
}

// next returns the story to play next, or nil.
func (t *telling) next() (j *job) {
	t.again = slices.DeleteFunc(t.again, func(j *job) bool { return !t.matters(j) })
	// A last attempt waits for the end of the plan, when fewer stories compete for the machine.
	if i := slices.IndexFunc(t.again, func(j *job) bool { return j.attempt+1 < len(leaseFactors) }); i >= 0 {
		j = t.again[i]
		t.again = slices.Delete(t.again, i, i+1)
	} else if story := t.plan.Next(t.limit()); story != nil {
		j = &job{Story: story}
	} else if len(t.again) > 0 {
		j, t.again = t.again[0], t.again[1:]
	} else {
		return nil
	}
	sc := t.plan.Scenario(j.Story)
	j.scenario = t.complete(sc, max(sc.TTL.Time, t.leaseOf(leaseFactors[j.attempt])))
	j.scenario.Summary = describe(j.scenario)
	return j
}

// play plays a story. It is called concurrently.
func (t *telling) play(ctx context.Context, j *job) {
	if t.virtual {
		j.played, j.err = run.PlayVirtual(j.scenario, t.options(j.scenario.TTL.Time))
		return
	}
	j.played, j.earlier, j.err = t.lanes.play(ctx, j.scenario, t.specOf(j.scenario).Nodes)
}

// retry plays a story once more, and reports whether it may be.
func (t *telling) retry(j *job) bool {
	if t.virtual || j.attempt+1 == len(leaseFactors) {
		return false
	}
	t.again = append(t.again, &job{Story: j.Story, attempt: j.attempt + 1})
	return true
}

// lengthen plays a story once more with the next longer lease, and reports whether there is one.
func (t *telling) lengthen(j *job) bool {
	attempt := slices.IndexFunc(leaseFactors, func(factor time.Duration) bool { return t.leaseOf(factor) > j.scenario.TTL.Time })
	if attempt >= 0 {
		t.again = append(t.again, &job{Story: j.Story, attempt: attempt})
	}
	return attempt >= 0
}

func (t *telling) leaseOf(factor time.Duration) time.Duration {
	return min(t.lease*factor, max(t.lease, batch.LongestLease))
}

// count handles a story that has ended.
func (t *telling) count(ctx context.Context, j *job, found func(*Finding)) error {
	switch {
	case errors.Is(j.err, bubble.ErrStopped):
		t.total.Stopped++
		t.plan.Drop(j.Story)
		return nil
	case errors.Is(j.err, bubble.ErrLeft) && len(t.Findings) > 0: // the finding matters more
		t.plan.Drop(j.Story)
		return nil
	case j.err != nil && t.retry(j):
		return nil
	case j.err != nil:
		return fmt.Errorf("in the story %q: %w", describe(j.scenario), j.err)
	}
	r := j.played.Run
	trace := cmp.Or(moves.TraceOf(r.History), &moves.Trace{})
	symptom, known := symptomOf(r)
	t.total.begin(r)
	t.total.Stories++
	if t.Plan.Follow != nil { // stories are too short to watch, so they only count
		t.Plan.Follow(batch.Case{Scenario: j.scenario, Spec: t.Spec}, 0).End("", r.Status == reports.Violation && !known, !r.Status.Conclusive())
	}
	switch {
	case symptom == "" || known:
		t.total.add(r)
		if trace.Late() && t.lengthen(j) {
			return nil
		}
	case slices.ContainsFunc(t.Findings, func(f *Finding) bool { return f.symptom == symptom && f.Run.Gravity() <= r.Gravity() }):
		t.total.fail(r)
	case symptom == inconclusive && j.attempt == 0 && t.retry(j):
		t.total.Unproved++
		return nil
	default:
		failed, err := t.suspect(ctx, j, symptom, found)
		if err != nil {
			return err
		}
		if !failed {
			t.total.addUnconfirmed(r)
			t.total.unexamined = t.total.unexamined || ctx.Err() != nil && r.Status == reports.Violation
			if !t.retry(j) {
				t.plan.Drop(j.Story)
			}
			return nil
		}
		t.total.fail(r)
	}
	if r.Gravity() == reports.Narrow {
		t.narrow++
	}
	t.plan.Learn(j.Story, trace)
	t.Cut = !t.Exhaustive && t.total.Failed-t.narrow >= mostFailures
	return nil
}

// decided reports whether a finding is conclusive. FailFast ignores the others, because a later story
// often shows the violation behind them.
func (t *telling) decided() bool {
	return slices.ContainsFunc(t.Findings, func(f *Finding) bool { return f.symptom != inconclusive })
}

// limit returns what a story must take less than, to be worth playing.
func (t *telling) limit() reports.Gravity {
	limit := reports.Narrow
	for _, f := range t.Findings {
		if t.Plan.FailFast && f.symptom != inconclusive {
			limit = min(limit, f.Run.Gravity())
		}
	}
	return limit
}

func (t *telling) matters(j *job) bool { return j.Takes < t.limit() }
