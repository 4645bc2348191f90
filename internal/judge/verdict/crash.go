package verdict

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// This file tells a library that crashes from a broken adapter, and from an exit on purpose.

// crash is the end of a client that should have gone on.
type crash struct {
	history.Event
	advice string // follows the event's error in the reason of a failed run
	blamed bool   // the library is to blame
	fault  *Fault // the one that the library did not survive, or nil
}

// examine returns what the history says about an undeclared end of a client. lost is mayHaveLostLock.
func (f *facts) examine(e history.Event, lost bool) crash {
	const declare = `. If it exits on purpose when it loses a lock, declare the capability "exits" (in locktest: Config.Exits)`
	var ending record.Ending
	_ = json.Unmarshal(e.Value, &ending) // histories from elsewhere have other values
	interrupted := f.interruptedCall(e)
	switch {
	case lost && (ending.Uncaught == "" || f.lockWasInDanger(e)): // some libraries throw in order to end a holder that has lost
		return crash{Event: e, advice: declare}
	case ending.Uncaught == record.ByAdapter:
		return crash{Event: e, advice: ". The adapter has thrown that exception, or does not listen for it"}
	case ending.Uncaught == "":
		return crash{Event: e}
	case interrupted != "" && ending.Uncaught != record.ByPanic:
		return crash{Event: e, advice: fmt.Sprintf(". Nothing caught that exception during %s. If the library throws it to its caller, the adapter must catch it and answer", interrupted)}
	}
	fault := f.lastFaultOn(e)
	return crash{Event: e, blamed: fault != nil || len(f.failures) == 0, fault: fault}
}

// clientsEndedBy returns the clients of the process whose end an event records.
func (f *facts) clientsEndedBy(e history.Event) (names []string) {
	start := f.startOf(e.Targets()[0], e.Time)
	for _, other := range f.ended {
		if name := other.Targets()[0]; other.Error == e.Error && f.startOf(name, other.Time) == start {
			names = append(names, name)
		}
	}
	return names
}

// interruptedCall names the operation that a process had not answered when it ended, or returns "".
func (f *facts) interruptedCall(e history.Event) string {
	names := f.clientsEndedBy(e)
	for _, op := range slices.Backward(f.h.Ops) {
		name := f.h.Processes[op.Process]
		endedWith := op.Outcome == history.Unknown && f.h.Errors[op.Error] == e.Error
		if endedWith && op.Call <= e.Time && slices.Contains(names, name) {
			return "a request to " + name
		}
	}
	return ""
}

// lastFaultOn returns the latest fault that has hit a process or its servers during its life, or nil.
func (f *facts) lastFaultOn(e history.Event) *Fault {
	names := f.clientsEndedBy(e)
	start := f.startOf(names[0], e.Time)
	for _, x := range slices.Backward(f.faults) {
		alone := facts{clients: f.clients, faults: []Fault{x}}
		hit := slices.ContainsFunc(names, func(name string) bool { return alone.exposed(name, start, e.Time) })
		if hit && x.Kind != record.Overtaking {
			return &x
		}
	}
	return nil
}

// lockWasInDanger is a stricter mayHaveLostLock for all clients of a process. One error of a server costs no
// lock, nor do errors for less than a lease. A broken connection costs none that has a lease.
func (f *facts) lockWasInDanger(e history.Event) bool {
	harmful := *f
	harmful.faults = slices.DeleteFunc(slices.Clone(f.faults), func(x Fault) bool {
		leaseSurvives := x.Kind == "reset" && f.leased()
		briefErrors := x.Kind == record.LastingErrors && min(x.To, e.Time)-x.From < f.lease
		hitsOneRequest := x.Kind == record.Overtaking || x.oneError
		return hitsOneRequest || briefErrors || leaseSurvives
	})
	names := f.clientsEndedBy(e)
	start := f.startOf(names[0], e.Time)
	return slices.ContainsFunc(f.sections, func(s *section) bool {
		if !slices.Contains(names, s.client) || s.grant.Call < start || s.grant.Call > e.Time {
			return false
		}
		end := min(s.end, e.Time)
		lapsed := f.leased() && !f.can(s.client, client.CanKeep) && end-s.confirmation(end).Call >= f.lease/2
		return lapsed || harmful.exposed(s.client, s.grant.Call, end)
	})
}

// blameLibrary makes a violation of liveness out of the first crash that is the library's. Another violation of
// liveness stays, and the crash is then a failure of the run.
func (f *facts) blameLibrary(rep *checker.Report) {
	crashes, _ := f.deaths()
	i := slices.IndexFunc(crashes, func(c crash) bool { return c.blamed })
	p := rep.Property(checker.Liveness)
	if i < 0 || p == nil || p.Verdict == checker.Violated {
		return
	}
	c := crashes[i]
	name := c.Targets()[0]
	_, how, _ := strings.Cut(c.Error, client.ErrEnded.Error()+" ")
	where := "the background of the library"
	if f.interruptedCall(c.Event) != "" {
		where = "the library"
	}
	story := fmt.Sprintf("%s, an uncaught exception in %s ended %s's whole process %s", c.occasion(name), where, name, how)
	witness := &checker.Witness{Why: story, Events: []int64{c.Index}}
	for _, op := range f.h.Ops {
		if f.h.Processes[op.Process] == name && op.Kind == history.KindAcquire && op.Call <= c.Time {
			witness.Key = f.h.Keys[op.Key]
			witness.Events = []int64{int64(op.Index), c.Index}
		}
	}
	*p = checker.Property{
		Name: p.Name, Convention: p.Convention, Verdict: checker.Violated, Cause: checker.Crashed, Culprit: checker.Service,
		Why: story, Story: story, Count: 1, First: c.Time, Witness: witness,
	}
}

func (c crash) occasion(client string) string {
	switch {
	case c.fault == nil:
		return "although no fault had touched " + client
	case c.fault.oneError:
		return "after one error from the server"
	case c.fault.Kind == record.LastingErrors:
		return "after errors from the server"
	}
	return fmt.Sprintf("after the fault %q", c.fault.Kind)
}

// otherCrashes describes the crashes of a judged run, without the one that counts as its violation.
func (f *facts) otherCrashes(r *reports.Run) (all []string) {
	p := r.Properties[checker.Liveness]
	counted := p != nil && p.Cause == checker.Crashed && r.Counts(p.Name)
	crashes, _ := f.deaths()
	for _, c := range crashes {
		if !counted || c.Time != p.First {
			all = append(all, c.Error+c.advice)
		}
	}
	return all
}
