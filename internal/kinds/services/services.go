// Package services is the kind of test for a program that is judged by its data: a service, a job, a worker or a
// scheduler. What one undisturbed copy does is its specification. The stories first let copies overlap, and then add faults.
package services

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// ErrByWork means that the serial runs give no specification, and that the program suits the test with
// evidence of work or an invariant. The test's subject then describes it for that test.
var ErrByWork = errors.New("the program cannot be judged by its data")

// theatre plays stories. Its methods may be called concurrently.
type theatre interface {
	play(explore.Case, replicas.Pace) (*run.Played, replicas.Result, error)
	// locate returns the lines that send some calls, as far as it finds them.
	locate(context.Context, []replicas.Blamed) []servicelog.Origin
	// room returns how many stories it can play at a time now.
	room() int
}

// search is the stories of one program.
type search struct {
	test    *explore.Test
	spec    run.Spec
	theatre theatre
	roomier <-chan struct{} // see explore.Kind
	shared  string          // the file that keeps the test to one lane, or ""
	from    string          // the meeting that the stories belong to, or ""
	whole   bool            // see plan
	agenda
	tally
	findings findings
	harms    map[string][]checker.Harm // of each story that was played, by keyOf
	classes  []class

	mu       sync.Mutex    // guards the fields below, which the lanes use too
	compared []string      // the notes of a player
	takeover time.Duration // see replicas.Pace
	missed   map[*explore.Trial]bool
	probes   map[string]probe // by keyOf
	relearnt *learn.Knowledge // the player has found a further timer, which the plan does not know; otherwise nil
}

func newSearch(t *explore.Test) *search {
	return &search{
		test: t, spec: t.Subjects[0], tally: newTally(t.Subjects[0].Program),
		harms: map[string][]checker.Harm{}, missed: map[*explore.Trial]bool{}, probes: map[string]probe{},
	}
}

// Test is the part of a test whose first subject is such a program.
// A budget ends the test early, or adds stories after the usual plan.
func Test(ctx context.Context, t *explore.Test) error {
	s := newSearch(t)
	return s.onLanes(ctx, replicas.Setting{Tell: s.tell}, func() error {
		if s.spec.Program.Records() {
			return s.runApplication(ctx)
		}
		return s.run(ctx)
	})
}

// onLanes calls a function while the search has real servers to play on. It completes the setting.
func (s *search) onLanes(ctx context.Context, setting replicas.Setting, f func() error) (err error) {
	setting.Config = s.spec.Program
	if setting.Config.Contained() {
		if setting.Images, err = stack.Build(ctx, setting.Config); err == nil {
			defer func() {
				calls, hosts := setting.Images.Unseen()
				s.test.Result.Untested, s.test.Result.Unseen = append(calls, s.test.Result.Untested...), hosts
				err = errors.Join(err, setting.Images.Close())
			}()
		} else if ctx.Err() == nil { // the search reports an interrupt, or the end of the budget
			return err
		}
	}
	lanes := newLanes(ctx, s.test, setting, s.caseOf(strategyOf(setting.Config.Kind).control))
	defer func() { err = errors.Join(err, lanes.close()) }()
	s.theatre, s.roomier = lanes, lanes.roomier
	s.growWhenTried(lanes)
	return f()
}

// run plays the first story, and then those that it has led to.
func (s *search) run(ctx context.Context) error {
	c, t := s.spec.Program, s.test
	first := s.caseOf(strategyOf(c.Kind).control)
	o, err := t.Search(ctx, explore.Kind{Next: explore.Each(first), Play: s.playControl, Assess: s.assess, Room: func() int { return 1 }})
	// A service that is stuck after its first request still has a model for all others.
	goesOn := o.Passed() > 0 || c.IsService() && !o.Cut && len(o.Findings) > 0 && o.Findings[0].Run.Status == reports.Violation
	if err != nil || !goesOn {
		t.Result.Cut = !errors.Is(err, ErrByWork)
		return err
	}
	if s.shared != "" {
		t.Result.Notes = append(t.Result.Notes, program.SharedFileNote(s.shared))
	}
	s.add(s.plan.stories())
	_, err = t.Search(ctx, s.kind())
	return err
}

