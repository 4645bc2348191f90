package checker

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Recovery is how long a client may need to work again after a fault on its links or on the
// servers. Libraries back off between attempts to connect, and some repeat an old error meanwhile.
const Recovery = 5 * time.Second

// disturbances is what the harness and the nemesis did to clients and servers.
type disturbances struct {
	faults []fault // faults that affected anything besides clients, ordered by start
	// outages are the times during which these faults may have stopped the service. The loss of a
	// minority of the servers does so only when it begins and when it ends.
	outages      []fault
	clientFaults map[int32][]fault // the faults that affected only clients, by process
	// upsets are the outages and the faults on any client. A client's death is an instant here.
	upsets  []fault
	ends    map[int32][]clientEnd // by process, ordered by time
	closed  int64                 // when the harness closed the clients at the end of the story, or never
	keepers []bool                // by process: whether it renews in the background
}

// fault is a time during which a fault was in effect.
type fault struct {
	from, to int64
	breaks   bool // it may break connections
	freezes  bool // its clients do not run
	fatal    bool // its clients die
	servers  bool // it hits servers, or the links between them
	answers  bool // a server answers one request with an error
}

// during reports whether the fault was in effect at some time between from and to.
func (f fault) during(from, to int64) bool { return f.from <= to && f.to >= from }

// jumps reports whether the fault changes the clocks of clients, and nothing else.
func (f fault) jumps() bool { return !f.breaks && !f.freezes && !f.fatal }

// recovered returns when the clients must have got over the fault.
func (f fault) recovered() int64 {
	if f.breaks && f.to < never {
		return f.to + int64(Recovery)
	}
	return f.to
}

// clientEnd is the end of a client's process.
type clientEnd struct {
	time   int64 // the earliest at which it can have ended
	seen   int64 // when the harness recorded it; 0 for a fault
	asked  bool  // the harness asked it to close
	event  int32 // Index of that request
	closed int64 // when it had answered and ended; 0 if the history does not say so
}

// faultReading is one pass over the events of the harness and the nemesis.
type faultReading struct {
	*claims
	names map[string]int32 // of the processes
}

// readOthers reads the events of the harness and the nemesis: which clients ended and
// when, which renew in the background, and when faults affected clients or anything else.
func (cs *claims) readOthers() {
	h := cs.h
	cs.disturbances = disturbances{clientFaults: map[int32][]fault{}, ends: map[int32][]clientEnd{}, closed: never, keepers: make([]bool, len(h.Processes))}
	if len(h.Other) == 0 {
		return
	}
	r := faultReading{claims: cs, names: make(map[string]int32, len(h.Processes))}
	for i, name := range h.Processes {
		r.names[name] = int32(i)
	}
	faults := record.Faults{Loose: cs.capabilities == nil}
	for i := range h.Other {
		e := &h.Other[i]
		switch s := faults.Observe(*e); {
		case e.Process == history.Harness:
			r.readHarness(e)
		case s != nil && e.Type == history.OK && e.EndsClients():
			// Assume that the client died as soon as the fault began. Ending its belief too early
			// cannot cause a false alarm.
			r.endClients(e.Targets(), clientEnd{time: min(s.Asked, e.Time)})
		}
	}
	for _, s := range faults.Asked {
		r.addFault(s)
	}
	for _, all := range cs.ends {
		slices.SortStableFunc(all, func(x, y clientEnd) int { return cmp.Compare(x.time, y.time) })
	}
}

// processes returns the processes with these names. A client without operations has none.
func (r *faultReading) processes(names []string) (all []int32) {
	for _, name := range names {
		if p, ok := r.names[name]; ok {
			all = append(all, p)
		}
	}
	return all
}

func (r *faultReading) endClients(on []string, end clientEnd) {
	for _, p := range r.processes(on) {
		r.ends[p] = append(r.ends[p], end)
	}
}

func (r *faultReading) readHarness(e *history.Event) {
	switch e.F {
	case history.Close:
		asked := e.Until == 0 // otherwise one client ended by itself
		r.endClients(e.Targets(), clientEnd{time: earliest(e.Time, e.Until), seen: e.Time, asked: asked && e.Error == "", event: int32(e.Index)})
		if asked {
			r.closed = e.Time
		}
	case history.Closed:
		r.closed = never // the story goes on
		for _, p := range r.processes(e.Targets()) {
			if n := len(r.ends[p]); n > 0 && r.ends[p][n-1].asked {
				r.ends[p][n-1].closed = e.Time
			}
		}
	case history.Started:
		r.endClients(e.Targets(), clientEnd{time: e.Time}) // an answer may have overtaken the news of the death
	case history.Keep:
		for _, p := range r.processes(e.Targets()) {
			r.keepers[p] = true
		}
	}
}

