package run

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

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

// adviceOnURLs returns why the user's client may have been unable to use the URLs that it got, or "".
func (s Spec) adviceOnURLs() string {
	if s.Server != nil && s.Server.URL == "" {
		return fmt.Sprintf("its URL had the form %s: choose another with --%s 'http://{address}', or with the field url", custom.DefaultURL, custom.URLFlag)
	}
	for _, e := range s.Servers {
		if u, err := address.Parse(e.URL); err == nil && s.ExternalClient() && u.AsksForTLS() && !u.IsLocal() {
			return `its URL may name a proxy: check the server's certificate against the host in the field "origin"`
		}
	}
	return ""
}
