package client

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Cancel cancels the caller of the actor's open operation, or else of an open close. It does nothing if there is none.
// The client must have declared CanCancel.
func (c *Conversation) Cancel() {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.err != nil:
	case c.open != nil:
		c.write(Request{ID: c.open.request.ID, F: Cancel, Actor: c.open.request.Actor})
	case c.closing != 0:
		c.write(Request{ID: c.closing, F: Cancel})
	}
}

// CancelClose makes Close call the library's shutdown from a caller that is already cancelled.
// The client must have declared CanCancel.
func (c *Conversation) CancelClose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancelsClose = true
}

// noteSwallowed records that the library has swallowed the cancellation of the call that has just been answered.
func (c *Conversation) noteSwallowed(call history.Event) {
	record.Note(c.rec, history.Event{F: record.SwallowedEvent, Key: call.Key, Value: record.Encode(record.Swallowed{Client: c.name})})
}
