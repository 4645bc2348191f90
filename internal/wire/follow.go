package wire

import (
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/transient"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Following is the traffic of one node from some moment on. Its messages are numbered from that
// moment, whatever operation they belong to.
type Following struct {
	// Hit receives the awaited message, which is held back until its Release or End is called.
	Hit chan Hit

	wire    *Wire
	who     string
	awaited scenarios.Message
	ended   chan struct{}

	// The wire's mu guards these.
	exchanges  map[string]*exchange
	messages   []Message
	unanswered *request // that of the awaited message; nil before it has come, and after it was sent again
	retry      *retry   // nil before the awaited message has come
}

// request is a request that its client may send again.
type request struct {
	exchange *exchange
	shape    string // "" if the traffic cannot be read
	size     int
	resent   chan struct{}
}

// isIn reports whether a chunk has the request again. Of traffic that cannot be read, only the size tells.
func (r *request) isIn(chunk proxy.Message, decoded []protocol.Message) bool {
	if r.shape == "" {
		return chunk.Up && len(chunk.Content()) == r.size
	}
	return slices.ContainsFunc(decoded, func(m protocol.Message) bool { return m.Request && m.Shape == r.shape })
}

// Follow follows the traffic of a client's node until End is called. It holds back the awaited
// message, of which only the server, the command and the number count; the zero value awaits none.
// It needs Options.Followed.
func (w *Wire) Follow(who string, awaited scenarios.Message) *Following {
	f := &Following{
		Hit: make(chan Hit), wire: w, who: who, awaited: awaited, ended: make(chan struct{}), exchanges: map[string]*exchange{},
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.following = append(w.following, f)
	return f
}

// number numbers a chunk, and returns the stop for the awaited message. The caller must hold the
// wire's mu.
func (f *Following) number(chunk proxy.Message, decoded []protocol.Message, requests []transient.Request, unreadable string) (stops []proxy.Stop) {
	if chunk.Source != f.wire.Nodes[f.who] {
		return nil
	}
	server := chunk.Target
	if f.awaited.Server() == scenarios.AnyServer {
		server = scenarios.AnyServer
	}
	if f.exchanges[server] == nil {
		f.exchanges[server] = newExchange(operation{}, server, f.wire.Every)
	}
	x := f.exchanges[server]
	if r := f.unanswered; r != nil && r.exchange == x && r.isIn(chunk, decoded) {
		close(r.resent)
		f.unanswered = nil
	}
	if f.retry != nil {
		f.retry.observe(x, decoded)
	}
	for m, offset := range f.wire.place(x, chunk, decoded, unreadable) {
		asked := requestAt(requests, m, offset)
		m.Errors = asked.Errors()
		if m.listed() {
			f.messages = append(f.messages, m)
		}
		if m.is(f.awaited) {
			m.Client = f.who
			if m.To != "" {
				m.To = chunk.Target
			} else {
				m.From = chunk.Target
			}
			hit := Hit{MessageFault: scenarios.MessageFault{Message: m.Message}, Name: f.wire.Secrets.Hide(m.title())}
			f.unanswered = &request{exchange: x, size: x.size, resent: make(chan struct{})}
			if unreadable == "" {
				f.unanswered.shape = m.shape
			}
			f.retry = &retry{exchange: x, request: asked.Message}
			hit.Request = asked.Clone()
			hit.Resent = f.unanswered.resent
			stops = append(stops, proxy.Stop{Offset: offset, During: func(s *proxy.Scope) { f.hold(hit, s) }})
		}
	}
	return stops
}

// hold returns when the message may go on.
func (f *Following) hold(h Hit, scope *proxy.Scope) {
	released := make(chan struct{})
	h.Scope, h.Release = scope, sync.OnceFunc(func() { close(released) })
	select {
	case f.Hit <- h:
	case <-f.ended:
	}
	select {
	case <-released:
	case <-f.ended:
	}
}

// End lets a held message go on, and returns the messages without repetitions. Their names may
// contain secrets.
func (f *Following) End() []Message {
	w := f.wire
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.Index(w.following, f); i >= 0 {
		w.following = slices.Delete(w.following, i, i+1)
		close(f.ended)
	}
	return f.messages
}

// is reports whether the message is at a place.
func (m Message) is(place scenarios.Message) bool {
	if strings.EqualFold(place.Command, m.Command) {
		place.Command = m.Command
	}
	return place == m.Message
}
