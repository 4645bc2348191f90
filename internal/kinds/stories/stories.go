// Package stories is the kind of test that generates stories for a lock, until they have covered the plan
// of package moves. In real time it plays them on lanes, which keep their processes.
package stories

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	// defaultLease is short, because stories wait for leases to end, and yet long enough for a
	// busy machine.
	defaultLease = 400 * time.Millisecond
	virtualRoom  = 8               // stories in progress in virtual time
	hastyShrink  = 5 * time.Second // Rules.ShrinkTime under FailFast, in real time
)

// rules are those of virtual time, where nothing needs a retry.
var rules = explore.Rules{
	Least: explore.FewestVerdicts, Order: explore.InLockstep, Brief: true, Graded: true, MostFailures: 25,
	Repeat: explore.Quorum{Runs: 3, Hits: 2}, Shrink: explore.Quorum{Runs: 1, Hits: 1}, Confirm: explore.Quorum{Runs: 3, Hits: 2},
	ShrinkTime: time.Minute, MostExaminations: 8,
}

const unsure = explore.Unplayed | explore.NotConfirmed

// retries returns those of real time. Only a longer lease helps a story that was late. Such stories take
// turns, because a lane with their lease needs new processes. The last retry waits until fewer stories compete
// for the machine.
func retries(lease time.Duration) []explore.Retry {
	return []explore.Retry{
		{For: unsure | explore.ProvedLittle}, {For: unsure | explore.Late, Lease: max(2, int(moves.LongLease/lease)), Few: 3},
		{For: unsure | explore.Late, Lease: 3}, {For: unsure | explore.Late, Last: true},
	}
}

// Options are for callers that want other stories than those of [Test].
type Options struct {
	// Within ends the search early. Unlike a budget, it never extends the plan. 0 means no limit.
	Within time.Duration
	// Endless lets random programs go on until Within is over.
	Endless bool
	// Faults limits the kinds of faults that moves inject; nil means all.
	Faults []string
	// Inspect is called with each folder that has logs of clients, before it is removed. It may be
	// nil, and is called concurrently.
	Inspect func(dir string)
}

// search is the stories of one subject and seed.
type search struct {
	Options
	test       *explore.Test
	subject    run.Spec
	spec       run.Spec // the same, with the lease
	keys       *rand.Rand
	lock       moves.Lock
	lanes      *lanes // nil in virtual time
	endings    moves.Endings
	timeouts   timeouts
	slowWaits  slowWaits
	habits     verdict.Habits
	vanishings []moves.Vanishing
	tooShort   string // the note that says why the search uses a lease of one second, or ""
	plan       *moves.Plan
	inProgress int  // stories of the plan
	atFaults   bool // the plan has gone on from the stories without faults to others
	programs   *programs
	pauses     *pauses
	gate       *moves.Coverage // of the plan before it was extended; nil until then
	began      time.Time
	played     bool
	crowded    bool // see verdict.Crowded

	propose func(explore.Moment) (explore.Case, bool) // replaces next in a benchmark, or is nil
}

func (s *search) virtual() bool { return s.spec.Runtime == run.VirtualRuntime }

