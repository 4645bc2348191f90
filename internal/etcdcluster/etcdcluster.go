// Package etcdcluster describes the cluster on which locks for etcd run. It imports none of
// etcd's packages.
package etcdcluster

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/backends"
)

// The cluster's timing. etcd grants leases in whole seconds, of at least one and a
// half election timeouts.
const (
	heartbeat = 50 * time.Millisecond
	election  = 500 * time.Millisecond
	minTTL    = time.Second
)

const defaultNodes = 3

// Backend returns a backend with the cluster's servers, and without a client.
func Backend(name string) backends.Backend {
	return backends.Backend{
		Name:    name,
		Servers: servers,
		Nodes:   []int{defaultNodes, 1, 5},
		MinTTL:  func(backends.Options) time.Duration { return minTTL },
		Traits:  []string{backends.Lease, backends.Token, backends.KeepAlive},
	}
}

func servers(o backends.Options) []backends.Server {
	return backends.Cluster("etcd", cmp.Or(o.Nodes, defaultNodes), map[string]string{
		"heartbeat-interval": fmt.Sprint(heartbeat.Milliseconds()),
		"election-timeout":   fmt.Sprint(election.Milliseconds()),
	})
}
