package verdict

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// facts is what a history says about its run, besides the operations. Times are those of the
// history.
type facts struct {
	record.Header
	h           *history.History
	program     *worklog.Log // nil unless the clients are copies of a whole program
	ofCopies    bool         // the run is one of a program or of a service
	lease       int64        // as requested
	statesLease bool         // a grant has a lease

	// clients has the capabilities by client. It is nil if the clients never started, and in
	// histories from elsewhere. Evidence cannot be asked of those.
	clients     map[string][]string
	permits     int              // of a semaphore, 0 for other locks
	traffic     map[string]int64 // nil if the run could not see it
	faults      []Fault          // ordered by From
	effects     []*record.Span   // the faults that took effect, in that order
	ended       []history.Event  // of the clients that ended before they were closed
	closings    []history.Event  // of all ends of clients, and of their new starts
	sections    []*section       // ordered by the time of their grants
	drift       float64
	stall       int64
	interrupted bool // the story was cut off
	late        bool // see record.LateEvent

	excuses map[string][]record.Excuse // by property

	failures, doubts, missed, remarks, skipped []string
}

// section is what a client did with a lock, from the grant until its release.
type section struct {
	client string
	grant  *history.Op
	ops    []*history.Op // after the grant, including the release
	end    int64         // when the release was invoked or the client ended; history.Never if neither happened
	shared bool          // the client is a reader
	nested int           // acquires after the grant that are not released yet
}

func read(h *history.History) *facts {
	f := &facts{Header: record.HeaderOf(h), h: h, program: worklog.Read(h.Other), excuses: map[string][]record.Excuse{}}
	f.ofCopies = f.program != nil || servicelog.In(h.Other)
	f.lease = f.TTL * int64(time.Millisecond)
	f.statesLease = slices.ContainsFunc(h.Terms, func(t history.Term) bool { return t.TTL > 0 })
	complete := !slices.ContainsFunc(h.Other, record.IsHeader)
	for _, e := range h.Other {
		if e.Process == history.Harness {
			complete = complete || e.F == record.EndEvent
			f.readNote(e)
		}
	}
	faults := record.FaultsOf(h.Other)
	f.faults, f.effects = injections(faults), faults.Effective()
	if !complete {
		f.interrupted = true
		f.doubts = append(f.doubts, "the history ends before the run did: lockcheck was killed, or could not write")
	}
	if f.clients != nil {
		f.readSections()
	}
	if (f.Moves || f.Messages) && !f.ofCopies {
		f.deriveExcuses()
	}
	return f
}

// readNote reads an event of the harness. A value that cannot be read counts as missing.
func (f *facts) readNote(e history.Event) {
	switch e.F {
	case record.ClientsEvent:
		_ = json.Unmarshal(e.Value, &f.clients)
	case record.TrafficEvent:
		_ = json.Unmarshal(e.Value, &f.traffic)
	case record.StallEvent:
		_ = json.Unmarshal(e.Value, &f.stall)
	case record.DriftEvent:
		if json.Unmarshal(e.Value, &f.drift) == nil && e.Error != "" {
			f.remarks = append(f.remarks, e.Error)
		}
	case record.ExcusedEvent:
		excuse := record.Excuse{Unnoticeable: string(e.Value) == "true"} // the value may also be just this condition
		_ = json.Unmarshal(e.Value, &excuse)
		f.excuses[e.Key] = append(f.excuses[e.Key], excuse)
	case history.Close:
		f.closings = append(f.closings, e)
		if e.Error != "" && len(e.Targets()) > 0 {
			f.ended = append(f.ended, e)
		}
	case record.StartedEvent:
		f.closings = append(f.closings, e)
	case record.PermitsEvent:
		_ = json.Unmarshal(e.Value, &f.permits)
	case record.RemarkEvent:
		f.remarks = append(f.remarks, e.Error)
	case record.UntestedEvent:
		f.skipped = append(f.skipped, e.Error)
	case record.LateEvent:
		f.missed, f.late = append(f.missed, e.Error), true
	case record.MissedEvent:
		f.missed = append(f.missed, e.Error)
		if f.Random {
			f.remarks = append(f.remarks, "not injected: "+e.Error)
		}
	case record.ErrorEvent:
		f.failures = append(f.failures, e.Error)
	case record.InconclusiveEvent:
		f.doubts = append(f.doubts, e.Error)
	case record.InterruptEvent:
		f.interrupted = true
		f.doubts = append(f.doubts, "the run was interrupted")
	}
}

