package client

import (
	"context"
	"sync"
)

// callers has the contexts of the open requests of a client. The zero value is ready for use.
type callers struct {
	mu      sync.Mutex
	cancels map[int64]context.CancelFunc // by ID
}

// incoming is a request with the context of its caller.
type incoming struct {
	Request
	caller context.Context
}

// add returns a request with its context, which the caller must end with cancel.
func (c *callers) add(ctx context.Context, r Request) incoming {
	ctx, cancel := context.WithCancel(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cancels == nil {
		c.cancels = map[int64]context.CancelFunc{}
	}
	c.cancels[r.ID] = cancel
	if r.Cancelled {
		cancel()
	}
	return incoming{r, ctx}
}

// cancel ends the context of a request, if that is still open.
func (c *callers) cancel(id int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cancel := c.cancels[id]; cancel != nil {
		cancel()
		delete(c.cancels, id)
	}
}
