package serverstest

import (
	"context"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/lockcheck/lockcheck/backends"
)

// Etcds returns the members of a cluster.
func Etcds(n int) []backends.Server {
	var all []backends.Server
	for i := range n {
		all = append(all, backends.Server{Name: fmt.Sprintf("etcd-%d", i+1), Software: "etcd", Options: map[string]string{
			"heartbeat-interval": "50", "election-timeout": "500",
		}})
	}
	return all
}

// EtcdClient returns a client for the duration of the test.
func EtcdClient(t *testing.T, url string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{url}, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// EtcdPut returns a function that stores a key.
func EtcdPut(t *testing.T) func(url string) error {
	return func(url string) error {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_, err := EtcdClient(t, url).Put(ctx, "k", "v")
		return err
	}
}

// EtcdGet returns a function that looks for the key of EtcdPut.
func EtcdGet(t *testing.T) func(url string) (bool, error) {
	return func(url string) (bool, error) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		r, err := EtcdClient(t, url).Get(ctx, "k")
		return err == nil && r.Count == 1, err
	}
}