// addFault adds a fault for the longest time in which it may have had an effect.
func (r *faultReading) addFault(s *record.Span) {
	other := func(name string) bool {
		_, active := r.names[name]
		_, declared := r.capabilities[name]
		return !active && !(r.moves && declared)
	}
	e, clients := &s.Request, len(s.On) > 0 && !slices.ContainsFunc(s.On, other)
	f := fault{from: s.Asked, to: s.Over, breaks: !clients || !e.SparesLinks(), freezes: e.FreezesClients(), fatal: e.EndsClients(), servers: !clients || e.DividesServers()}
	f.answers = s.Kind == record.ServerError
	if f.fatal {
		if f.to = min(s.Over, s.Restarted); f.to == never {
			r.endClients(s.On, clientEnd{time: f.from}) // the record may end before the fault was confirmed
		}
	}
	phases := []fault{f}
	if s.Effective < f.to && (!clients && e.HitsMinority() || f.jumps() && r.moves) {
		// A correct lock works while such a fault lasts. Only its beginning and its end disturb.
		phases = []fault{f, f}
		phases[0].to, phases[1].from = s.Effective, f.to
	}
	if !clients {
		r.faults, r.outages, r.upsets = append(r.faults, f), append(r.outages, phases...), append(r.upsets, phases...)
		return
	}
	for _, p := range r.processes(s.On) {
		r.clientFaults[p] = append(r.clientFaults[p], phases...)
	}
	if f.fatal {
		phases[0].to = min(f.to, s.Effective)
	}
	r.upsets = append(r.upsets, phases...)
}

// endOfClient returns the first end of a process at or after t. Its time is never if there is none.
func (d *disturbances) endOfClient(process int32, t int64) clientEnd {
	all := d.ends[process]
	if n := sort.Search(len(all), func(i int) bool { return all[i].time >= t }); n < len(all) {
		return all[n]
	}
	return clientEnd{time: never}
}

// endHoldsWithClients ends each client's beliefs when its process ended. The lease of a dead client
// remains valid. A client that is closed in the middle of a story may release its locks.
func (cs *claims) endHoldsWithClients(locks []lock) {
	if len(cs.ends) == 0 {
		return
	}
	for i := range locks {
		for j := range locks[i].holds {
			x := &locks[i].holds[j]
			end := cs.endOfClient(x.process, x.confirmed)
			// An answer may be read after the process that gave it has begun to die.
			if i := slices.IndexFunc(cs.ends[x.process], func(e clientEnd) bool { return !e.asked && e.time < x.confirmed && x.asked <= max(e.time, e.seen) }); i >= 0 {
				end = clientEnd{time: x.confirmed}
			}
			// A waiter may get its grant while it shuts down.
			if closing := cs.endOfClient(x.process, x.asked); cs.moves && closing.asked && closing.time < x.confirmed {
				end = closing
				end.time = x.confirmed + 1
			}
			switch {
			case end.asked && (end.closed > 0 || end.time < cs.h.Ops[len(cs.h.Ops)-1].Call):
				x.close(end.time, end.event, byClose)
			case end.time < x.believed:
				x.believed, x.early = end.time, byDeath
			}
			if !end.asked {
				cs.withdrawInnerLease(x, end.time)
			}
		}
	}
}

// withdrawInnerLease leaves a dead holder only the lease of its outer grant, if that holder renewed in the background.
// A service may give each nested grant its own lease, which ends with the nested release.
func (cs *claims) withdrawInnerLease(h *hold, death int64) {
	hasOuterLease := h.lease > 0 && h.acquire >= 0
	if h.inner && hasOuterLease && cs.keepers[h.process] {
		outerExpiry := cs.h.Ops[h.acquire].Call + h.lease
		h.endedAt = min(h.endedAt, max(death, outerExpiry))
	}
}

// disturbed reports whether a fault hit a client between two times. Faults on servers do not count,
// because they do not keep a client from running or from reading its clock. See exposed for those.
func (d *disturbances) disturbed(process int32, from, to int64) bool {
	return slices.ContainsFunc(d.clientFaults[process], func(f fault) bool { return f.during(from, to) })
}

// frozen reports whether a fault kept a client from running between two times.
func (d *disturbances) frozen(process int32, from, to int64) bool {
	return slices.ContainsFunc(d.clientFaults[process], func(f fault) bool { return f.freezes && f.during(from, to) })
}

// exposed reports whether a fault hit a client, a server or the network between two times.
func (d *disturbances) exposed(process int32, from, to int64) bool {
	return d.disturbed(process, from, to) || slices.ContainsFunc(d.faults, func(f fault) bool { return f.during(from, to) })
}

// lastDisturbed returns the end of the last fault that hit a client between two times without
// killing it, or 0.
func (d *disturbances) lastDisturbed(process int32, from, to int64) (end int64) {
	for _, f := range d.clientFaults[process] {
		if f.during(from, to) && !f.fatal {
			end = max(end, f.to)
		}
	}
	return end
}

// faultsOn returns the faults on a client and the outages of the servers.
func (d *disturbances) faultsOn(process int32) []fault {
	return slices.Concat(d.clientFaults[process], d.outages)
}

// recovering reports whether a fault may be why the acquire at a position in Ops failed: it is too
// recent, or the client has not asked since, and finds out only now that its connection is broken.
func (cs *claims) recovering(position int32) bool {
	op, previous := &cs.h.Ops[position], int64(0)
	for i := position - 1; i >= 0 && previous == 0; i-- {
		if x := &cs.h.Ops[i]; x.Process == op.Process && x.Kind == history.KindAcquire {
			previous = x.Call
		}
	}
	return slices.ContainsFunc(cs.faultsOn(op.Process), func(f fault) bool {
		return f.from <= op.Ret && (op.Call <= f.recovered() || previous <= f.to && !f.fatal)
	})
}
