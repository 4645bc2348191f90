package replicas

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// job is the driver of a program that ends. Its request is a run. No process outlives a story, so each one
// begins with the servers as they started and the set-up, and the job may change the schema.
type job struct{ *session }

// send runs the job. Its children, and a run that is abandoned, stay until the next restore.
func (j job) send(ctx context.Context, f *flight) error {
	x, err := f.to.Start(func(string) {}, nil)
	if err != nil {
		return err
	}
	if f.Reply.Said, err = x.Wait(ctx); err == nil && x.Err() != nil {
		f.Reply.Exit = x.Err().Error()
	}
	return err
}

func (j job) rewind(func(contents.Change) bool) {
	dir := j.rig.Values[program.Dir]
	j.fail(errors.Join(j.a.Stop(), j.b.Stop(), j.rig.EndSetup()))
	j.do(
		func() { j.fail(errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), j.data.Wipe(j.ctx))) },
		j.setUp,
		func() { j.mustRun("load", j.Config.Load) },
		func() { j.fail(j.data.Mark(j.ctx)) },
	)
}

func (job) traces(c *servicelog.Call) bool { return c.Number <= mostTraced }

func (j job) checkAlone(f *flight, nth int) {
	if f.Outcome == servicelog.Unknown {
		j.fail(fmt.Errorf("run %d of the program fails without a second copy: %s", nth, f.Reply.Said))
	}
}

func (j job) experiment() {
	j.sender.requests = []request.Request{{}}
	if j.learn(learn.Begin{Titles: []string{"starts"}}); j.Config.Invariant != "" && j.Config.ByWork() && !j.knowsServers() {
		j.doubt("lockcheck cannot read all its servers")
	}
	open := contents.OpenWhole
	if j.Config.Contained() { // its init scripts and migrations run only once
		open = contents.OpenPrepared
	}
	j.do(j.complete, func() { j.follow(open) })
	j.do(j.tryFirstRun, j.Tried, func() { j.trace(0) }, j.runInTurn, j.advanceNumbers, j.observeServers)
}

func (j job) tryFirstRun() {
	first := j.alone(0)
	if r := first.Requests[0]; r.Status != learn.Succeeded {
		j.fail(fmt.Errorf("the program fails without a second copy: %s", r.Reply.Said))
	}
	j.checkInvariant("one run")
	j.learn(learn.FirstRun{Run: first})
}

func (j job) runInTurn() {
	j.a.Forks, j.b.Forks = j.seen.HasChildren, j.seen.HasChildren
	j.restore(everything)
	many := j.inTurn(j.b, make([]int, learn.MostRuns)...)
	j.checkInvariant("several runs in turn")
	j.restore(everything)
	j.learn(learn.RunsInTurn{Many: many, Two: j.inTurn(j.a, 0, 0)})
}

// advanceNumbers lets the sequences and counters begin elsewhere.
func (j job) advanceNumbers() {
	advanced := func(counters ...contents.Change) learn.Run {
		j.restore(everything)
		j.do(func() { j.fail(j.data.Advance(j.ctx, counters...)) })
		return j.inTurn(j.a, 0)[0]
	}
	o := learn.Advanced{Run: advanced()}
	for _, c := range j.model.Filter.Counters(j.model.Serial(0).State) {
		if slices.Contains(c.Key, contents.KeyColumn) { // only a key can be moved
			o.Shifted = append(o.Shifted, learn.Shifted{Run: advanced(c), Counter: c})
		}
	}
	j.learn(o)
}

func (j job) begin(*story) { j.restore(everything) }

func (j job) move(t *story, m scenarios.Move) (made bool) {
	// Another run shows something new only if the refused one has freed a lock.
	return m.Name == Retry && (!t.hasRoomForExtraRun() || !t.last().landed() || len(j.calls().During(t.last().Request.Request).With(servicelog.Unlocks)) == 0)
}

// end lets a later run finish what is left. That run may overwrite damage, so the data is also judged before it,
// unless a run has failed.
func (j job) end(t *story) {
	t.finish()
	if x := j.a.Process(); x != nil && t.Interrupted { // the children of a stopped run may go on with the job
		select {
		case <-x.Gone:
		case <-j.ctx.Done():
		case <-time.After(2*second + 10*j.model.Requests[0].Took):
		}
	}
	early := !t.Interrupted && !slices.ContainsFunc(t.flights, func(f *flight) bool { return f.Status != learn.Succeeded }) && t.read()
	stuck, tried := true, true
	if t.Stuck == "" {
		stuck, tried = j.runLater(t, early)
	}
	if !stuck {
		t.do(t.findPooledLock)
	}
	if t.Judged, t.TriedLater = early || !stuck && t.Stuck == "", tried; !t.Judged {
		t.Invariant, t.Calls = nil, t.traffic.Calls(true)
	} else if tried && !t.log.Explained() && t.outage == nil {
		t.do(func() { t.repeatSerially(1) })
	}
}

// runLater runs the job once more, and again after its lease if need be. It reads the data afterwards, unless that
// is damaged already. tried is false if the lease is too long to wait for.
func (j job) runLater(t *story, damaged bool) (stuck, tried bool) {
	j.endLeases()
	left := j.model.Filter.Lease(j.state()).Left
	free := time.Now().Add(max(left, j.Config.TTL*5/4) + second/2)
	for last := false; !j.failed(); last = true {
		f := j.sendLater(t, damaged)
		t.Later = new(j.snapshot(f))
		if stuck = j.oracle.WhyStuck(&t.Story) != ""; stuck && left > max(j.Config.Timeout, 2*j.Config.TTL) {
			t.Remarks = append(t.Remarks, fmt.Sprintf("no story waited for the end of the lease of %v, which is longer than --timeout", left.Round(time.Second)))
			return true, false
		}
		last = last || f.Reply.Hung || time.Now().After(free.Add(time.Duration(f.Answered-f.Sent)))
		if !damaged && (!stuck || last) {
			t.flights = append(t.flights, f)
		}
		if !stuck {
			j.noteTakeover(t)
			// A run that skips its work may not show that, and the invariant may need the work.
			last = damaged || !t.read() || !t.Interrupted || j.Config.TTL == 0 || len(t.flights) == learn.MostRuns || last
		}
		if last {
			break
		}
		sleep.For(j.ctx, time.Until(free))
	}
	return stuck, true
}

// sendLater runs the job alone and returns the last run. If a run outlasts its lease and fails, sendLater runs the
// job again, unless the data is already damaged or the story has no room.
func (j job) sendLater(t *story, damaged bool) *flight {
	for {
		f := j.ask(0, j.b, j.model.Bound())
		f.Ended = f.Answered
		if damaged || !t.hasRoomForExtraRun() || !j.model.FailedAfterLease(f.Request, j.calls()) {
			return f
		}
		f.Lonely, t.flights = true, append(t.flights, f) // the failed run may have changed the data
	}
}

// hasRoomForExtraRun reports whether an extra run and the final run both fit into the story.
func (t *story) hasRoomForExtraRun() bool { return len(t.flights)+2 <= learn.MostRuns }

// noteTakeover notes the end of the first run that has succeeded after a fault, unless a lease was ended early.
func (j job) noteTakeover(t *story) {
	if !t.Interrupted || slices.ContainsFunc(j.model.Requests[0].Steps, func(s learn.Step) bool { return s.Holds.Left > 0 && !s.Holds.InRow }) {
		return
	}
	if i := slices.IndexFunc(t.flights, func(f *flight) bool { return f.to == j.b && f.Outcome == servicelog.Done }); i >= 0 {
		t.noteTakeover(Second, t.flights[i].Answered)
	}
}
