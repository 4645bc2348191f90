package wire

import (
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/wire/protocol"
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
	exchanges map[string]*exchange
	messages  []Message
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
func (f *Following) number(chunk proxy.Message, decoded []protocol.Message, unreadable string) (stops []proxy.Stop) {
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
	for m, offset := range f.wire.place(f.exchanges[server], chunk, decoded, unreadable) {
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
