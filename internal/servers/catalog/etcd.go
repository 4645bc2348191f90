package catalog

import (
	"cmp"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/internal/servers/etcd" // registers the software
)

// The cluster's timing. etcd grants leases in whole seconds, of at least one and a
// half election timeouts.
const (
	heartbeat  = 50 * time.Millisecond
	election   = 500 * time.Millisecond
	etcdMinTTL = time.Second
)

const etcdNodes = 3

// Etcd returns the backends on etcd.
func Etcd() []backends.Backend {
	mutex := onEtcd("etcd", "the `Mutex` of etcd's Go library, on an etcd cluster")
	mutex.Default = 3 // it is always found, since it is also built in
	member := func(name, summary string) backends.Backend {
		b := onEtcd(name, summary)
		b.Traits = []string{backends.Lease, backends.Token, backends.Durable}
		b.Apart = "it exists only to repeat Jepsen's test of etcd"
		return b
	}
	return []backends.Backend{
		mutex,
		onEtcd("etcd-election", "the `Election` of etcd's Go library. The client that wins the election counts as the holder of the lock"),
		onEtcd("etcd-lease", "a key with a lease on an etcd cluster. To acquire the lock, a client runs a transaction that creates the key only if the key does not exist"),
		member("etcd-member", "etcd's current mutex, with each client connected to only one server. A client that has waited for the lock checks that its own lease has not expired meanwhile"),
		member("etcd-member-unchecked", "etcd's mutex as it was up to version 3.4.3, with each client connected to only one server. A client that has waited for the lock does not check whether its own lease has expired meanwhile"),
	}
}

// onEtcd returns a backend that uses a cluster.
func onEtcd(name, summary string) backends.Backend {
	return backends.Backend{
		Name:    name,
		Summary: summary,
		Servers: etcdCluster,
		Nodes:   []int{etcdNodes, 1, 5},
		MinTTL:  func(backends.Options) time.Duration { return etcdMinTTL },
		Traits:  []string{backends.Lease, backends.Token, backends.KeepAlive, backends.Durable},
	}
}

func etcdCluster(o backends.Options) []backends.Server {
	return backends.Cluster("etcd", cmp.Or(o.Nodes, etcdNodes), map[string]string{
		"heartbeat-interval": fmt.Sprint(heartbeat.Milliseconds()),
		"election-timeout":   fmt.Sprint(election.Milliseconds()),
	})
}
