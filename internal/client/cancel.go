package client

// Cancel cancels the caller of the actor's open operation, or else of an open close. It reports whether there was one.
// The client must have declared CanCancel.
func (c *Conversation) Cancel() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.err != nil:
		return false
	case c.open != nil:
		c.write(Request{ID: c.open.request.ID, F: Cancel, Actor: c.open.request.Actor})
	case c.closing != 0:
		c.write(Request{ID: c.closing, F: Cancel})
	default:
		return false
	}
	return true
}

// CancelClose makes Close call the library's shutdown from a caller that is already cancelled.
// The client must have declared CanCancel.
func (c *Conversation) CancelClose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancelsClose = true
}
