package conformance_test

import (
	"io"
	"log"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/address"
)

// keepCommitting writes to a ZooKeeper ensemble until the test ends.
//
// In ZooKeeper 3.6.0 to 3.8.0, a server can delay its answer to a committed write until it gets another request or
// commit (ZOOKEEPER-4537). Only one client of the suite is busy at a time, and its call times out before its next
// heartbeat would wake the server. Each write of keepCommitting sends a commit to all servers, which wakes them in time.
func keepCommitting(t *testing.T, ensemble []backends.Endpoint) {
	var addresses []string
	for _, server := range ensemble {
		u, err := address.Parse(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		addresses = append(addresses, u.Addresses()...)
	}
	conn, _, err := zk.Connect(addresses, time.Minute, zk.WithLogger(log.New(io.Discard, "", 0)))
	if err != nil {
		t.Fatal(err)
	}
	var writers sync.WaitGroup
	t.Cleanup(func() {
		conn.Close()
		writers.Wait()
	})
	writers.Go(func() {
		ticks := time.Tick(100 * time.Millisecond)
		for t.Context().Err() == nil {
			// Each write has its own goroutine, because its answer may be delayed until the next write.
			writers.Go(func() { _, _ = conn.Set("/", nil, -1) })
			<-ticks
		}
	})
}
