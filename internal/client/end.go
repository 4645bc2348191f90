package client

import "fmt"

// EndMain ends the main thread of a client that has stated Hello.Ends. No request of its process may be open. The
// client then counts as closed: ClosedCleanly reports its answer, Exited its end, and Close kills what is left.
func (c *Conversation) EndMain() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		return fmt.Errorf("client %s is closed", c.name)
	case c.err != nil:
		return c.err
	}
	c.closing = c.request(Request{F: End})
	c.closed = true
	return nil
}