func (s *search) kind() explore.Kind {
	return explore.Kind{
		Rules: explore.Rules{
			Time: s.test.Left(), Least: explore.FewestVerdicts, Order: explore.AsTheyEnd, Brief: true,
			Retries: []explore.Retry{{For: explore.ProvedLittle}},
			Confirm: explore.Quorum{Runs: 2, Hits: 1, Enough: true, Alone: true},
		},
		Next: s.next, Play: s.play, Room: s.theatre.room, Roomier: s.roomier, Assess: s.assess, Notice: s.findings.group, Explain: s.explain, Learn: s.learn, Conclude: s.conclude,
	}
}

// growWhenTried opens the further lanes as soon as the first has shown that they would share no file.
func (s *search) growWhenTried(l *lanes) {
	c := s.spec.Program
	if lanesFor(c) == 1 {
		return
	}
	changed := c.WatchFolder(s.test.Out)
	l.setting.Tried = sync.OnceFunc(func() {
		if c.Parallel == 0 {
			s.shared = changed()
		}
		if s.shared == "" {
			l.grow(lanesFor(c) - 1)
		}
	})
}

// lanesFor returns how many stories run at a time.
func lanesFor(c *program.Config) int {
	switch {
	case c.IsService():
	case c.Parallel > 0:
		return c.Parallel
	case c.Reset != "": // all lanes would reset one store
		return 1
	case c.Contained(): // each lane runs all services
		return 2
	}
	return strategyOf(c.Kind).lanes
}

func (s *search) caseOf(story story) explore.Case {
	sc := &scenarios.Scenario{
		Name: s.spec.Program.Title(), Summary: story.summary, Clients: []string{a, b}, Key: scenarios.DefaultKey,
		TTL: scenarios.Duration{Time: cmp.Or(s.spec.TTL, program.DefaultLease)}, Moves: story.moves,
	}
	for _, m := range story.moves {
		sc.Clients = withNew(sc.Clients, cmp.Or(m.Client, a))
	}
	if s.from != "" {
		sc.Moves = slices.Concat([]scenarios.Move{s.fromMove()}, sc.Moves)
	}
	return explore.Case{Scenario: sc, Spec: s.spec, Title: sc.Name + " with " + sc.Summary, Generated: true, Data: story}
}

// playControl plays the first story, and plans the others from what the player has learnt before it.
func (s *search) playControl(ctx context.Context, t *explore.Trial) (*run.Played, error) {
	c := *s.spec.Program
	played, result, err := s.theatre.play(t.Case, replicas.Pace{})
	if err == nil && result.Missed && c.IsService() { // the player has turned to new copies
		played, result, err = s.theatre.play(t.Case, replicas.Pace{})
	}
	if ctx.Err() != nil && len(result.Logs) > 0 {
		s.keepLogs(result.Logs)
	}
	s.agenda = newAgenda(s.test, plan{Knowledge: result.Knowledge, config: s.spec.Program, whole: s.whole}, s.grid)
	if hasLog(result.Unlearnt) {
		return nil, result.Unlearnt
	}
	if !c.ByWork() || ctx.Err() != nil || err == nil && played.Status == reports.Pass {
		return played, err
	}
	if record.IsInconclusive(result.Unlearnt) && len(played.Reasons) > 0 {
		s.test.Result.Notes = append(s.test.Result.Notes, "the data was not compared with serial runs: "+played.Reasons[0])
	}
	c.Kind, s.test.Subjects[0].Program = "", &c
	return nil, ErrByWork
}

// hasLog reports whether an error quotes the log of a container. A report would join its lines.
func hasLog(err error) bool {
	log, ok := errors.AsType[stack.LogError](err)
	return ok && strings.TrimSpace(log.Log) != ""
}

// keepLogs saves the logs of serial runs that were cut off. Their run gets no folder.
func (s *search) keepLogs(logs replicas.Logs) {
	dir := filepath.Join(s.test.Out, "serial-runs")
	if s.test.Out != "" && errors.Join(os.MkdirAll(dir, 0o755), logs.Save(dir)) == nil {
		s.test.Result.Doubts = append(s.test.Result.Doubts, "the test ended while the copies started or made their serial runs: see the logs in "+dir)
	}
}

func (s *search) next(explore.Moment) (explore.Case, bool) {
	story, ok := s.take()
	return s.caseOf(story), ok
}

