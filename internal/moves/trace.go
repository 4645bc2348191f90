package moves

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/registry"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Events of the process "harness".
const (
	moveEvent  = "move"  // a move begins
	traceEvent = "moves" // the ending begins; the value is a Trace
)

// Trace is what a plan learns from a story.
type Trace struct {
	Lock  Lock   `json:"lock"`
	Moves []Made `json:"moves"`          // fewer than the scenario has, if the story was cut short
	Late  bool   `json:"late,omitempty"` // a lease ended when the story did not mean it to
	// Outlived means that the lock was still refused long after an undisturbed holder's lease.
	Outlived bool `json:"outlived,omitempty"`
}

// Made is a move as it happened.
type Made struct {
	Pair     string              `json:"pair,omitempty"`   // the situation and the move; "" if the move was not possible
	Messages []scenarios.Message `json:"messages"`         // nil if they are not known, or may differ next time
	Missed   bool                `json:"missed,omitempty"` // the message to disturb never came
}

// TraceOf returns the trace in the history of a story, or nil if the story never began.
func TraceOf(h *history.History) (t *Trace) {
	for _, e := range h.Other {
		if e.Process == history.Harness && e.F == traceEvent {
			_ = json.Unmarshal(e.Value, &t) // this program wrote the event
		}
	}
	return t
}

// pairName names a pair of situation and move.
func pairName(s state, m *move, actor int) string { return m.name + " when " + s.situation(actor) }

// describeLock asks the stage what the lock declares, and which of some faults can hit it.
func describeLock(s *stage.Stage, actor string, faults []scenarios.FaultUse) *Lock {
	a, servers := s.Actor(actor), s.Endpoints()
	l := &Lock{Permits: a.Permits(), Servers: s.Servers(), Borrowed: len(s.Given) > 0}
	l.Can = slices.DeleteFunc(client.Capabilities(), func(c string) bool { return !a.Can(c) })
	l.Quorum = len(servers) >= 3 && !slices.ContainsFunc(servers, func(e backends.Endpoint) bool { return e.Software != servers[0].Software })
	for _, use := range faults {
		kind, err := nemesis.Find(use.Fault)
		f, target := fault{use.Fault, use.On[0] == onServers}, actor
		if len(servers) == 0 && (f.onServers || slices.Contains(kind.Needs, nemesis.Links)) {
			continue
		}
		if f.onServers {
			target = servers[0].Name
		}
		if err == nil {
			_, err = s.Target(kind, target)
		}
		if err == nil {
			l.Faults = append(l.Faults, f.id())
		}
	}
	return l
}

// Roles of the targets in Faults.
const (
	onServers = "servers"
	onClients = "clients"
)

// Faults returns the faults that moves may inject, each once.
func Faults() (all []scenarios.FaultUse) {
	var faults []fault
	for _, m := range table {
		faults = append(faults, m.fault)
	}
	for _, k := range faultsAtMessages() {
		faults = append(faults, fault{kind: k.Name})
	}
	for i, f := range faults {
		if f.kind == "" || slices.Contains(faults[:i], f) {
			continue
		}
		use := scenarios.FaultUse{Fault: f.kind, On: []string{onClients}}
		if f.onServers {
			use.On = []string{onServers}
		}
		all = append(all, use)
	}
	return all
}

// faultsAtMessages returns the faults at messages that a correct lock must survive.
func faultsAtMessages() []nemesis.Kind {
	return slices.DeleteFunc(nemesis.AtMessages(), func(k nemesis.Kind) bool { return k.AtMessage.OnServer })
}

// Info describes a move for users.
type Info struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	Client  bool   `json:"client"`          // a client makes it
	Needs   string `json:"needs,omitempty"` // capability
}

// List describes all moves, in the order of the table.
func List() (all []Info) {
	for _, m := range table {
		all = append(all, Info{m.name, m.summary, !m.general, m.needs})
	}
	return all
}

// Check returns the errors in the moves of a scenario.
func Check(sc *scenarios.Scenario) error {
	var errs []error
	var names, talking, overtaking, kinds []string
	for _, m := range table {
		names = append(names, m.name)
		if m.talks {
			talking = append(talking, m.name)
		}
		if m.overtakes {
			overtaking = append(overtaking, m.name)
		}
	}
	for _, k := range faultsAtMessages() {
		kinds = append(kinds, k.Name)
	}
	for n, m := range sc.Moves {
		wrong := func(format string, args ...any) {
			errs = append(errs, scenarios.Error{File: sc.File, Line: m.Line, Msg: fmt.Sprintf(format, args...)})
		}
		plays := func(name string) bool { return slices.Index(sc.Clients, name) < players }
		switch known := find(m.Name); {
		case len(sc.Clients) < players && n == 0:
			wrong("moves need at least %d clients, because some of them probe: add more to \"clients\"", players)
		case n == 0 && len(sc.Nodes) > 0 && !maps.Equal(sc.Nodes, map[string]string{sc.Clients[1]: sc.Clients[0]}):
			wrong("with moves, only the second client can share the node of the first: change \"nodes\" or the order of \"clients\"")
		case known == nil:
			wrong("unknown move %q%s", m.Name, registry.Hint(m.Name, names))
		case known.general && m.Client != "":
			wrong("no client makes the move %s: leave out \"client\"", m.Name)
		case !known.general && m.Client == "":
			wrong("who makes the move %s? Add \"client\"", m.Name)
		case !plays(m.Client) || !plays(m.At.By):
			wrong("only the first %d clients make moves, and the others probe: change the order of \"clients\"", players)
		case m.At != scenarios.At{} && !known.talks:
			wrong("the messages of %s cannot be disturbed%s", m.Name, registry.Hint(m.Name, talking))
		case m.At.By != "" && !slices.Contains(overtaking, m.At.Doing):
			wrong("a client cannot overtake with the move %q%s", m.At.Doing, registry.Hint(m.At.Doing, overtaking))
		case m.At.By != "" && m.At.By == m.Client && !known.background:
			wrong("%s cannot overtake itself in the move %s: name another client", m.Client, m.Name)
		case m.At.Fault != "" && !slices.Contains(kinds, m.At.Fault):
			wrong("fault %q cannot begin at the message of a move%s", m.At.Fault, registry.Hint(m.At.Fault, kinds))
		}
	}
	return errors.Join(errs...)
}
