package execute

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// story is a story in progress.
type story struct {
	env    *env
	tools  *tools
	faults *faults
	pace   Pace
	moves  []scenarios.Move

	attempts []*attempt
	observed oracle.Story
	log      *servicelog.Log // the oracle's view of observed, as of the last call of updateLog

	heldCompanion string // the companion that the story holds back, or ""
	holdsWork     bool   // the hold is in queued work
	isBurst       bool   // the requests wait for a common start
	isTrial       bool   // a repair is in place, so the model must learn nothing from the story
	restarts      int    // how often the story has restarted a worker or a scheduler
}

func newStory(e *env, t *tools, pace Pace, moves []scenarios.Move) *story {
	s := &story{env: e, tools: t, pace: pace, moves: moves, log: &servicelog.Log{}}
	s.faults = &faults{env: e, story: s}
	s.observed.Alone = s.hasMove(move.Alone)
	return s
}

// findMove returns the first move with a name, or the zero value.
func (s *story) findMove(name string) scenarios.Move {
	for _, m := range s.moves {
		if m.Name == name {
			return m
		}
	}
	return scenarios.Move{}
}

func (s *story) hasMove(name string) bool { return s.findMove(name).Name != "" }

func (s *story) first() *attempt { return s.attempts[0] }

func (s *story) last() *attempt { return s.attempts[len(s.attempts)-1] }

func (s *story) pending() []*attempt {
	return slices.DeleteFunc(slices.Clone(s.attempts), (*attempt).hasEnded)
}

// profile returns what the story's first request does when it is alone.
func (s *story) profile() learn.Profile { return s.env.model.Requests[s.first().Index] }

// order returns the indexes of the story's requests.
func (s *story) order() (order []int) {
	for _, x := range s.attempts {
		order = append(order, x.Index)
	}
	return order
}

// hasSerialRun reports whether a serial run has the story's requests, followed by request i.
func (s *story) hasSerialRun(i int) bool {
	return s.env.model.Serial(append(s.order(), i)...).Requests != nil
}

// isRetry reports whether request i, sent at the time sent, repeats a request that a fault has made fail.
func (s *story) isRetry(i int, sent int64) bool {
	if !s.observed.Interrupted || !s.first().hasEnded() {
		return false
	}
	return !s.first().succeeded() && s.first().Index == i && s.first().Answered < sent
}

// note records something that happens to a copy now.
func (s *story) note(name, incident string) { s.noteAt(s.env.traffic.Now(), name, incident) }

func (s *story) noteAt(at int64, name, incident string) {
	s.observed.Incidents = append(s.observed.Incidents, servicelog.Incident{Time: at, Copy: name, Kind: incident})
}

// noteTakeover records the story's first takeover, and ignores later ones.
func (s *story) noteTakeover(at int64, name string) {
	if !s.incidents().Had(servicelog.TakesOver) {
		s.noteAt(at, name, servicelog.TakesOver)
	}
}

// noteCrash records a crash if the copy has exited with an error in a story without a fault.
func (s *story) noteCrash(ctx context.Context, name string) (crashed bool, err error) {
	e := s.env
	p := e.inspector.Process(name)
	if p == nil || e.copies.Runs(name) || s.fault() != "" {
		return false, nil
	}
	failure, err := p.Wait(ctx)
	if failure == "" {
		return false, err
	}
	crash := servicelog.Incident{Time: e.traffic.Now(), Copy: name, Kind: servicelog.Crashes, Said: e.hideOutput(failure)}
	s.observed.Incidents = append(s.observed.Incidents, crash)
	return true, nil
}

// remark adds a note for the user.
func (s *story) remark(text string) {
	s.observed.Remarks = append(s.observed.Remarks, s.env.secrets.Hide(text))
}

// incidents returns a log with only the incidents and the invariant. Unlike s.log, it is always up to date.
func (s *story) incidents() *servicelog.Log {
	return &servicelog.Log{Incidents: s.observed.Incidents, Invariant: s.observed.Invariant}
}

// fault returns the fault that has happened, or "".
func (s *story) fault() string { return s.incidents().Fault() }

func (s *story) outlastsLease() bool { return s.incidents().Had(move.Cut, move.Freeze) }

func (s *story) breaksInvariant() bool { return s.incidents().Broken() }

func (s *story) isStuck() bool { return s.observed.Stuck != "" }

func (s *story) hadSuccess() bool { return slices.ContainsFunc(s.attempts, (*attempt).succeeded) }

// observe takes the data and the calls so far as the outcome of the story.
func (s *story) observe(ctx context.Context) error {
	run, err := s.env.snapshot(ctx)
	if err != nil {
		return err
	}
	s.observed.Run = run
	s.updateLog()
	return nil
}

func (s *story) updateLog() {
	s.observed.Requests = requestsOf(s.attempts)
	s.log = s.env.oracle.Log(&s.observed)
}

// checkInvariant adds the result of the user's invariant to the outcome, if there is an invariant.
func (s *story) checkInvariant(ctx context.Context) error {
	if s.env.config.Invariant == "" {
		return nil
	}
	failure, err := s.env.runInvariant(ctx)
	s.observed.Invariant = &worklog.Check{Failure: failure}
	return err
}

// checkInvariantAfterWork skips the invariant if no request has done anything, because the invariant may expect an effect.
func (s *story) checkInvariantAfterWork(ctx context.Context) error {
	if len(s.log.Rows) == 0 && !s.hadSuccess() {
		return nil
	}
	return s.checkInvariant(ctx)
}

// findDamage observes the outcome, checks the invariant, and reports whether either shows damage.
func (s *story) findDamage(ctx context.Context) (damaged bool, err error) {
	if err := inOrder(ctx, s.observe, s.checkInvariant); err != nil {
		return false, err
	}
	return !s.log.Explained() || s.breaksInvariant(), nil
}

// abandonAll ends the attempts that still wait for their answers.
func (s *story) abandonAll() {
	for _, x := range s.attempts {
		x.abandon()
	}
}

// markEnded notes that the copies have done all work for the attempts so far.
func (s *story) markEnded() {
	for _, x := range s.attempts {
		x.Ended = cmp.Or(x.Ended, s.env.traffic.Now())
	}
}

// endBurst stops the servers from prolonging their statements.
func (s *story) endBurst(ctx context.Context) error {
	if !s.isBurst || ctx.Err() != nil {
		return nil
	}
	return s.env.database.Prolong(ctx, 0)
}

// abort ends all holds, faults and requests at once. The history keeps the calls so far.
func (s *story) abort(ctx context.Context) error {
	err := s.faults.resume()
	s.env.releaseAll()
	s.abandonAll()
	s.markEnded()
	if s.observed.Calls == nil {
		s.observed.Calls = s.env.traffic.Calls(true)
	}
	return errors.Join(err, s.endBurst(ctx))
}