// play plays a story on kept servers. Only a repeat waits for the end of a lease that can be ended early.
func (s *search) play(ctx context.Context, t *explore.Trial) (*run.Played, error) {
	if t.Fresh {
		t.Observe(history.Event{Process: history.Harness, F: worklog.LaunchEvent}) // the copies run already
	}
	played, result, err := s.playOrRecall(ctx, t)
	s.mu.Lock()
	defer s.mu.Unlock()
	if result.Missed {
		s.missed[t] = true
	}
	if err == nil && result.Unlearnt == nil && s.plan.config.IsService() && len(result.Steps().Work())+len(result.Untested) > len(s.plan.Steps().Work())+len(s.plan.Untested) {
		s.relearnt = &result.Knowledge
	}
	if err == nil && result.Unlearnt == nil && (len(result.Notes) > 0 || s.compared == nil) {
		s.compared = result.Notes
	}
	return played, err
}

func (s *search) playOrRecall(ctx context.Context, t *explore.Trial) (*run.Played, replicas.Result, error) {
	s.mu.Lock()
	key := keyOf(t.Data.(story).moves)
	p, probed := s.probes[key]
	delete(s.probes, key)
	s.mu.Unlock()
	if probed && !t.Fresh {
		return p.played, p.result, nil
	}
	return s.theatre.play(t.Case, s.pace(ctx, !t.Fresh))
}

func (s *search) pace(ctx context.Context, hurry bool) replicas.Pace {
	s.mu.Lock()
	defer s.mu.Unlock()
	return replicas.Pace{Hurry: hurry, Takeover: s.takeover, Abort: ctx.Done()}
}

// wasMissed reports whether a trial's story did not come about. It can tell that only once.
func (s *search) wasMissed(t *explore.Trial) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer delete(s.missed, t)
	return s.missed[t]
}

func logOf(t *explore.Trial) *servicelog.Log { return servicelog.Read(t.Run.History.Other) }

func (s *search) assess(t *explore.Trial) {
	story, r := t.Data.(story), t.Run
	t.Doubts, t.Needs, t.Certain = 0, 0, true
	switch {
	case s.wasMissed(t) && r.Status == reports.Inconclusive && story.theme != inTurn && !t.Fresh:
		t.Symptom, t.Doubts = "", explore.ProvedLittle
	case t.Fresh:
		s.repeat = r
	case !r.Status.Conclusive():
		t.Fatal = true
	case r.Status == reports.Violation:
		s.assessViolation(t, story, logOf(t))
	}
}

// assessViolation decides whether a violation is certain, or must return in a repeat. It must return if a lease was
// ended early, if a timer, a broker or chance may explain the rows, if ticks were only counted, or if an earlier
// story may explain an error.
func (s *search) assessViolation(t *explore.Trial, story story, log *servicelog.Log) {
	switch {
	case log.Had(servicelog.LeaseEndedEarly), log.Kind != servicelog.Scheduler && mayBeBackground(log), usesBroker(log), mayBeChance(log), log.Kind == servicelog.Scheduler && onlyCounted(log):
		t.Certain, t.Needs = false, explore.Never
	case log.Broken() && log.Explained(): // it counts even if it does not return, and the repeats give its rate
		t.Certain = false
	case t.Run.Harm().Kind == servicelog.Error && (log.Kind.FindsWork() || story.extra && log.Failure().Rejected == nil):
		t.Certain, t.Needs = false, explore.Never // an earlier story may have left a dead connection or an item behind
	}
}

// mayBeBackground reports whether a story differs only in tables that no serial run changes. A timer in a
// copy may have written to them.
func mayBeBackground(l *servicelog.Log) bool {
	without := *l
	without.Rows = slices.DeleteFunc(slices.Clone(l.Rows), func(r servicelog.Row) bool { return !l.Touches(r.Table) })
	return len(without.Rows) < len(l.Rows) && without.Explained() && !l.Broken()
}

// usesBroker reports whether a companion may have got a message from a server that nothing restores. An earlier story may have left it there.
func usesBroker(l *servicelog.Log) bool {
	return l.Calls.Companions() != nil && slices.ContainsFunc(l.Calls, func(c *servicelog.Call) bool { return c.Protocol == "" })
}

