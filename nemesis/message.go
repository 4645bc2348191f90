package nemesis

import (
	"fmt"
	"time"
)

// Message is the place of a fault that begins at one message between a client and a server. The
// message is held back until the fault is in effect.
type Message struct {
	Client, Server string
	Request        bool          // it travels from the client to the server
	Servers        []string      // all servers of the lock
	For            time.Duration // how long the fault lasts
}

// AtMessage says how a kind of fault begins at a message.
type AtMessage struct {
	// New creates the fault. A nil function means Kind.New without parameters.
	New func(Message) (Fault, error)
	// Describe says what happens, such as "A frozen for 1.5s". It is required.
	Describe func(Message) string

	// OnServer makes the message's server the target, instead of its client. A correct lock need
	// not survive such a fault, so searches try it only on request.
	OnServer bool
	Holds    bool // the message does not arrive before the fault ends
	Instant  bool // the fault is healed at once

	// Searches in real time skip requests or replies if another fault has nearly the same effect.
	SkipRequests, SkipReplies bool
}

// MakeAt creates a fault that begins at a message, and returns the name of its target.
func (k Kind) MakeAt(m Message) (f Fault, on string, err error) {
	switch {
	case k.AtMessage == nil:
		return nil, "", fmt.Errorf("fault %s cannot begin at a message", k.Name)
	case k.AtMessage.New == nil:
		f, err = k.Make(nil)
	default:
		f, err = k.AtMessage.New(m)
	}
	if k.AtMessage.OnServer {
		return f, m.Server, err
	}
	return f, m.Client, err
}

// AtMessages returns the kinds of faults that can begin at a message, sorted by name.
func AtMessages() (all []Kind) {
	for _, name := range Names() {
		if k, _ := Find(name); k.AtMessage != nil { // Names returns only registered kinds
			all = append(all, k)
		}
	}
	return all
}