// run plays the first story on new processes, and then the plan for what the lock declares there.
func (s *search) run(ctx context.Context) (err error) {
	t := s.test
	s.began = time.Now()
	s.keys = rand.New(rand.NewPCG(uint64(s.spec.Seed), 1))
	if s.virtual() {
		s.spec.TTL = cmp.Or(s.spec.TTL, run.VirtualLease)
	}
	s.spec.TTL = cmp.Or(s.spec.TTL, usualLease(s.spec))
	if len(s.spec.Hooks) > 0 && len(s.spec.Client) > 0 {
		s.spec.Lines = hooks.NewLines(s.spec.Hooks)
		defer func() { err = errors.Join(err, s.spec.Lines.Close()) }()
	}
	opening, err := s.open(ctx)
	if s.lanes != nil {
		defer func() { err = errors.Join(err, s.lanes.close()) }()
	}
	if opening == nil {
		return err
	}
	defer func() { err = errors.Join(err, opening.Discard()) }()
	trace := moves.TraceOf(opening.Run.History)
	if trace == nil || verdict.WrongSetUp(opening.Run) { // the clients cannot start, or are set up wrongly
		t.Result.Cut, opening.Run.Summary = true, "" // its moves are not to blame
		return t.Found(opening)
	}
	s.lock = learnt(trace).WithFaults(s.Faults)
	if s.lock.Permits > moves.MostPermits {
		return fmt.Errorf("the semaphore has %d permits, and stories can fill at most %d: test it with fewer", s.lock.Permits, moves.MostPermits)
	}
	s.lock.OneService = s.spec.OneService()
	scope := moves.Scope{Shard: s.spec.Shard, Short: s.spec.Short}
	s.plan = scope.NewPlan(s.lock, s.spec.Seed)
	s.programs = newPrograms(s.spec.Seed, scope)
	s.lock.Pauses = s.lock.Pauses && !scope.Short // the surveys alone would use up their share
	s.pauses = newPauses(&s.lock, s.spec.Lines, s.spec.Seed, s.spec.Shard)
	s.plan.LearnOpening(trace)
	flawed := opening.Run.Status == reports.Violation && len(s.lock.Assumed) == 0 && opening.Doubts&explore.Slow == 0
	if flawed {
		t.Announce(opening)
	}

	kind := explore.Kind{
		Rules: rules, Next: s.next, Prepare: s.prepare, Room: func() int { return virtualRoom }, Assess: s.assess, Learn: s.learn,
		Smaller: passes, Standalone: standalone, Conclude: s.conclude, Production: s.production(),
	}
	if s.propose != nil {
		kind.Next = s.propose
	}
	if flawed { // the plan has the same story, and shows its flaw better
		opening.Run.Seen, kind.Fallback = &reports.Rate{Hits: 1, Runs: 1}, opening
	}
	if s.Within > 0 {
		kind.Time = max(1, s.Within-time.Since(s.began))
	}
	if t.Exhaustive {
		kind.MostFailures = 0
	}
	if !s.virtual() {
		s.lanes.paceAfter(timingOf(opening.Run.History))
		s.useLanes(&kind)
	}
	outcome, err := t.Search(ctx, kind)
	if outcome.Hurried && len(outcome.Findings) > 0 {
		s.noteHurry(outcome.Findings[0].Run.Gravity())
	}
	return err
}

// useLanes changes a kind so that it plays in real time.
func (s *search) useLanes(kind *explore.Kind) {
	kind.Order, kind.Retries = explore.AsTheyEnd, retries(s.lanes.usual.lease)
	kind.Room, kind.Recheck, kind.Yields = s.lanes.room, pause/2, s.lanes.yields
	if s.test.FailFast {
		kind.ShrinkTime = hastyShrink
	}
	kind.Shrink.Warm = s.lanes.costly()
	kind.Play = func(ctx context.Context, trial *explore.Trial) (*run.Played, error) {
		if moves.NeedsNewProcesses(trial.Scenario) {
			return s.test.Play(ctx, trial)
		}
		if trial.Warm { // the end of the time for shrinking must not end all lanes
			return s.lanes.play(context.WithoutCancel(ctx), trial)
		}
		if trial.Fresh {
			return s.test.Play(ctx, trial)
		}
		return s.lanes.play(ctx, trial)
	}
}

// noteHurry says which pairs might have shown a graver finding than one of some gravity.
func (s *search) noteHurry(found reports.Gravity) {
	var parts []string
	for g := reports.NoFault; g < found; g++ {
		if n := s.plan.Missing(g+1) - s.plan.Missing(g); n > 0 {
			parts = append(parts, fmt.Sprintf("%s with %s", reports.Counted(n, "pair"), g.Takes()))
		}
	}
	if parts != nil {
		s.test.Result.Untested = append(s.test.Result.Untested, fmt.Sprintf("what may show a graver finding, because --fail-fast looks for one for only %v: %s",
			explore.GraverTime, strings.Join(parts, ", ")))
	}
}

func (s *search) caseOf(sc *scenarios.Scenario, lease time.Duration) explore.Case {
	c := explore.Case{Scenario: sc, Spec: s.spec, Player: player.Player{}, Generated: true}
	c.Spec.TTL, c.Spec.Nodes = lease, s.nodesFor(sc)
	return c
}