// mayBeChance reports whether a story differs only in generated values.
func mayBeChance(l *servicelog.Log) bool {
	nearest, answersFit := l.Nearest()
	differences := servicelog.Compare(nearest.Rows, l.Rows)
	repeated := slices.ContainsFunc(l.Requests, func(r servicelog.Request) bool { return strings.Contains(r.Body, servicelog.Varies+"[repeated]") })
	return l.Read != nil && !l.Broken() && !l.Explained() && (answersFit || repeated) && !slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return !d.MayBeChance() })
}

// onlyCounted reports whether a scheduler had too many effects for its time, but no two of them name the same tick.
// A slow machine may have moved ticks into the story.
func onlyCounted(l *servicelog.Log) bool {
	return len(l.Rows) > 0 && !l.Broken() && !slices.ContainsFunc(l.Rows, func(r servicelog.Row) bool { return r.Change != servicelog.Changed && len(r.Values) > 0 })
}

func (s *search) learn(t *explore.Trial) {
	story := t.Data.(story)
	if s.playing[story.theme]--; t.Fate == explore.Dropped {
		return
	}
	if t.Fate == explore.Passed || t.Fate == explore.Failed && t.Run.Status == reports.Violation {
		s.remember(story, t.Run)
	}
	s.planNewWork()
	log := logOf(t)
	violated := t.Fate == explore.Failed && t.Run.Status == reports.Violation
	damaged := violated && t.Run.Harm().Kind == servicelog.Damage
	mayBeHarmless := false // if the user may ignore the damage, the search goes on to find the harm behind it
	if violated {
		ignorable := log.Ignorable()
		s.ignorable, mayBeHarmless = append(s.ignorable, ignorable...), ignorable != nil
	}
	if s.findings.add(t); t.Fate == explore.Passed || violated && (!damaged || s.test.Exhaustive || mayBeHarmless) {
		s.add(s.plan.sequels(story, log))
		s.add(s.plan.keyConflicts(story, log))
	}
	if (t.Fate == explore.Passed || violated) && story.theme == overtake && s.plan.isReduced() {
		s.leaveOut(s.plan.sameAs(story, log))
	}
	if damaged && !mayBeHarmless {
		s.damage = append(s.damage, damage{story, log.Fault() == ""})
		// The stories in progress would wait for their leases only to show the same.
		t.Fatal = log.Kind.FindsWork() && !s.test.Exhaustive && s.spec.Program.ServerFaults() == nil && t.Finding != nil
	}
	if s.count(t, story, log); story.theme == replicas.Kill && s.plan.config.Kind.FindsWork() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.takeover = s.takeovers.Longest(replicas.Kill)
		s.plan.learnLease(s.takeover)
	}
}

// planNewWork adds the stories for a timer that the player has found during a story.
func (s *search) planNewWork() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.relearnt == nil {
		return
	}
	grown := len(s.relearnt.Steps().Work()) > len(s.plan.Steps().Work())
	if s.plan.Knowledge, s.relearnt = *s.relearnt, nil; grown {
		s.repeatTheme(queuedWork)
	}
}

const afterDamage = "after damage, the stories that would mostly repeat it are left out: repair it, or accept it in a baseline"

func (s *search) conclude(t *explore.Total) {
	for s.advance() { // the search has ended before these themes
	}
	result, c := &s.test.Result, s.spec.Program
	t.Spec, result.Answers, result.Absent = s.spec, s.answers(s.plan.Unread), s.plan.Absent
	result.Notes, result.Untested = slices.Concat(result.Notes, s.compared, s.notes()), slices.Concat(result.Untested, untested(s.test, c.Kind, s.unplayed()), s.plan.Untested, c.UntestedServerFaults())
	if c.IsService() && len(s.plan.Requests) == 1 && t.Failed == 0 {
		result.Untested = slices.Insert(result.Untested, 0, "different requests for the same data, such as those of two users (add a second --request)")
	}
	if c.Kind == servicelog.Job && s.plan.Requests[0].Lease() > 0 && len(s.takeovers) == 0 {
		result.Answers[len(result.Answers)-1].Answer += ": no story waited for the lease after a kill"
	}
	if s.damage != nil && !s.test.Exhaustive {
		result.Notes = append(result.Notes, afterDamage)
	}
	s.tally.conclude(t, s.spec.Gate, s.plan.Unread, s.test.Budget > 0 && s.test.Left() < time.Second)
}