func (f *facts) readSections() {
	open := map[[2]int32]*section{}
	closings := f.closings
	endClients := func(until int64) {
		for ; len(closings) > 0 && closings[0].Time <= until; closings = closings[1:] {
			e, on := closings[0], closings[0].Targets()
			if e.Error == "" && !f.Moves {
				continue // the end of the story
			}
			for id, s := range open {
				if slices.Contains(on, s.client) {
					s.end = e.Time
					delete(open, id)
				}
			}
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		endClients(op.Call)
		id := [2]int32{op.Process, op.Key}
		granted := op.Kind == history.KindAcquire && op.Outcome == history.Done
		if s := open[id]; s != nil && s.add(op, f.can(s.client, client.CanReentrant)) {
			s.end = op.Call
			delete(open, id)
		}
		if granted && open[id] == nil {
			open[id] = &section{client: f.h.Processes[op.Process], grant: op, end: history.Never, shared: f.reads(op)}
			f.sections = append(f.sections, open[id])
		}
	}
	endClients(history.Never)
	slices.SortFunc(f.sections, func(a, b *section) int { return cmp.Compare(a.grant.Ret, b.grant.Ret) })
}

// add adds the client's next operation on the lock, and reports whether it ends the section.
func (s *section) add(op *history.Op, reentrant bool) (ends bool) {
	switch {
	case op.Kind == history.KindAcquire && (op.Outcome != history.Done || !reentrant):
		return op.Outcome == history.Done
	case op.Kind == history.KindAcquire:
		s.nested++
	case op.Kind == history.KindRelease:
		s.nested--
	}
	s.ops = append(s.ops, op)
	return s.nested < 0
}

// reads reports whether an acquire is that of a reader.
func (f *facts) reads(op *history.Op) bool { return op.Value >= 0 && f.h.Values[op.Value] == `"read"` }

// confirmation returns the section's grant, or the last successful renewal or nested acquire
// invoked before t.
func (s *section) confirmation(t int64) *history.Op {
	for _, op := range slices.Backward(s.ops) {
		if op.Call < t && (op.Kind == history.KindRenew || op.Kind == history.KindAcquire) && op.Outcome == history.Done {
			return op
		}
	}
	return s.grant
}

// can reports whether a client declared a capability.
func (f *facts) can(client, capability string) bool {
	return slices.Contains(f.clients[client], capability)
}

// leased reports whether the lock has a lease, by its grants or by what its clients declare.
func (f *facts) leased() bool {
	return f.statesLease || len(f.sections) > 0 && f.can(f.sections[0].client, client.CanLease)
}

// takeovers yields each section with each grant of its lock that another client got meanwhile,
// and that left no room for it.
func (f *facts) takeovers(yield func(earlier, later *section) bool) {
	for i, a := range f.sections {
		for _, b := range f.sections[i+1:] {
			if b.grant.Ret >= a.end {
				break
			}
			if b.client != a.client && b.grant.Key == a.grant.Key && !(a.shared && b.shared) && f.full(b.grant) && !yield(a, b) {
				return
			}
		}
	}
}

// full reports whether other clients had all permits of a semaphore at some time during an acquire.
// For other locks it is true.
func (f *facts) full(op *history.Op) bool {
	if f.permits <= 1 {
		return true
	}
	var others []*section
	for _, s := range f.sections {
		if s.grant.Ret >= op.Ret {
			break
		}
		if s.grant.Key != op.Key || s.grant.Process == op.Process || s.end <= op.Call {
			continue
		}
		others = append(slices.DeleteFunc(others, func(x *section) bool { return x.end <= s.grant.Ret }), s)
		if len(others) >= f.permits {
			return true
		}
	}
	return false
}

// exposed reports whether a fault may have affected a client between two times. Only faults that
// hit nothing but other clients leave it alone. Faults on servers count, as they do in the checker's
// function of this name, because they too can delay or fail the client's requests.
func (f *facts) exposed(client string, from, to int64) bool {
	affects := func(target string) bool {
		_, isClient := f.clients[target]
		return target == client || !isClient
	}
	return slices.ContainsFunc(f.faults, func(x Fault) bool {
		return x.From <= to && x.To >= from && slices.ContainsFunc(x.On, affects)
	})
}
