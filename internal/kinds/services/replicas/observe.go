package replicas

import (
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// observe takes the data and the calls so far as the outcome of the story.
func (t *story) observe() {
	t.Run = t.snapshot()
	t.compile()
}

// compile lets the model judge the story so far.
func (t *story) compile() {
	t.Requests = requestsOf(t.flights)
	t.log = t.oracle.Log(&t.Story)
}

// sofar returns the part of the story's log that needs no model.
func (t *story) sofar() *servicelog.Log {
	return &servicelog.Log{Incidents: t.Incidents, Invariant: t.Invariant}
}

func (t *story) fault() string            { return t.sofar().Fault() }
func (t *story) faultTime() int64         { return t.sofar().FaultTime() }
func (t *story) had(kinds ...string) bool { return t.sofar().Had(kinds...) }
func (t *story) broken() bool             { return t.sofar().Broken() }

// read is observe with the invariant. It reports whether the data is damaged.
func (t *story) read() (damaged bool) {
	t.observe()
	t.runInvariant()
	return !t.failed() && (!t.log.Explained() || t.broken())
}

func (t *story) runInvariant() {
	if t.Config.Invariant != "" {
		t.Invariant = &worklog.Check{Failure: t.run("invariant", t.Config.Invariant)}
	}
}

func (t *story) noteTakeover(by string, at int64) {
	if !t.had(servicelog.TakesOver) {
		t.Incidents = append(t.Incidents, servicelog.Incident{Time: at, Copy: by, Kind: servicelog.TakesOver})
	}
}

// forgetOutput keeps the errors of earlier stories out of the last words of the copies.
func (t *story) forgetOutput() {
	for _, r := range t.copies {
		if x := r.Process(); x != nil {
			x.Said.Reset()
		}
	}
}

// noteCrash records that a copy has ended with an error in a story without a fault, and reports whether it has.
func (t *story) noteCrash(r *replica) bool {
	x := r.Process()
	if x == nil || r.Runs() || t.fault() != "" {
		return false
	}
	said, err := x.Wait(t.ctx)
	if t.fail(err); said != "" {
		t.Incidents = append(t.Incidents, servicelog.Incident{Time: t.traffic.Now(), Copy: r.name, Kind: servicelog.Crashes, Said: secret.HideFields(t.rig.Hide(said))})
	}
	return said != ""
}

// noteFailures describes the errors of a service in a story without a fault. It stops a copy that has crashed.
func (t *story) noteFailures() {
	for _, f := range t.flights {
		if f.Outcome == servicelog.Unknown && t.fault() == "" {
			// The copy may log its error after it has answered.
			t.awaitIdle(f.to, second)
			// A crashing copy closes its port before its process exits, so a closed port means waiting for the exit.
			t.watch.Await(longestDelay, func() bool { return !f.to.Runs() || accepts(f.to.address) })
			f.Failure = t.describe(f)
		}
	}
	for _, r := range t.copies {
		if t.noteCrash(r) {
			t.fail(r.Stop())
		}
	}
}
