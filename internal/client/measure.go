package client

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"

	"github.com/lockcheck/lockcheck/history"
)

// Measure asks a client for its footprint. The client must have declared Hello.Measures, and the actor must have no open request.
func (c *Conversation) Measure(ctx context.Context, last bool) (f Footprint, err error) {
	n, err := c.send(ctx, Request{F: Measure, Last: last})
	if err == nil {
		_, err = n.Wait(ctx)
	}
	if err != nil {
		return f, fmt.Errorf("measure client %s: %w", c.name, err)
	}
	if n.response.Type != history.OK || json.Unmarshal(n.response.Value, &f) != nil {
		return f, fmt.Errorf(`client %s states "measures", but its response to measure has no value with the whole numbers "threads" and "memory"`, c.name)
	}
	return f, nil
}

// ownFootprint measures this process.
func ownFootprint() Footprint {
	runtime.GC()
	runtime.GC() // only the second collection empties a sync.Pool
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return Footprint{Threads: int64(runtime.NumGoroutine()), Memory: int64(stats.HeapAlloc)}
}
