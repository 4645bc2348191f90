// Package etcdtest builds etcd into tests that use [locktest]. It is a separate package so that
// only tests of such locks compile etcd.
//
//	func TestMyLock(t *testing.T) {
//		locktest.Run(t, locktest.Config{Lock: newMyLock, Servers: etcdtest.Servers})
//	}
//
//	func newMyLock(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
//		client, err := clientv3.New(etcdtest.ClientConfig(env))
//		...
//	}
package etcdtest

import (
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/lockcheck/lockcheck/backends/etcd"
	_ "github.com/lockcheck/lockcheck/internal/virtual/etcd" // registers the server for virtual time
	"github.com/lockcheck/lockcheck/locktest"
)

// Servers is a cluster of etcd servers: three with [locktest.Run], one with
// [locktest.Simulate]. Nothing needs to be installed.
const Servers locktest.Servers = "etcd"

// ClientConfig returns a configuration with which etcd's client library connects to the
// servers. The client writes no log.
func ClientConfig(env locktest.Env) clientv3.Config {
	c := etcd.ClientConfig(env.URLs, env.Dial)
	c.Context = env.Context()
	return c
}
