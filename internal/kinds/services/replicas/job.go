package replicas

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// mostRuns is the largest number of runs of a job in one story.
const mostRuns = 4

// job is the driver of a program that ends. Its request is a run. No process outlives a story, so each one
// begins with the servers as they started and the set-up, and the job may change the schema.
type job struct {
	*session
	// alwaysRefused means that even a second serial run is refused the lock, which then records that the job is done.
	alwaysRefused bool
}

func (j *job) learn() {
	j.requests, j.Requests = []request.Request{{}}, []Profile{{Title: "starts"}}
	if j.config.Invariant != "" && j.config.ByWork() && !j.knowsServers() {
		j.doubt("lockcheck cannot read all its servers")
		return
	}
	open := contents.OpenWhole
	if j.config.Contained() { // its init scripts and migrations run only once
		open = contents.OpenPrepared
	}
	j.do(j.site.complete, func() { j.follow(open) })
	j.do(j.tryFirstRun, j.tried, func() { j.trace(0) }, j.runInTurn, j.learnNumbers, j.checkServers)
	if j.failed() {
		return
	}
	if len(j.filter.Rows(j.sampleOf(0).changes)) == 0 && j.config.Invariant == "" {
		j.doubt("a run changes nothing that lockcheck compares. Give it work with --setup; for data in other stores, add --invariant")
	}
	j.filter.Confine(j.sampleOf(0).changes, j.sampleOf(make([]int, mostRuns)...).changes)
}

// renew is restore for a job.
func (s *session) renew() {
	dir := s.values[program.Dir]
	s.fail(errors.Join(s.a.stop(), s.b.stop(), s.endSetup()))
	s.do(
		func() { s.fail(errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), s.data.Wipe(s.ctx))) },
		s.setUp,
		func() { s.mustRun("load", s.config.Load) },
		func() { s.fail(s.data.Mark(s.ctx)) },
	)
}

// tryFirstRun takes the keys that a run locks and leaves to expire for leases. Otherwise the time between
// two runs would decide what the second one does.
func (j *job) tryFirstRun() {
	j.restore(everything)
	first := j.inTurn(j.a, 0)[0]
	if f := first.flights[0]; f.Status != succeeded {
		j.fail(fmt.Errorf("the program fails without a second copy: %s", f.said))
	}
	j.checkInvariant("one run")
	for _, c := range first.changes {
		if j.isUnreleased(c, j.traffic.Calls()) {
			j.filter.LearnLease(c)
		}
	}
	j.learnNoise(first)
}

// runInTurn makes the serial runs.
func (j *job) runInTurn() {
	j.restore(everything)
	samples := j.inTurn(j.b, make([]int, mostRuns)...)
	j.checkInvariant("several runs in turn")
	j.alwaysRefused = wasDenied(j.callsOf(samples[1].flights[1]))
	j.restore(everything)
	samples = append(samples, j.inTurn(j.a, 0, 0)...)
	j.profile(0, samples[mostRuns].flights[0])
	for _, x := range samples {
		j.learnNoise(x)
	}
	j.learnNoise(sample{samples[0].flights, j.traces[0].end})
	j.filter.ChooseExpiring(j.sampleOf(0).changes, j.sampleOf(0, 0).changes, nil)
	for _, x := range samples {
		j.confirm(x)
	}
}

// learnNumbers lets the sequences and counters begin elsewhere. A run that is refused or rolled back may use up
// their numbers, so the values that change then do not count.
func (j *job) learnNumbers() {
	once := j.sampleOf(0)
	counters := countersIn(once.changes, j.Requests[0].Calls())
	advanced := func(counters ...contents.Change) outcome.Changes {
		j.restore(everything)
		j.do(func() { j.fail(j.data.Advance(j.ctx, counters...)) })
		return j.inTurn(j.a, 0)[0].changes
	}
	j.filter.Learn(once.changes, advanced())
	for _, c := range counters {
		j.learnCounter(c.Table, once.changes, advanced(c))
	}
	j.serial = nil
}

func (j *job) begin(*story) { j.restore(everything) }

func (j *job) move(t *story, m scenarios.Move) (made bool) {
	// Another run shows something new only if the refused one has freed a lock.
	return m.Name == Retry && (!t.hasRoomForExtraRun() || len(j.callsOf(t.last()).With(servicelog.Unlocks)) == 0)
}

// end lets a later run finish what is left. That run may overwrite damage, so the data is also judged before it,
// unless a run has failed.
func (j *job) end(t *story) {
	t.finish()
	if x := j.a.process.Load(); x != nil && t.interrupted { // the children of a stopped run may go on with the job
		select {
		case <-x.Gone:
		case <-j.ctx.Done():
		case <-time.After(2*second + 10*j.Requests[0].took):
		}
	}
	early := !t.interrupted && !slices.ContainsFunc(t.flights, func(f *flight) bool { return f.Status != succeeded }) && t.read()
	if t.stuck == "" && !j.runLater(t, early) {
		t.record(early, false)
		return
	}
	t.do(t.findPooledLock)
	judged := early || t.stuck == ""
	if !judged {
		t.log.Invariant, t.calls = nil, t.traffic.Calls()
	} else if !t.log.Explained() && t.outage == nil {
		t.do(t.repeatSerially)
	}
	t.do(t.doubtOverdueRun)
	t.record(judged, true)
}

