package evidence

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// reader is one pass over the events of the harness and the nemesis.
type reader struct {
	Disturbances
	active   map[string]int32    // the clients with operations
	declared map[string][]string // all clients, if lockcheck has started them
}

func readDisturbances(h *history.History, declared map[string][]string) Disturbances {
	r := reader{Disturbances: Disturbances{ClosedAt: Never}, declared: declared}
	if len(h.Other) == 0 {
		return r.Disturbances
	}
	r.byClient = map[int32][]Fault{}
	r.exits = map[int32][]Exit{}
	r.keepers = map[int32]bool{}
	r.active = make(map[string]int32, len(h.Processes))
	for i, name := range h.Processes {
		r.active[name] = int32(i)
	}
	faults := record.Faults{Loose: declared == nil}
	for i := range h.Other {
		e := &h.Other[i]
		switch s := faults.Observe(*e); {
		case e.Process == history.Harness:
			r.readHarness(e)
		case s != nil && e.Type == history.OK && e.EndsClients():
			// Assume that the client died as soon as the fault began. Ending its belief too early
			// cannot cause a false alarm.
			r.addExit(e.Targets(), Exit{Time: min(s.Asked, e.Time)})
		}
	}
	for _, s := range faults.Asked {
		r.addFault(s)
	}
	for _, all := range r.exits {
		slices.SortStableFunc(all, func(x, y Exit) int { return cmp.Compare(x.Time, y.Time) })
	}
	return r.Disturbances
}

// clients returns the clients with these names, except those without operations.
func (r *reader) clients(names []string) (all []int32) {
	for _, name := range names {
		if client, ok := r.active[name]; ok {
			all = append(all, client)
		}
	}
	return all
}

func (r *reader) isServer(name string) bool {
	_, active := r.active[name]
	_, declared := r.declared[name]
	return !active && !declared
}

func (r *reader) addExit(names []string, exit Exit) {
	for _, client := range r.clients(names) {
		r.exits[client] = append(r.exits[client], exit)
	}
}

func (r *reader) readHarness(e *history.Event) {
	switch e.F {
	case history.Close:
		asked := e.Until == 0 // otherwise one client ended by itself
		r.addExit(e.Targets(), Exit{Time: Earliest(e.Time, e.Until), Seen: e.Time, Asked: asked && e.Error == "", Event: int32(e.Index)})
		if asked {
			r.ClosedAt = e.Time
		}
	case history.Closed:
		r.ClosedAt = Never // the run goes on
		for _, client := range r.clients(e.Targets()) {
			if all := r.exits[client]; len(all) > 0 && all[len(all)-1].Asked {
				all[len(all)-1].Closed = e.Time
			}
		}
	case record.GoneEvent:
		r.ClosedAt = Never
		for _, client := range r.clients(e.Targets()) {
			if all := r.exits[client]; len(all) > 0 && all[len(all)-1].Asked {
				all[len(all)-1].Seen = e.Time
			}
		}
	case history.Started:
		r.addExit(e.Targets(), Exit{Time: e.Time}) // an answer may have overtaken the news of the death
	case history.Keep:
		for _, client := range r.clients(e.Targets()) {
			r.keepers[client] = true
		}
	}
}

// addFault adds a fault for the longest time in which it may have had an effect.
func (r *reader) addFault(s *record.Span) {
	e := &s.Request
	general := len(s.On) == 0 || slices.ContainsFunc(s.On, r.isServer)
	f := Fault{
		Span:    Span{s.Asked, s.Over},
		Breaks:  general || !e.SparesLinks(),
		Freezes: e.FreezesClients(),
		Fatal:   e.EndsClients(),
		Servers: general || e.DividesServers(),
		Answers: s.Kind == record.ServerError,
	}
	if f.Fatal {
		f.To = min(s.Over, s.Restarted)
	}
	if f.Fatal && f.To == Never {
		r.addExit(s.On, Exit{Time: f.From}) // the record may end before the fault was confirmed
	}
	r.Injections = append(r.Injections, Injection{f, r.clients(s.On), s.Kind == record.Overtaking})
	phases := []Fault{f}
	bearable := general && e.HitsMinority() || f.Jumps()
	if bearable && s.Effective < f.To {
		phases = []Fault{f, f}
		phases[0].To = s.Effective
		phases[1].From = f.To
	}
	if general {
		r.general = append(r.general, f)
		r.Outages = append(r.Outages, phases...)
		r.Upsets = append(r.Upsets, phases...)
		return
	}
	for _, client := range r.clients(s.On) {
		r.byClient[client] = append(r.byClient[client], phases...)
	}
	if f.Fatal {
		phases[0].To = min(f.To, s.Effective)
	}
	r.Upsets = append(r.Upsets, phases...)
}
