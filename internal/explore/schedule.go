package explore

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/reports"
)

// schedule keeps as many cases of a kind in progress as there is room for.
type schedule struct {
	Kind
	test   *Test
	replay bool      // the cases are no part of the count, and must not share processes
	warm   bool      // see Quorum.Warm
	until  time.Time // when Rules.Time is over, or zero

	limit      reports.Gravity // cases must take less
	hurry      *time.Timer     // ends the search after GraverTime; nil until FailFast has a finding
	stopped    bool
	dropped    bool               // a case has no trial that counts
	running    context.Context    // of the cases in progress
	abort      context.CancelFunc // ends running
	explaining bool               // a trial is being explained: it is no longer in open, and has not counted yet
	err        error
	unexamined bool // a violation that the machine may explain had no further chance

	open                []*Trial // proposed and not counted, in that order
	proposed, noVerdict int
	ended               chan *Trial
	playing             sync.WaitGroup
}

// attempt is the place of a trial in the schedule.
type attempt struct {
	state    state
	place    int // number of the case, from 1
	proposed time.Time
	most     int // see Retry
	last     bool
	few      int
	used     []int    // indexes of the case's retries so far
	replaces []*Trial // earlier trials of the case that may count after all
	retried  bool     // a later trial has the last word
	why      Doubt    // for that retry
	cutOff   bool     // it was ended before it had a verdict
}

type state int

const (
	waiting state = iota
	playing
	ended
)

func (t *Test) newSchedule(kind Kind) *schedule {
	s := &schedule{Kind: kind, test: t, limit: reports.Narrow, ended: make(chan *Trial), abort: func() {}}
	if kind.Time > 0 {
		s.until = time.Now().Add(kind.Time)
	}
	if s.Play == nil {
		s.Play = t.Play
	}
	if s.Room == nil {
		s.Room = t.room
	}
	return s
}

// trials yields the trials, with their fate if nothing examines them. The caller must take all of them,
// and discard each.
func (s *schedule) trials(outer context.Context) iter.Seq[*Trial] {
	return func(yield func(*Trial) bool) {
		ctx, abort := context.WithCancel(outer)
		defer abort()
		s.running = ctx
		s.abort = abort
		for _, t := range s.Played {
			yield(t)
		}
		for s.fill(ctx); len(s.open) > 0; s.fill(ctx) {
			if t := s.await(ctx); t != nil {
				yield(s.decide(outer, t))
			}
		}
	}
}

// stop lets no further case begin. Those in progress go on only if each run is reported.
func (s *schedule) stop() {
	if s.stopped = true; !s.EachRun {
		s.abort()
	}
}

// fail stops the schedule unless err is nil.
func (s *schedule) fail(err error) {
	if err != nil {
		s.err = errors.Join(s.err, err)
		s.stop()
	}
}

// cut reports whether a stop or the limit has prevented cases. The schedule must have ended.
func (s *schedule) cut() bool {
	if s.stopped && s.EachRun && !s.dropped {
		_, more := s.Next(s.moment())
		return more
	}
	return s.stopped || s.limit < reports.Narrow
}

func (s *schedule) moment() Moment {
	m := Moment{Idle: len(s.open) == 0 && !s.explaining, Left: math.MaxInt64, Limit: s.limit, Decided: s.hurry != nil}
	if !s.until.IsZero() {
		m.Left = time.Until(s.until) - s.Production.reserve(s.Time)
	}
	return m
}

// hasTime reports whether another case may begin. On a busy machine, the time may be over before any
// has a verdict.
func (s *schedule) hasTime() bool {
	const attempts = 5 // for each of the least verdicts
	return s.moment().Left > 0 || s.proposed-s.noVerdict < s.Least && s.proposed < attempts*s.Least
}