// doubtOverdueRun marks a story as inconclusive if a run outlasted its lease and failed, and nothing else went wrong.
// A pass would hide a job that fails for another reason.
func (t *story) doubtOverdueRun() {
	t.compile()
	if r := t.log.Overdue(); r != nil && t.stuck == "" && t.log.Explained() && !t.log.Broken() {
		record.Remark(t.stage.Events, "a run failed after a delay longer than its lease, so its story has no verdict (a longer lease avoids that): "+r.Failure)
		t.doubt("%s: %s failed after a delay longer than its lease: %s", Missed, r.Copy, r.Failure)
	}
}

// runLater runs the job once more, and again after its lease if need be. It reads the data afterwards, unless that
// is damaged already. It returns false if the lease is too long to wait for.
func (j *job) runLater(t *story, damaged bool) (tried bool) {
	j.endLeases()
	left := j.filter.Lease(j.state()).Left
	free := time.Now().Add(max(left, j.config.TTL*5/4) + second/2)
	for last := false; !j.failed(); last = true {
		f := j.sendLater(t, damaged)
		t.stuck = j.whyStuck(t, f)
		if t.stuck != "" && left > max(j.config.Timeout, 2*j.config.TTL) {
			record.Remark(j.stage.Events, fmt.Sprintf("no story waited for the end of the lease of %v, which is longer than --timeout", left.Round(time.Second)))
			return false
		}
		last = last || f.hung || time.Now().After(free.Add(time.Duration(f.Answered-f.Sent)))
		if !damaged && (t.stuck == "" || last) {
			t.flights = append(t.flights, f)
		}
		if t.stuck == "" {
			j.noteTakeover(t)
			// A run that skips its work may not show that, and the invariant may need the work.
			last = damaged || !t.read() || !t.interrupted || j.config.TTL == 0 || len(t.flights) == mostRuns || last
		}
		if last {
			break
		}
		sleep.For(j.ctx, time.Until(free))
	}
	return true
}

// sendLater runs the job alone and returns the last run. If a run outlasts its lease and fails, sendLater runs the
// job again, unless the data is already damaged or the story has no room.
func (j *job) sendLater(t *story, damaged bool) *flight {
	for {
		f := j.send(j.requests[0], j.b, j.bound())
		f.Ended = f.Answered
		if damaged || !t.hasRoomForExtraRun() || !j.failedAfterLease(f) {
			return f
		}
		// The failed run may have changed the data, so the story keeps it.
		// The checker treats Failure as a race between copies, and this run was alone.
		f.Failure = ""
		t.flights = append(t.flights, f)
	}
}

// failedAfterLease reports whether a run outlasted its lease, took longer than usual, and failed.
// The result is false if the run hung or was refused the lock.
func (j *job) failedAfterLease(f *flight) bool {
	usual := j.Requests[0]
	late := usual.Lease() > 0 && time.Duration(f.Answered-f.Sent) > max(usual.Lease(), usual.took)
	return late && f.Status != succeeded && !f.hung && !wasDenied(j.callsOf(f))
}

// hasRoomForExtraRun reports whether an extra run and the final run both fit within mostRuns.
func (t *story) hasRoomForExtraRun() bool { return len(t.flights)+2 <= mostRuns }

// noteTakeover notes the end of the first run that has succeeded after a fault, unless a lease was ended early.
func (j *job) noteTakeover(t *story) {
	if !t.interrupted || slices.ContainsFunc(j.Requests[0].Steps, func(s Step) bool { return s.Holds.Left > 0 && !s.Holds.InRow }) {
		return
	}
	if i := slices.IndexFunc(t.flights, func(f *flight) bool { return f.to == j.b && f.Outcome == servicelog.Done }); i >= 0 {
		t.noteTakeover(Second, t.flights[i].Answered)
	}
}

// whyStuck says why a run without a rival has not succeeded, or returns "".
func (j *job) whyStuck(t *story, f *flight) string {
	calls, changes := j.callsOf(f), j.changes()
	usual := j.sampleOf(0, 0).flights[1]
	switch {
	case f.hung:
		return "a later run still waited after " + j.bound().Round(time.Second).String()
	case f.Status != succeeded && usual.Status == succeeded:
		return "a later run fails: " + f.said
	case wasDenied(calls) && !j.alwaysRefused:
		return "a later run is refused the lock, and ends with status 0"
	case f.Outcome == servicelog.Done, len(calls.With(servicelog.Locks)) > 0:
		return ""
	}
	// The run has skipped its work. That is right only if the work is done.
	differences := servicelog.Compare(j.filter.Rows(j.sampleOf(0).changes), j.filter.Rows(changes))
	undone := slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return len(d.Now) < len(d.Serial) })
	claimed := slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return d.Columns() != nil })
	if slices.ContainsFunc(changes, j.filter.IsTaken) || undone && (claimed || len(j.filter.Rows(changes)) == 0) && t.interrupted && !wrote(calls) {
		return "a later run skips its work because the lock is still taken, and ends with status 0"
	}
	return ""
}
