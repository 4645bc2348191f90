package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// missingEvidence returns why a story that reached its end did not test the lock.
func (f *facts) missingEvidence() (doubts []string) {
	if f.clients == nil {
		return nil
	}
	missed := eachOnce(f.missed)
	switch {
	case f.Workload && f.Scheduled > 0 && len(f.faults) == 0:
		doubts = append(doubts, "no fault took effect: "+missed)
	case missed != "" && !f.Random:
		doubts = append(doubts, "the scenario did not happen as written: "+missed)
	case f.Workload && f.Scheduled > 0 && !slices.ContainsFunc(f.sections, func(s *section) bool { return len(f.effects) == 0 || s.grant.Ret > f.effects[0].Effective }):
		doubts = append(doubts, "no lock was granted after the first fault")
	}
	for _, o := range operations {
		if op := f.neverSucceeded(o.kind); op != nil {
			doubts = append(doubts, f.describeFailure(o.name, op))
		}
	}
	switch {
	case !f.needsContention():
	case !f.contended(false):
		doubts = append(doubts, "the clients did not contend: no client asked for a lock while another one held it")
	case !f.Moves && !f.contended(true): // a search needs that of only some of its stories
		doubts = append(doubts, "the clients did not contend: no client asked for a lock that it had to wait for, such as a semaphore with all permits taken")
	}
	return doubts
}

// eachOnce joins texts, and gives a count in place of the repeats of a text.
func eachOnce(texts []string) string {
	counts := map[string]int{}
	var distinct []string
	for _, text := range texts {
		counts[text]++
		if counts[text] == 1 {
			distinct = append(distinct, text)
		}
	}
	for i, text := range distinct {
		if n := counts[text]; n > 1 {
			distinct[i] = fmt.Sprintf("%s, %d times", text, n)
		}
	}
	return strings.Join(distinct, "; ")
}

// operations are the kinds of operations that stories ask for.
var operations = []struct {
	kind history.Kind
	name string
	// explains lists the violations that follow if every operation of the kind ends in an error.
	explains []string
}{
	{history.KindAcquire, history.Acquire, []string{checker.Liveness, checker.Errors, checker.Wait}},
	{history.KindWrite, history.Write, nil},
	{history.KindRead, history.Read, nil},
	{history.KindRenew, history.Renew, ofLateHolders},
	{history.KindCheck, history.Check, nil},
	{history.KindRelease, history.Release, []string{checker.Liveness}},
}

// neverSucceeded returns an operation of a kind that should have succeeded, if none of that kind
// did. Otherwise it returns nil. An operation may fail under a fault, and may be refused when
// the lease is nearly over.
func (f *facts) neverSucceeded(kind history.Kind) *history.Op {
	if f.succeeded(kind) {
		return nil
	}
	if kind == history.KindAcquire && len(f.faults) == 0 {
		if i := slices.IndexFunc(f.h.Ops, func(op history.Op) bool { return op.Kind == kind }); i >= 0 {
			return &f.h.Ops[i]
		}
	}
	for _, s := range f.sections {
		for _, op := range s.ops {
			if op.Kind != kind || f.exposed(s.client, s.grant.Call, min(op.Ret, op.Call+f.lease)) {
				continue
			}
			// Moves ask on purpose when the lease is over, or before a client has recovered from a fault.
			if f.Moves && (op.Call-s.confirmation(op.Call).Call >= f.lease/2 || f.exposed(s.client, 0, op.Call)) {
				continue
			}
			if op.Outcome == history.Unknown && op.RetIndex >= 0 || op.Ret-s.confirmation(op.Call).Call < f.lease/2 {
				return op
			}
		}
	}
	return nil
}

// succeeded reports whether any operation of a kind succeeded. For writes it asks the resource,
// not the client.
func (f *facts) succeeded(kind history.Kind) bool {
	if kind == history.KindWrite {
		return slices.ContainsFunc(f.h.Applied, func(a history.Applied) bool { return a.Kind == kind && a.Accepted })
	}
	return slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
		if kind == history.KindCheck {
			return f.run.Says(&op, "true")
		}
		return op.Kind == kind && op.Outcome == history.Done
	})
}

// describeFailure says that no operation of a kind succeeded, with the client's own error.
func (f *facts) describeFailure(name string, op *history.Op) string {
	why := "says: " + cmp.Or(f.h.Errors[op.Error], "nothing")
	switch {
	case op.Outcome == history.Done && op.Kind == history.KindWrite:
		why = "answered ok, but the resource accepted nothing: post to the url of the request"
	case op.Outcome == history.Done:
		why = "answered false right after it got the lock"
	}
	return fmt.Sprintf("no %s succeeded; %s %s", name, f.h.Processes[op.Process], why)
}

// hasSteps reports whether the run follows the written steps of a scenario.
func (f *facts) hasSteps() bool { return !f.Workload && !f.Moves }

// needsContention reports whether the story is about exclusion. One client cannot show it. Steps
// may be about something else, if they have a fault or say what they expect.
func (f *facts) needsContention() bool {
	plainSteps := len(f.faults) == 0 && !f.Expects
	return len(f.clients) > 1 && (!f.hasSteps() || plainSteps)
}

// Crowded reports whether a client asked for a lock while its holders left no room for it: all
// permits of a semaphore were taken, or a writer met another client. One story of moves can pass
// without that, but a search proves nothing unless some of its stories have it.
func Crowded(h *history.History) bool { return read(h).contended(true) }

// contended reports whether a client asked for a lock while another one held it. Steps may also
// ask for another lock, to show that the two are independent. With crowded, the holders must have
// left no room for the client.
func (f *facts) contended(crowded bool) bool {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Kind != history.KindAcquire {
			continue
		}
		for _, s := range f.sections {
			// Under a fault, an acquire without an answer may have taken the lock.
			open := s.grant.Index < op.RetIndex || op.Outcome == history.Unknown && len(f.faults) > 0
			byRival := s.grant.Process != op.Process && (s.grant.Key == op.Key || f.hasSteps())
			if open && op.Call < s.end && byRival {
				if crowded && s.shared && f.reads(op) {
					continue
				}
				if crowded && !f.full(op) {
					break
				}
				return true
			}
		}
	}
	return false
}