// fill begins cases while there is room.
func (s *schedule) fill(ctx context.Context) {
	for ctx.Err() == nil {
		room, busy := s.Room(), 0
		for _, t := range s.open {
			if t.state == playing || t.state == ended && s.Order == InLockstep {
				busy++
			}
			if t.state == playing && t.most > 0 {
				room = min(room, t.most)
			}
		}
		if busy >= room {
			return
		}
		t := s.next()
		if t == nil && s.limit < reports.Narrow && !slices.ContainsFunc(s.open, s.matters) {
			s.stop()
		}
		if t == nil || t.most > 0 && busy >= t.most {
			return
		}
		t.Alone = room == 1 && busy == 0 || t.most == 1
		s.begin(ctx, t)
	}
}

func (s *schedule) matters(t *Trial) bool { return t.Takes < s.limit }

// yields reports whether a trial lets other cases go first.
func (s *schedule) yields(t *Trial) bool {
	var inProgress []Case
	sameLease := 0
	for _, other := range s.open {
		if other.state != playing {
			continue
		}
		if inProgress = append(inProgress, other.Case); other.Spec.TTL == t.Spec.TTL {
			sameLease++
		}
	}
	return t.last || t.few > 0 && sameLease >= t.few || s.Yields != nil && s.Yields(t.Case, inProgress)
}

// next returns the trial to begin next, or nil.
func (s *schedule) next() *Trial {
	goesOn := !s.stopped && s.hasTime()
	waits := func(last bool) *Trial {
		for _, t := range s.open {
			if t.state == waiting && s.matters(t) && (goesOn || len(t.replaces) > 0) && (last || !s.yields(t)) {
				return t
			}
		}
		return nil
	}
	if t := waits(false); t != nil {
		return t
	}
	for goesOn {
		c, ok := s.Next(s.moment())
		if !ok {
			break
		}
		s.proposed++
		t := &Trial{Case: c, attempt: attempt{place: s.proposed, proposed: time.Now()}}
		if c.Scenario.Alone && !c.isVirtual() {
			t.most = 1
		}
		if s.open = append(s.open, t); !s.yields(t) {
			return t
		}
	}
	return waits(true)
}

func (s *schedule) begin(ctx context.Context, t *Trial) {
	if s.Prepare != nil {
		t.Case = s.Prepare(t.Case)
	}
	t.state, t.Fresh, t.complete, t.progress = playing, s.replay, !s.Brief, unfollowed{}
	t.Warm = s.warm
	switch {
	case t.isVirtual():
	case s.replay:
		t.progress = s.test.Progress.Follow(t.Case, 0)
	case !s.Brief:
		t.progress = s.test.Progress.Follow(t.Case, t.place)
	}
	s.playing.Add(1)
	go func() {
		t.played, t.err = s.Play(ctx, t)
		t.Took = time.Since(t.proposed)
		s.playing.Done()
		s.ended <- t
	}()
}

// await waits until a trial ends, and returns one that counts now, or nil.
func (s *schedule) await(ctx context.Context) *Trial {
	for waited := false; ; waited = true {
		i := slices.IndexFunc(s.open, func(t *Trial) bool { return t.state == ended })
		switch {
		case i == 0 || i > 0 && s.Order == AsTheyEnd:
			t := s.open[i]
			s.open = slices.Delete(s.open, i, i+1)
			return t
		case waited && s.Order != InLockstep:
			return nil
		case !slices.ContainsFunc(s.open, func(t *Trial) bool { return t.state == playing }):
			s.open[0].state = ended // it cannot begin any more
		default:
			select {
			case <-s.Roomier:
			case <-time.Tick(s.Recheck):
			case t := <-s.ended:
				if s.end(ctx, t) && !t.why.mayCount() {
					return t
				}
			}
		}
	}
}

// end assesses a trial that has been played, and reports whether its case gets a retry.
func (s *schedule) end(ctx context.Context, t *Trial) bool {
	t.state, t.Doubts = ended, Unplayed
	word := fmt.Sprint("failed: ", t.err)
	if t.err == nil {
		s.assess(ctx, t)
		word = fmt.Sprintf("%s in %v", t.Word, t.Run.Duration.Round(time.Millisecond))
	} else if ctx.Err() != nil {
		t.err = nil // it only says that the case was ended
	}
	switch proved := t.Run != nil && t.Run.Status.Conclusive(); {
	case ctx.Err() == nil && s.retry(t, t.Doubts),
		OutOfTime(ctx) && s.retry(t, t.Doubts&Slow): // it cannot begin, which leaves the violation unexamined
		t.progress.Leave(word + ": it is repeated")
	case s.replay:
		t.progress.Leave(word)
	default:
		t.progress.End(word, proved && !t.OK, !proved)
	}
	t.cutOff = ctx.Err() != nil && !t.hasVerdict()
	return t.retried
}

