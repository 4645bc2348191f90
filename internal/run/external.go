package run

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// NameServers gives the endpoints the names of the backend's servers, in order, so
// that scenarios can refer to them. It returns an error if the endpoints do not
// match the servers that the backend needs.
func NameServers(b backends.Backend, o backends.Options, given []backends.Endpoint) ([]backends.Endpoint, error) {
	if b.Servers == nil {
		return nil, fmt.Errorf("backend %s has no servers", b.Name)
	}
	wanted := slices.DeleteFunc(slices.Clone(b.Servers(o)), func(s backends.Server) bool { return s.Hidden })
	var needs, has []string
	for _, w := range wanted {
		needs = append(needs, w.Software)
	}
	for _, s := range given {
		has = append(has, s.Software)
	}
	if !slices.Equal(needs, has) {
		return nil, fmt.Errorf("backend %s needs the servers %s, in this order; got %s", b.Name, strings.Join(needs, ", "), strings.Join(has, ", "))
	}
	named := slices.Clone(given)
	for i := range named {
		named[i].Name = wanted[i].Name
	}
	return named, nil
}

// onServersOfOthers returns why a scenario cannot run on servers that the run did not
// start, or "".
func onServersOfOthers(sc *scenarios.Scenario, spec Spec) string {
	if len(spec.Servers) == 0 {
		return ""
	}
	if len(sc.Settings) > 0 {
		return "it changes server settings, but this run did not start the servers"
	}
	kind, err := resource.Find(ResourceOf(spec.Backend, spec.Resource))
	if err == nil && kind.Software != "" {
		return fmt.Sprintf("the resource %s needs a database that the run starts: choose another, such as --resource unfenced", kind.Name)
	}
	return ""
}

// outOfReachOfOthers returns why a fault with these parameters cannot be injected if
// the run did not start the servers, or "".
func outOfReachOfOthers(kind nemesis.Kind, with map[string]string, on, clients []string) string {
	if kind.Anywhere {
		return ""
	}
	for _, name := range []string{"groups", "peers"} {
		if strings.Contains(with[name], "leader") || strings.Contains(with[name], "followers") {
			return "lockcheck cannot find out which server leads, because this run did not start the servers"
		}
	}
	if slices.Contains(kind.Needs, nemesis.Namespaces) {
		return fmt.Sprintf("fault %s needs servers in network namespaces, but this run did not start the servers: only faults on clients, and on links through proxies, are available", kind.Name)
	}
	for _, target := range on {
		if !onClients(target, clients) {
			return fmt.Sprintf("fault %s cannot hit %s: this run did not start the servers, so only faults on clients and their links are available", kind.Name, target)
		}
	}
	return ""
}