// nodesFor returns the size of the cluster for a story. Unless the user has chosen one, a cluster has one member
// wherever more would only take room.
func (s *search) nodesFor(sc *scenarios.Scenario) int {
	if s.spec.Nodes == 0 && s.spec.OneService() && slices.Contains(s.spec.Backend.Nodes, 1) && !moves.NeedsCluster(sc) {
		return 1
	}
	return s.spec.Nodes
}

// next proposes a random program, a pause, or a story of the plan.
func (s *search) next(m explore.Moment) (explore.Case, bool) {
	usesAllTime := s.test.Budget > 0 || s.Endless
	goesOn := usesAllTime && m.Left > 0 && !m.Decided
	hasWaited := !s.virtual() && time.Since(s.began) > longestHeadStart
	if (s.atFaults || hasWaited) && s.programs.isDue(goesOn && s.gate != nil) {
		if c, ok := s.nextProgram(m.Limit); ok {
			return c, true
		}
	}
	if s.played {
		if c, ok := s.nextPause(m.Limit, goesOn && s.gate != nil); ok { // the pauses go before an extended plan
			return c, true
		}
	}
	if c, ok := s.nextStory(m); ok {
		return c, true
	}
	planIsAlmostOver := s.inProgress <= mostAtOnce || s.atFaults && !s.virtual()
	if s.programs.mayFollow(goesOn) && planIsAlmostOver {
		return s.nextProgram(m.Limit)
	}
	return explore.Case{}, false
}

func (s *search) nextStory(m explore.Moment) (explore.Case, bool) {
	switch {
	case s.timeouts.obstacle != "":
		s.plan.FitInto(0)
	case !s.virtual():
		s.plan.FitInto(m.Left)
	}
	story := s.plan.Next(m.Limit)
	allHaveBegun := story == nil && s.programs.next.Large
	planIsOver := allHaveBegun && s.inProgress == 0 && s.played
	budgetIsLeft := s.test.Budget > 0 && m.Left > 0
	if planIsOver && budgetIsLeft && !m.Decided {
		s.gate = cmp.Or(s.gate, new(s.plan.Coverage()))
		for end := time.Now().Add(m.Left); story == nil && time.Now().Before(end); story = s.plan.Next(m.Limit) {
			s.plan.Extend()
			s.plan.WaitLonger(m.Left)
			s.endings.ForgetAll()
		}
	}
	if story == nil {
		return explore.Case{}, false
	}
	s.inProgress++
	sc := s.plan.Scenario(story)
	c := s.caseOf(sc, max(sc.TTL.Time, s.spec.Lease(sc)))
	c.Takes, c.Data = story.Takes, story
	c.Minimal = moves.NeedsLongLease(sc)
	c.Optional = c.Minimal
	hasQuickFault := story.Takes > reports.NoFault && !c.Minimal
	s.atFaults = s.atFaults || hasQuickFault && s.played
	if moves.Withholds(sc) {
		s.timeouts.open++
	}
	return c, true
}

// prepare gives a story its lease, and a key that no other has. The opening has all servers, because the
// plan learns of them there.
func (s *search) prepare(c explore.Case) explore.Case {
	sc := *c.Scenario
	sc.Key, sc.TTL, sc.Summary = fmt.Sprintf("job-%08xa", s.keys.Uint32()), scenarios.Duration{Time: c.Spec.TTL}, describe(&sc)
	if c.Scenario, c.Spec.Nodes = &sc, s.spec.Nodes; s.plan != nil {
		c.Spec.Nodes = s.nodesFor(&sc)
	}
	return c
}

func traceOf(t *explore.Trial) *moves.Trace {
	return cmp.Or(moves.TraceOf(t.Run.History), &moves.Trace{})
}

func (s *search) assess(t *explore.Trial) {
	s.programs.regroup(t)
	switch {
	case refusesLease(t):
		t.Assessment = explore.Assessment{}
	case t.Symptom == "" && !t.Fresh && !s.virtual() && s.needsLongerLease(t):
		t.Doubts |= explore.Late
	case t.Symptom != "" && t.Shared && !s.lanes.usual.guest: // it began before the sharing ended
		t.Doubts |= explore.NotConfirmed
	case t.Symptom == explore.Crash && !s.virtual() && slices.Contains(s.lock.Can, client.CanExit):
		t.Needs = 1 // a client that exits on purpose may do so because of the story before
	}
	if t.Symptom != explore.Inconclusive { // a crash or an error is examined at once
		t.Doubts &^= explore.ProvedLittle
	}
	if t.Doubts != 0 || t.Run.Status != reports.Pass {
		s.endings.Forget(t.Scenario)
	}
}