// assess judges a trial that has a run.
func (s *schedule) assess(ctx context.Context, t *Trial) {
	t.Run = t.played.Run
	s.fail(noteDispute(ctx, t))
	t.Judgement = s.test.judge(t.Case, t.Run)
	t.assess()
	if s.Assess != nil {
		s.Assess(t)
	}
}

// retry gives the case of a trial its next chance for some doubts, and reports whether there is one.
func (s *schedule) retry(t *Trial, doubts Doubt) bool {
	for i, r := range s.Retries {
		if r.For&doubts == 0 || slices.Contains(t.used, i) {
			continue
		}
		again := &Trial{Case: t.Case, attempt: t.attempt}
		if r.For&doubts == Slow && t.calmLease > 0 {
			again.Spec.TTL = t.calmLease
		} else if r.Lease > 0 {
			if again.Spec.TTL = longerLease(t.Scenario, t.Spec.Lease(t.Scenario), r.Lease); again.Spec.TTL == 0 {
				continue
			}
		}
		if r.Most > 0 {
			again.most = r.Most
		}
		again.state, again.last, again.few, again.used = waiting, r.Last, r.Few, append(slices.Clone(t.used), i)
		t.retried, t.why, t.replaces = true, r.For&doubts, nil
		if t.why.mayCount() {
			again.replaces = append(again.replaces, t)
		}
		if at := slices.Index(s.open, t); at >= 0 && !r.Last {
			s.open[at] = again
		} else { // no other trial has to wait for it
			s.open = append(slices.DeleteFunc(s.open, func(other *Trial) bool { return other == t }), again)
		}
		return true
	}
	return false
}

// decide returns the trial that counts for a case, with its fate. That is an earlier one if the retries
// have confirmed its failure, or have not cleared up its doubt.
func (s *schedule) decide(ctx context.Context, t *Trial) *Trial {
	unplayed := t.Run == nil && t.err == nil || t.cutOff && OutOfTime(ctx)
	returned := func(e *Trial) bool { return e.calmLease > 0 && e.Symptom == t.Symptom }
	i := slices.IndexFunc(t.replaces, func(e *Trial) bool { return unplayed || e.why&t.Doubts == Slow || returned(e) })
	switch {
	case i < 0:
	case unplayed && t.replaces[i].why == Slow:
		s.unexamined = true
	default:
		first := t.replaces[i]
		t.replaces = slices.Delete(t.replaces, i, i+1)
		s.fail(t.Discard())
		first.retried, first.Took = false, t.Took
		if returned(first) && t.calmLease == 0 {
			first.clearSlow()
		}
		t, unplayed = first, false
	}
	switch {
	case unplayed || t.Run == nil, !s.EachRun && (t.cutOff || s.stopped || !s.matters(t)):
		t.Fate, s.dropped = Dropped, true
	case t.retried && t.Symptom != "", s.EachRun && t.OK && !t.Run.Status.Conclusive():
		t.Fate = Unproved
	case s.EachRun && t.OK:
		t.Fate = Passed
	case s.EachRun:
		t.Fate = Failed
	default:
		t.Fate = fateOf(t)
	}
	if !t.retried && (t.Fate == Dropped || t.Fate == Unproved) {
		s.noVerdict++
	}
	return t
}

// fateOf returns the fate that a trial has by its symptom.
func fateOf(t *Trial) Fate {
	switch {
	case t.Symptom != "":
		return Failed
	case t.Run.Status.Conclusive() || t.known:
		return Passed
	}
	return Unproved
}
