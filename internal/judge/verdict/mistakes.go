package verdict

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// mistake is something wrong with the adapter or the servers' set-up. Further runs would only
// repeat it.
type mistake struct {
	why      string
	explains []string // properties that it can break in a correct lock
	byErrors bool     // the only sign of it is that operations end in errors
}

// ofLateHolders lists the properties that a client breaks by working after the end of its lease.
var ofLateHolders = []string{checker.Mutex, checker.Fence, checker.State}

// WrongSetUp reports whether a run is inconclusive because of a mistake in the adapter or in the
// servers' set-up. The run must still have its history.
func WrongSetUp(r *reports.Run) bool {
	return r.Status == reports.Inconclusive && len(read(r.History).mistakes()) > 0
}

// withdraw turns the violations that the mistake explains into unknown verdicts. After a fault,
// errors without end are the lock's own.
func (m mistake) withdraw(rep *checker.Report, faults bool) {
	for _, name := range m.explains {
		if p := rep.Property(name); p != nil && p.Verdict == checker.Violated && !(faults && p.Cause == checker.EndlessErrors && m.byErrors) {
			*p = checker.Property{Name: name, Convention: p.Convention, Verdict: checker.Unknown, Why: "it cannot be judged until the set-up is right"}
		}
	}
}

// withdrawIfFailed turns the violations that need an undisturbed client into unknown verdicts if the run has failed.
// A server that ends by itself is no fault in the history, and its clients notice the end before lockcheck does.
func (f *facts) withdrawIfFailed(rep *checker.Report) {
	for i := range rep.Properties {
		p := &rep.Properties[i]
		if len(f.failures) > 0 && p.Verdict == checker.Violated && needsCalm(p) {
			*p = checker.Property{Name: p.Name, Convention: p.Convention, Verdict: checker.Unknown, Why: "the failure of the run may have disturbed the clients"}
		}
	}
}

func (f *facts) mistakes() []mistake {
	all := append(f.refusedByServer(), f.stalledProxies()...)
	if f.clients == nil {
		return all
	}
	all = slices.Concat(all, f.bypassedServers(), f.wrongGrants())
	if f.interrupted {
		return all // operations were cut off
	}
	for _, o := range operations {
		// A holder that is refused may have lost the lock, which is for the checker to judge.
		if op := f.neverSucceeded(o.kind); op != nil && (op.Outcome == history.Unknown || o.kind == history.KindAcquire) {
			all = append(all, mistake{f.describeFailure(o.name, op), o.explains, true})
		}
	}
	return all
}

// setUpError matches the errors with which servers say that they will not do an operation for
// anybody: wrong node, missing right, unknown command or setting.
var setUpError = regexp.MustCompile(`\b(MOVED \d|ASK \d|CLUSTERDOWN|CROSSSLOT|NOAUTH|NOPERM|WRONGPASS|MISCONF|READONLY|SQLSTATE (0A|28|3D|3F|42))|` +
	`(?i:unknown command|unknown system variable|unrecognized configuration|(permission|access|command) denied)`)

// refusedByServer finds an error of the set-up before the first fault. Adapters report it as
// fail, so it looks like a lock that is never free.
func (f *facts) refusedByServer() []mistake {
	matches := make([]bool, max(1, len(f.h.Errors)))
	for i, text := range f.h.Errors {
		matches[i] = setUpError.MatchString(text)
	}
	if !slices.Contains(matches, true) || f.Outsiders {
		return nil
	}
	for _, op := range f.h.Ops {
		if matches[op.Error] && op.Kind == history.KindAcquire && f.precedesFaults(&op) {
			return []mistake{{why: "the servers are not set up for this lock: " + f.h.Errors[op.Error], explains: []string{checker.Liveness, checker.Errors, checker.Wait}}}
		}
	}
	return nil
}

