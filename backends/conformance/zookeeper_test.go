package conformance_test

import (
	"io"
	"log"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/lockcheck/lockcheck/backends"
)

// keepCommitting writes to a ZooKeeper ensemble until the test ends.
//
// A member of ZooKeeper 3.6.0 to 3.8.0 can miss that a write was committed. The member then answers only when the
// next request or commit reaches it (ZOOKEEPER-4537). The suite has one busy client at a time, whose next heartbeat
// is due after the suite's time limit. Every commit reaches all members, so these writes end such a stall.
func keepCommitting(t *testing.T, ensemble []backends.Endpoint) {
	var addresses []string
	for _, member := range ensemble {
		addresses = append(addresses, strings.TrimPrefix(member.URL, "zookeeper://"))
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
			// A write can stall too, so the next one does not wait for it.
			writers.Go(func() { _, _ = conn.Set("/", nil, -1) })
			<-ticks
		}
	})
}
