package learn

import "sync"

// replyCache keeps a value for each recent reply, because a story looks at each reply many times.
// It is safe for concurrent use, and its zero value is empty.
type replyCache[V any] struct {
	mu     sync.Mutex
	values map[replyKey]V
}

type replyKey struct {
	request int
	reply   Reply
}

// get returns the value for the reply to r. It calls compute if the value is not cached.
func (c *replyCache[V]) get(r Request, compute func() V) V {
	const most = 4 * Burst
	key := replyKey{request: r.Index, reply: r.Reply}
	c.mu.Lock()
	value, known := c.values[key]
	c.mu.Unlock()
	if known {
		return value
	}
	value = compute()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || len(c.values) > most {
		c.values = map[replyKey]V{}
	}
	c.values[key] = value
	return value
}

func (c *replyCache[V]) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.values = nil
}