// precedesFaults reports whether an operation began before the first fault, and cannot have got its error from that fault.
func (f *facts) precedesFaults(op *history.Op) bool {
	if len(f.faults) == 0 {
		return true
	}
	first := f.faults[0]
	injected := first.Kind == record.ServerError && first.From <= f.h.AnsweredAt(op)
	return op.Call < first.From && !injected
}

// bypassedServers finds a client that got a lock without the servers of the run.
func (f *facts) bypassedServers() []mistake {
	i := slices.IndexFunc(f.sections, func(s *section) bool { return f.traffic[s.client] == 0 })
	if f.traffic == nil || i < 0 {
		return nil
	}
	who := f.sections[i].client + " did not use"
	if !slices.ContainsFunc(f.sections, func(s *section) bool { return f.traffic[s.client] > 0 }) {
		who = "no client used"
	}
	return []mistake{{
		why:      who + ` the servers of this run: connect to the addresses in the request "open", or use --backend memory for a lock without servers`,
		explains: []string{checker.Liveness, checker.Wait}, // an earlier run may have left its lock on the other servers
	}}
}

// wrongGrants compares the grants with what the clients declared and what was requested.
func (f *facts) wrongGrants() (all []mistake) {
	// Only a quick grant shows its lease: a client may add or subtract the time that it waited.
	var quick *section
	for _, s := range f.sections {
		if took(s.grant) < f.lease/4 && (quick == nil || f.h.Terms[s.grant.Term].TTL > f.h.Terms[quick.grant.Term].TTL) {
			quick = s
		}
	}
	if quick == nil {
		return nil
	}
	name := quick.client
	op := quick.grant
	term := f.h.Terms[quick.grant.Term]
	add := func(explains []string, format string, args ...any) {
		all = append(all, mistake{why: name + fmt.Sprintf(format, args...), explains: explains})
	}
	requested := time.Duration(f.lease)
	// The history has what was left of the lease at the answer, or 1 ns.
	stated := time.Duration(term.TTL + took(op)).Round(time.Millisecond)
	bound := ""
	if term.TTL == 1 {
		bound = "at most "
	}
	const misfit = "'s lease is %s%v, but %v was requested: is the unit right? State lease_ms in milliseconds, and request a lease that the lock grants (--ttl)"
	fit := client.CompareLease(stated, requested)
	valid := time.Duration(term.Until - op.Call)
	switch {
	case term.TTL == 0 && f.can(name, client.CanLease) && !f.can(name, client.CanWait): // a library that waits may not know it
		add(ofLateHolders, ` declares "lease", but its grant has no lease_ms`)
	case term.TTL > 0 && fit < 0:
		add(append([]string{checker.Liveness, checker.Wait, checker.Holding}, ofLateHolders...), misfit, bound, stated, requested)
	case term.TTL > 0 && fit > 0:
		add(append([]string{checker.Lease, checker.Release, checker.Holding}, ofLateHolders...), misfit, bound, stated, requested)
	case term.Until == 0 && f.can(name, client.CanDeadline):
		add(ofLateHolders, ` declares "deadline", but its grant has no valid_ms`)
	case term.Until > 0 && valid < requested/10:
		add(nil, " relies on a lease of %v for only %v: is the unit right? State valid_ms in milliseconds", requested, valid)
	}
	carriesToken := func(a history.Applied) bool { return a.HasToken }
	writesLackToken := f.succeeded(history.KindWrite) && !slices.ContainsFunc(f.h.Applied, carriesToken)
	lacksToken := !op.HasToken || writesLackToken
	if f.can(name, client.CanToken) && !quick.shared && lacksToken {
		add([]string{checker.Fence, checker.State}, ` declares "token", but its grants or its writes carry none`)
	}
	if f.can(name, client.CanCount) && f.permits == 0 {
		add([]string{checker.Mutex, checker.Lease, checker.Token, checker.Fence, checker.Release}, ` declares "semaphore", but states no number of permits`)
	}
	return all
}

// took returns how long an operation took, which must have an answer.
func took(op *history.Op) int64 { return op.Ret - op.Call }
