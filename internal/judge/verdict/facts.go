package verdict

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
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
	run         *evidence.Run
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

	excuses map[string][]allowance // by property

	failures, doubts, missed, remarks, skipped []string
}

func read(h *history.History) *facts {
	f := &facts{Header: record.HeaderOf(h), h: h, program: worklog.Read(h.Other), excuses: map[string][]allowance{}}
	f.run = evidence.Read(h, evidence.Options{})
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
	f.faults = injections(faults)
	f.effects = faults.Effective()
	if !complete {
		f.interrupted = true
		f.doubts = append(f.doubts, "the history ends before the run did: lockcheck was killed, or could not write")
	}
	if f.clients != nil {
		f.readSections()
	}
	if (f.Moves || f.Messages) && !f.ofCopies {
		f.allowForStory()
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
		conditions := record.Excuse{Unnoticeable: string(e.Value) == "true"} // the value may also be just this condition
		_ = json.Unmarshal(e.Value, &conditions)
		f.allow(allowance{conditions, excuse.Scenario}, e.Key)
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
		f.missed = append(f.missed, e.Error)
		f.late = true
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

// can reports whether a client declared a capability.
func (f *facts) can(client, capability string) bool {
	return slices.Contains(f.clients[client], capability)
}

// leased reports whether the lock has a lease, by its grants or by what its clients declare.
func (f *facts) leased() bool {
	return f.statesLease || len(f.sections) > 0 && f.can(f.sections[0].client, client.CanLease)
}

// exposed reports whether a fault may have affected a client between two times. Only faults that
// hit nothing but other clients leave it alone. Unlike evidence.Run.Exposed, it counts a wrong clock for its
// whole time, and takes the name of a client, which may have made no call.
func (f *facts) exposed(client string, from, to int64) bool {
	affects := func(target string) bool {
		_, isClient := f.clients[target]
		return target == client || !isClient
	}
	return slices.ContainsFunc(f.faults, func(x Fault) bool {
		return x.From <= to && x.To >= from && slices.ContainsFunc(x.On, affects)
	})
}
