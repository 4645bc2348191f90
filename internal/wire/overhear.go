package wire

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Heard is a request of a client, or a reply to it.
type Heard struct {
	Request bool
	Server  string
	Text    string // of a request, without its values; it may contain secrets
}

// ear receives the traffic of one node.
type ear struct {
	node string
	hear func(Heard)
}

// Overhear calls hear with each later message between the servers and the node of a client, until stop is called. It
// leaves out handshakes, but no repetition. hear must be quick, and must call neither the wire nor the recorder.
// Overhear needs Options.Followed.
func (w *Wire) Overhear(who string, hear func(Heard)) (stop func()) {
	e := &ear{w.Nodes[who], hear}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ears = append(w.ears, e)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.ears = slices.DeleteFunc(w.ears, func(other *ear) bool { return other == e })
	}
}

// tell passes on the messages that end in a chunk. The caller must hold mu.
func (w *Wire) tell(chunk proxy.Message, decoded []protocol.Message) {
	for _, e := range w.ears {
		for _, m := range decoded {
			if e.node == chunk.Source && m.Kind != protocol.Handshake {
				e.hear(Heard{chunk.Up, chunk.Target, cmp.Or(m.Text, m.Name)})
			}
		}
	}
}
