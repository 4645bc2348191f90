package run

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// OutOfReach returns why one of the scenario's faults cannot affect the lock, or "". A
// fault on something that the lock does not use would take effect, but test nothing.
func OutOfReach(sc *scenarios.Scenario, spec Spec) string {
	if why := onServersOfOthers(sc, spec); why != "" {
		return why
	}
	if len(sc.Settings) > 0 && spec.Server != nil {
		return "it changes server settings, but your own server has only those in its command"
	}
	for _, f := range sc.Faults() {
		if kind, _ := nemesis.Find(f.Fault); f.AtMessage && kind.AtMessage != nil && !kind.AtMessage.OnServer {
			f.On = f.On[:1] // the client; the server is only the other end of the message
		}
		if why := outOfReach(f.Fault, f.With, f.On, sc.Clients, spec); why != "" {
			return why
		}
		if name := namesake(f, sc, spec); name != "" {
			return fmt.Sprintf("fault %s in line %d cannot tell the client %s from the server of that name: rename the client", f.Fault, f.Line, name)
		}
	}
	return ""
}

// namesake returns the target of a fault on links that names both a client and a server, or "".
func namesake(f scenarios.FaultUse, sc *scenarios.Scenario, spec Spec) string {
	if kind, _ := nemesis.Find(f.Fault); !slices.Contains(kind.Needs, nemesis.Links) {
		return ""
	}
	for _, server := range topologyOf(spec).Servers {
		if slices.Contains(f.On, server) && slices.Contains(sc.Clients, server) {
			return server
		}
	}
	return ""
}

// reachable returns those of some faults that can affect the lock.
func reachable(faults []scenarios.FaultUse, spec Spec) []scenarios.FaultUse {
	return slices.DeleteFunc(faults, func(f scenarios.FaultUse) bool {
		kind, _ := nemesis.Find(f.Fault)
		return outOfReach(f.Fault, nil, f.On, nil, spec) != "" || spec.Runtime == VirtualRuntime && !kind.Virtual
	})
}

// FaultOutOfReach returns why a kind of fault cannot affect the lock on any target, or "".
func FaultOutOfReach(kind string, spec Spec) string {
	return outOfReach(kind, nil, []string{"holder"}, nil, spec)
}

func outOfReach(name string, with map[string]string, on, clients []string, spec Spec) string {
	kind, err := nemesis.Find(name)
	if err != nil {
		return "" // reported elsewhere
	}
	if len(spec.Servers) > 0 {
		return outOfReachOfOthers(kind, with, on, clients)
	}
	if !Serverless(spec) {
		return ""
	}
	if slices.Contains(kind.Needs, nemesis.Links) || slices.Contains(kind.Needs, nemesis.Namespaces) {
		return fmt.Sprintf("fault %s affects the network, but the lock has no servers here: those of %s work only with its own clients", name, spec.Backend.Name)
	}
	for _, target := range on {
		if !onClients(target, clients) {
			return fmt.Sprintf("fault %s cannot hit %s: the client uses no server of this run, because those of %s work only with its own client", name, target, spec.Backend.Name)
		}
	}
	return ""
}

// onClients reports whether a target always means clients.
func onClients(target string, clients []string) bool {
	return slices.Contains([]string{"holder", "waiter", "clients"}, target) || slices.Contains(clients, target)
}

// Serverless reports whether the lock belongs to an external client and so does not
// use the backend's built-in servers, which have their own protocol.
func Serverless(spec Spec) bool {
	if !spec.ExternalClient() || spec.Backend.Servers == nil {
		return false
	}
	return !slices.ContainsFunc(spec.Backend.Servers(backends.Options{Nodes: spec.Nodes, TTL: spec.TTL}), func(s backends.Server) bool {
		return !servers.BuiltIn(s.Software)
	})
}
