package verdict

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
)

// facts is what a history says about its run, besides the operations. Times are those of the
// history.
type facts struct {
	Header
	h           *history.History
	lease       int64 // as requested
	statesLease bool  // a grant has a lease

	// clients has the capabilities by client. It is nil if the clients never started, and in
	// histories from elsewhere. Evidence cannot be asked of those.
	clients     map[string][]string
	traffic     map[string]int64 // nil if the run could not see it
	faults      []fault          // ordered by from
	firstEffect int64            // when the first fault had taken effect
	ended       []history.Event  // of the clients that ended before they were closed
	sections    []*section       // ordered by the time of their grants
	drift       float64
	stall       int64
	interrupted bool // the story was cut off

	excuses map[string][]Excuse // by property

	failures, doubts, missed, remarks, skipped []string
}

// fault is the time from the beginning of an injection until the fault was over.
type fault struct {
	kind     string
	on       []string
	from, to int64
	mayKill  bool // it may end the clients among its targets
}

// section is what a client did with a lock, from the grant until its release.
type section struct {
	client string
	grant  *history.Op
	ops    []*history.Op // after the grant, including the release
	end    int64         // when the release was invoked or the client ended; history.Never if neither happened
}

func read(h *history.History) *facts {
	f := &facts{Header: HeaderOf(h), h: h, excuses: map[string][]Excuse{}}
	f.lease = f.TTL * int64(time.Millisecond)
	f.statesLease = slices.ContainsFunc(h.Terms, func(t history.Term) bool { return t.TTL > 0 })
	complete := !slices.ContainsFunc(h.Other, isHeader)
	for _, e := range h.Other {
		switch e.Process {
		case history.Harness:
			complete = complete || e.F == EndEvent
			f.readNote(e)
		case history.Nemesis:
			f.readFault(e)
		}
	}
	if !complete {
		f.interrupted = true
		f.doubts = append(f.doubts, "the history ends before the run did: lockcheck was killed, or could not write")
	}
	if f.clients != nil {
		f.readSections()
	}
	return f
}

// readNote reads an event of the harness. A value that cannot be read counts as missing.
func (f *facts) readNote(e history.Event) {
	switch e.F {
	case ClientsEvent:
		_ = json.Unmarshal(e.Value, &f.clients)
	case TrafficEvent:
		_ = json.Unmarshal(e.Value, &f.traffic)
	case StallEvent:
		_ = json.Unmarshal(e.Value, &f.stall)
	case DriftEvent:
		if json.Unmarshal(e.Value, &f.drift) == nil && e.Error != "" {
			f.remarks = append(f.remarks, e.Error)
		}
	case ExcusedEvent:
		excuse := Excuse{Unnoticeable: string(e.Value) == "true"} // the value may also be just this condition
		_ = json.Unmarshal(e.Value, &excuse)
		f.excuses[e.Key] = append(f.excuses[e.Key], excuse)
	case history.Close:
		if e.Error != "" && len(e.Targets()) == 1 {
			f.ended = append(f.ended, e)
		}
	case RemarkEvent:
		f.remarks = append(f.remarks, e.Error)
	case UntestedEvent:
		f.skipped = append(f.skipped, e.Error)
	case MissedEvent:
		f.missed = append(f.missed, e.Error)
		if f.Random {
			f.remarks = append(f.remarks, "not injected: "+e.Error)
		}
	case ErrorEvent:
		f.failures = append(f.failures, e.Error)
	case InconclusiveEvent:
		f.doubts = append(f.doubts, e.Error)
	case InterruptEvent:
		f.interrupted = true
		f.doubts = append(f.doubts, "the run was interrupted")
	}
}

func (f *facts) readFault(e history.Event) {
	on := e.Targets()
	switch {
	case e.Type == history.Invoke:
		var v struct {
			MayEnd bool `json:"may_end"`
		}
		_ = json.Unmarshal(e.Value, &v) // histories from elsewhere have other values
		f.faults = append(f.faults, fault{e.F, on, e.Time, history.Never, v.MayEnd || e.EndsClients()})
	case e.Type == history.OK:
		f.firstEffect = cmp.Or(f.firstEffect, e.Time)
	case e.F != history.Heal:
		for i, x := range slices.Backward(f.faults) {
			if x.to == history.Never && x.kind == e.F && slices.Equal(x.on, on) {
				f.faults[i].to = e.Time
				return
			}
		}
	}
}

func (f *facts) readSections() {
	open := map[[2]int32]*section{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		id := [2]int32{op.Process, op.Key}
		granted := op.Kind == history.KindAcquire && op.Outcome == history.Done
		if s := open[id]; s != nil {
			if op.Kind != history.KindAcquire {
				s.ops = append(s.ops, op)
			}
			if granted || op.Kind == history.KindRelease {
				s.end = op.Call
				delete(open, id)
			}
		}
		if granted {
			open[id] = &section{client: f.h.Processes[op.Process], grant: op, end: history.Never}
			f.sections = append(f.sections, open[id])
		}
	}
	for _, e := range f.ended {
		name := e.Targets()[0]
		for _, s := range open {
			if s.client == name {
				s.end = e.Time
			}
		}
	}
	slices.SortFunc(f.sections, func(a, b *section) int { return cmp.Compare(a.grant.Ret, b.grant.Ret) })
}

// confirmation returns the section's grant, or the last successful renewal invoked before t.
func (s *section) confirmation(t int64) *history.Op {
	for _, op := range slices.Backward(s.ops) {
		if op.Call < t && op.Kind == history.KindRenew && op.Outcome == history.Done {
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

// takeovers yields each section with each grant of its lock that another client got meanwhile.
func (f *facts) takeovers(yield func(earlier, later *section) bool) {
	for i, a := range f.sections {
		for _, b := range f.sections[i+1:] {
			if b.grant.Ret >= a.end {
				break
			}
			if b.client != a.client && b.grant.Key == a.grant.Key && !yield(a, b) {
				return
			}
		}
	}
}

// disturbed reports whether a fault may have affected a client between two times. Only faults
// that hit nothing but other clients leave it alone.
func (f *facts) disturbed(client string, from, to int64) bool {
	affects := func(target string) bool {
		_, isClient := f.clients[target]
		return target == client || !isClient
	}
	return slices.ContainsFunc(f.faults, func(x fault) bool {
		return x.from <= to && x.to >= from && slices.ContainsFunc(x.on, affects)
	})
}
