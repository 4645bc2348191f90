package proxy

import (
	"slices"
	"sync"
	"sync/atomic"
)

// greeting recognises the messages with which a client begins each connection, such as its
// name and password. A tap may know them as the protocol's handshake. Other ones, such as a
// library's first queries, have the same sizes as those of the previous connection.
type greeting struct {
	handshake atomic.Bool // the tap knows the last message of the client as part of a handshake
	over      atomic.Bool // the client has sent a message that is not part of the greeting

	mu       sync.Mutex
	sizes    []int     // of the first messages
	last     int       // size of the last message
	replied  int       // size of the last message that got a reply
	whole    bool      // sizes has the whole greeting and nothing else
	previous *greeting // of the previous connection; nil for none, or if this greeting is over
}

// longestGreeting is the largest number of messages in a greeting.
const longestGreeting = 16

// add handles a message of the client.
func (g *greeting) add(size int) {
	g.mu.Lock()
	n, previous := len(g.sizes), g.previous
	g.last = size
	if n < longestGreeting && !g.whole {
		g.sizes = append(g.sizes, size)
	}
	g.mu.Unlock()
	if g.over.Load() || previous.has(n, size) {
		return
	}
	g.over.Store(true)
	g.mu.Lock()
	g.previous = nil // release the memory of older connections
	g.mu.Unlock()
}

// has reports whether the nth message, from 0, had this size.
func (g *greeting) has(n, size int) bool {
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return n < len(g.sizes) && g.sizes[n] == size
}

// reply handles a message of the target.
func (g *greeting) reply() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.replied = g.last
}

// Answered tells the mesh that a source has just got the result of an operation. So the request
// that was answered last is no part of a greeting, even if the source opens a new connection for
// each operation and always sends the same.
func (m *Mesh) Answered(source string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, l := range m.links {
		if g := l.latest; name.Source == source && g != nil {
			g.mu.Lock()
			if i := slices.Index(g.sizes, g.replied); i >= 0 && !g.whole {
				g.sizes, g.whole = g.sizes[:i], true
			}
			g.mu.Unlock()
		}
	}
}
