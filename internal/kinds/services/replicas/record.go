package replicas

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/reports"
)

// observe takes the data and the calls so far as the outcome of the story.
func (t *story) observe() {
	t.changed, t.calls = t.changes(), t.traffic.Calls()
	t.compile()
}

// read is observe with the invariant. It reports whether the data is damaged.
func (t *story) read() (damaged bool) {
	t.observe()
	t.runInvariant()
	return !t.failed() && (!t.log.Explained() || t.log.Broken())
}

func (t *story) runInvariant() {
	if t.config.Invariant != "" {
		t.log.Invariant = &worklog.Check{Failure: t.run("invariant", t.config.Invariant)}
	}
}

func (t *story) noteTakeover(by string, at int64) {
	if !t.log.Had(servicelog.TakesOver) {
		t.log.Incidents = append(t.log.Incidents, servicelog.Incident{Time: at, Copy: by, Kind: servicelog.TakesOver})
	}
}

// forgetOutput keeps the errors of earlier stories out of the last words of the copies.
func (t *story) forgetOutput() {
	for _, r := range []*replica{t.a, t.b} {
		if x := r.process.Load(); x != nil {
			x.Said.Reset()
		}
	}
}

// noteCrash records that a copy has ended with an error in a story without a fault, and reports whether it has.
func (t *story) noteCrash(r *replica) bool {
	x := r.process.Load()
	if x == nil || r.runs() || t.log.Fault() != "" {
		return false
	}
	said, err := x.Wait(t.ctx)
	if t.fail(err); said != "" {
		t.log.Incidents = append(t.log.Incidents, servicelog.Incident{Time: t.traffic.Now(), Copy: r.name, Kind: servicelog.Crashes, Said: secret.HideFields(t.hide(said))})
	}
	return said != ""
}

// noteFailures describes the errors of a service in a story without a fault. It stops a copy that has crashed.
func (t *story) noteFailures() {
	for _, f := range t.flights {
		if f.Outcome == servicelog.Unknown && !f.retryAfter && t.log.Fault() == "" {
			// The copy may log its error after it has answered.
			t.awaitIdle(f.to, second)
			// A crashing copy closes its port before its process exits, so a closed port means waiting for the exit.
			t.await(longestDelay, func() bool { return !f.to.runs() || accepts(f.to.address) })
			f.Failure = t.describe(f)
		}
	}
	for _, r := range []*replica{t.a, t.b} {
		if t.noteCrash(r) {
			t.fail(r.stop())
		}
	}
}

// record writes the story into the history. judged says whether its data counts, and triedLater whether t.stuck does.
func (t *story) record(judged, triedLater bool) {
	t.compile() // later requests may have shown further noise
	if judged && !t.failed() {
		t.log.Read = &worklog.Check{}
	}
	if triedLater && !t.failed() {
		t.log.Recovery = &worklog.Check{Failure: t.hide(t.stuck)}
	}
	for _, c := range t.calls {
		c.Name, c.Text, c.Command = t.hide(c.Name), t.hide(c.Text), t.hide(c.Command)
		if c.Objects != nil {
			c.Objects = strings.Fields(t.hide(strings.Join(c.Objects, " ")))
		}
	}
	record.Note(t.stage.Events, history.Event{F: record.TakesEvent, Value: record.Encode(t.takes().Takes())})
	t.log.Record(t.stage.Events)
}

func (t *story) takes() reports.Gravity {
	switch {
	case t.log.Outlived() && (t.log.Fault() != "" || t.log.Lease() > t.log.Took):
		return reports.LongDelay
	case t.log.Fault() != "":
		return reports.OrdinaryFault
	}
	return reports.NoFault
}

// compile fills the log.
func (t *story) compile() {
	l := &t.log
	l.Model, l.Rows, l.Calls, l.Requests = t.modelFor(sample{flights: t.flights}.order()), append(t.filter.Rows(t.changed), t.rows...), t.calls, nil
	for _, f := range t.flights {
		r := f.Request
		r.Answer, r.Ended = t.answerOf(f), max(r.Ended, r.Sent)
		l.Requests = append(l.Requests, r)
	}
	switch first := &l.Requests[0]; {
	case !t.interrupted, l.Fault() == servicelog.Delay && first.Outcome == servicelog.Done:
	case l.Kind.FindsWork():
		first.Unfinished = l.Kind == servicelog.Worker
	case l.Kind == servicelog.Service || first.Status != succeeded:
		// A request whose call has failed cannot know what that call did, whatever it answers.
		if first.Outcome == servicelog.Refused {
			first.Outcome = servicelog.Unknown
		}
		first.Unfinished = !covers(t.calls.Of(First), t.Requests[first.Index].Calls()) || t.missedRelease(first.Index)
	}
}

// missedRelease reports whether the first copy has not made a release that writes data too, such as the last change of a status.
func (t *story) missedRelease(i int) bool {
	return slices.ContainsFunc(t.Requests[i].Calls().With(servicelog.Unlocks), func(release *servicelog.Call) bool {
		made := slices.ContainsFunc(t.calls.Of(First), func(c *servicelog.Call) bool { return isLike(release)(c) && c.Answered != 0 })
		return !made && servicelog.Compare(t.filter.Rows(t.traces[i].end), t.filter.Rows(t.traces[i].states[PlaceOf(release)].Changes)) != nil
	})
}

// covers reports whether a request has seen the success of all writes and commits that it makes when it is alone.
func covers(calls, alone servicelog.Calls) bool {
	missing := map[string]int{}
	for _, c := range alone.With(servicelog.Writes, servicelog.Commits) {
		missing[c.Command]++
	}
	for _, c := range calls.With(servicelog.Writes, servicelog.Commits) {
		if c.Answered != 0 && !c.Lost {
			missing[c.Command]--
		}
	}
	maps.DeleteFunc(missing, func(_ string, n int) bool { return n <= 0 })
	return len(missing) == 0
}