// needsLongerLease reports whether a story on a lane may have passed only because its lease was short.
func (s *search) needsLongerLease(t *explore.Trial) bool {
	if traceOf(t).Late() || verdict.MayHideStuckLock(t.Run.History) {
		return true
	}
	_, planned := t.Data.(*moves.Story)
	return planned && s.slowWaits.needsLongerLease(t)
}

func (s *search) learn(t *explore.Trial) {
	s.slowWaits.learn(t)
	if t.Fate == explore.Failed {
		s.programs.noteFailure(t)
	}
	if p, isPause := t.Data.(*plannedPause); isPause {
		s.pauses.learn(t, p)
		return
	}
	if t.Run != nil {
		s.pauses.earned += t.Run.Duration
	}
	if draw, isProgram := t.Data.(moves.Draw); isProgram {
		s.programs.learn(t, draw)
		return
	}
	s.inProgress--
	story := t.Data.(*moves.Story)
	if moves.Withholds(t.Scenario) {
		s.learnTimeouts(t)
	}
	if t.Fate == explore.Failed && t.NeedsNeighbours() {
		s.lanes.stopSharing() // a client may harm the locks of others, which only a story of its own shows well
	}
	if !hasVerdict(t) {
		s.plan.Drop(story)
		return
	}
	s.plan.Learn(story, traceOf(t))
	if t.Fate == explore.Passed {
		s.vanishings = append(s.vanishings, traceOf(t).Vanishings...)
	}
	s.habits.Add(t.Run.History)
	s.played = true
	s.crowded = s.crowded || t.Fate == explore.Passed && verdict.Crowded(t.Run.History)
}

// conclude adds the coverage of the gate's plan, and what went beyond it.
func (s *search) conclude(t *explore.Total) {
	plan := s.plan.Coverage()
	if s.gate != nil {
		t.Beyond, plan = plan.Covered-s.gate.Covered, *s.gate
	}
	t.Planned, t.Covered, t.Unreachable, t.Missing, t.Grid = plan.Planned, plan.Covered, plan.Unreachable, plan.Missing, plan.Grid
	t.Timeouts, t.Skipped = s.timeouts.describe()
	s.programs.describe(t)
	s.pauses.describe(t)
	if s.lanes != nil {
		s.lanes.closeIdle() // their clients tell the last of their lines
	}
	s.describeHooks(t)
	t.Spec, t.Assumed = s.subject, s.lock.Assumed
	t.Legend = explore.Legend{
		Title: "Moves", Row: "move", Plain: "by itself", Cell: "in how many of the planned states stories made the move, whether they then passed or failed",
	}
	for _, m := range moves.List() {
		t.Legend.Rows = append(t.Legend.Rows, explore.Term{Name: m.Name, Meaning: m.Summary})
	}
	if t.Reasons == nil && !s.crowded && (s.lock.Permits > 1 || slices.Contains(s.lock.Can, client.CanShare)) {
		t.Reasons = []string{"the lock never had as many holders at once as it declares that it allows"}
	}
	if s.tooShort != "" {
		t.Refuted = append(t.Refuted, s.tooShort)
	}
	s.describeVanishings(t)
	s.describeHabits(t)
	if why := s.withoutFailover(); why != "" {
		t.Skipped = append(t.Skipped, "failover ("+why+")")
	}
	if s.plan.LacksErrors() && !run.Serverless(s.spec) {
		t.Skipped = append(t.Skipped, "errors from the servers (lockcheck knows none for these calls, or cannot read them)")
	}
	if names := undeclared(s.lock); len(names) > 0 {
		t.Skipped = append(t.Skipped, "the capabilities "+strings.Join(names, ", ")+" (the client does not declare them)")
	}
	t.Skipped = append(t.Skipped, s.lock.Gaps()...)
}
