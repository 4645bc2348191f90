package effect

import "strings"

// etcdMethods treats each deletion as guarded, because a request does not show whose key it names.
var etcdMethods = words(map[string]Does{
	"KV/Range Watch/Watch":             Reads,
	"KV/Put":                           Takes,
	"KV/DeleteRange Lease/LeaseRevoke": Deletes | Guarded,
	"Lease/LeaseKeepAlive":             Extends | Guarded,
	"Lease/LeaseGrant":                 0,
})

func etcd(request, answer string) Effect {
	e := Effect{Does: lookUp(etcdMethods, request), AnyServer: true}
	if strings.HasPrefix(request, "cancel ") || strings.HasPrefix(request, "PING") {
		e.Does = 0
	}
	if e.Any(Takes) && answer == "response" {
		e.Outcome = Yes
	}
	return e
}
