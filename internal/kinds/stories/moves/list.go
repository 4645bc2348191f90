package moves

import (
	"slices"

	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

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
	Name    string
	Summary string
	Client  bool   // a client makes it
	Needs   string // capability
}

// List describes all moves, in the order of the table.
func List() (all []Info) {
	for _, m := range table {
		all = append(all, Info{m.name, m.summary, !m.general, m.needs})
	}
	return all
}
