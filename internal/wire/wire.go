// Package wire follows the messages between clients and servers. It numbers them within their
// operations, records their names, and holds one back while a fault begins.
package wire

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/transient"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Options say which traffic to read, and where to stop it.
type Options struct {
	Events   *history.Recorder
	Secrets  secret.Set        // to hide in names
	Servers  []string          // the lock's servers
	Software map[string]string // of each server
	Nodes    map[string]string // the node of each client
	Limit    int               // how many messages to record
	Followed bool              // Follow will be called, so it reads all traffic
	Every    bool              // repeated requests and replies get numbers too
	// Transcribed makes the wire record a Transcript too.
	Transcribed bool
	Faults      []scenarios.MessageFault
	// Hit is called in its own goroutine when the message of a fault comes.
	Hit func(Hit)
}

// Hit is a message that is held back for a fault.
type Hit struct {
	scenarios.MessageFault
	Name  string       // of the message
	Scope *proxy.Scope // its connection
	// Resent is closed when the client sends the request again. Only a Following sets it.
	Resent <-chan struct{}
	// Request is the message if that is a request which does work. Only a Following sets it.
	Request transient.Request
	// Release lets the message go on. Otherwise it goes on when Options.Hit returns.
	Release func()
}

// Wire reads the traffic of one run. Its methods may be called concurrently.
type Wire struct {
	Options
	hits sync.WaitGroup // calls of Hit

	mu         sync.Mutex
	over       bool
	operations operations
	latest     int64 // time of the last event of a client, which in virtual time may be ahead of the clock
	exchanges  map[proxy.Link]*exchange
	following  []*Following
	failing    []*Failing
	ears       []*ear
	listener   func(Message) // nil for none
	messages   []Message
	transcript *transcriber
	names      map[int]string // of the messages that faults have hit, by index in Faults
}

// New returns a wire that follows the operations in o.Events. Pass its method Tap to the mesh.
func New(o Options) *Wire {
	w := &Wire{Options: o, operations: newOperations(), exchanges: map[proxy.Link]*exchange{}, names: map[int]string{}}
	w.transcript = newTranscriber(o.Transcribed)
	o.Events.Watch(func(e history.Event) {
		if node, ok := w.Nodes[e.Process]; ok {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.operations.observe(node, e)
			w.latest = e.Time
			for _, f := range w.following {
				f.observe(e)
			}
		}
	})
	return w
}

// Tap returns the tap for a new connection, or nil if it is not between a client and the lock.
func (w *Wire) Tap(l proxy.Link) proxy.Tap {
	if !slices.Contains(w.Servers, l.Target) || slices.Contains(w.Servers, l.Source) {
		return nil
	}
	decoder := protocol.NewDecoder()
	w.mu.Lock()
	defer w.mu.Unlock()
	connection := w.transcript.connect(decoder)
	transactions := transient.Connection{Software: w.Software[l.Target]}
	return func(up bool, data []byte) ([]proxy.Stop, bool) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.over || !w.Followed && w.full() && w.transcript.ended() && len(w.names) == len(w.Faults) {
			return nil, false
		}
		chunk, decoded := proxy.Message{Link: l, Up: up, Data: data}, decoder.Feed(up, data)
		w.transcript.add(connection, chunk, decoded, w.operations.of(l.Source).who, max(w.Events.Now(), w.latest))
		stops := w.number(chunk, decoded, decoder.Unreadable())
		if w.Followed {
			w.tell(chunk, decoded)
			requests := transactions.Read(decoder.Protocol(), data, decoded)
			for _, f := range w.following {
				stops = append(stops, f.number(chunk, decoded, requests, decoder.Unreadable())...)
			}
			for _, f := range w.failing {
				stops = f.addStop(stops, chunk, requests)
			}
		}
		return stops, chief(decoded).Kind == protocol.Handshake
	}
}

// Listen makes the wire call f with each later message, whose names may contain secrets. f must be
// quick, and must call neither the wire nor the recorder. It needs Options.Followed.
func (w *Wire) Listen(f func(Message)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.listener = f
}

func (w *Wire) full() bool { return len(w.messages) >= w.Limit }

// number numbers a chunk and the messages that end in it, and returns the stops for their faults.
// The caller must hold mu.
func (w *Wire) number(chunk proxy.Message, decoded []protocol.Message, unreadable string) (stops []proxy.Stop) {
	x := w.exchanges[chunk.Link]
	if current := w.operations.of(chunk.Source); x == nil || x.operation != current {
		x = newExchange(current, chunk.Target, w.Every)
		w.exchanges[chunk.Link] = x
	}
	for m, offset := range w.place(x, chunk, decoded, unreadable) {
		stops = w.appendStops(stops, m, offset)
		if m.listed() {
			w.record(m)
			if w.listener != nil {
				w.listener(m)
			}
		}
	}
	return stops
}

// place numbers a chunk and then the messages that end in it, and yields each with its offset.
// It leaves out repetitions.
func (w *Wire) place(x *exchange, chunk proxy.Message, decoded []protocol.Message, unreadable string) iter.Seq2[Message, int] {
	return func(yield func(Message, int) bool) {
		if place, ok := x.numberChunk(chunk); ok {
			m := w.named(place, chief(decoded))
			m.Unreadable = unreadable
			if !yield(m, 0) {
				return
			}
		}
		if unreadable != "" {
			return
		}
		pipelined := false
		for _, one := range decoded {
			if place, ok := x.number(one, commandOf(one)); ok {
				m := w.named(place, one)
				m.Pipelined = pipelined
				if !yield(m, one.Start) {
					return
				}
			}
			pipelined = pipelined || one.Kind == protocol.Work
		}
	}
}

// chief returns the message after which a chunk is named: the first that does work, if any does.
func chief(all []protocol.Message) protocol.Message {
	if len(all) == 0 {
		return protocol.Message{Name: "part of a message"}
	}
	return all[max(0, slices.IndexFunc(all, func(m protocol.Message) bool { return m.Kind == protocol.Work }))]
}

// commandOf returns the first word of a request, or of the request that a reply answers.
func commandOf(m protocol.Message) string {
	command, _, _ := strings.Cut(cmp.Or(m.Answers, m.Name), " ")
	return cmp.Or(command, "?")
}

func (w *Wire) named(place scenarios.Message, m protocol.Message) Message {
	return Message{Message: place, Name: m.Name, Answers: m.Answers, Kind: kinds[m.Kind], Time: w.Events.Now(), shape: m.Shape}
}

func (w *Wire) record(m Message) {
	if !w.full() {
		w.messages = append(w.messages, m)
	}
}

// appendStops appends a stop for each fault that waits for a message.
func (w *Wire) appendStops(stops []proxy.Stop, m Message, offset int) []proxy.Stop {
	for i, f := range w.Faults {
		if m.is(f.Message) {
			name := w.Secrets.Hide(m.title())
			stops = append(stops, proxy.Stop{Offset: offset, During: func(s *proxy.Scope) { w.hold(i, name, s) }})
		}
	}
	return stops
}

// hold calls Hit for the ith fault, and returns when the message may go on.
func (w *Wire) hold(i int, name string, scope *proxy.Scope) {
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	w.mu.Lock()
	if _, hit := w.names[i]; hit || w.over {
		release()
	} else {
		w.names[i] = name
		w.hits.Go(func() {
			defer release()
			w.Hit(Hit{MessageFault: w.Faults[i], Name: name, Scope: scope, Release: release})
		})
	}
	w.mu.Unlock()
	<-released
}

// End stops reading, waits for the calls of Hit, and records the messages and the transcript in the
// history. It returns the names of the messages that faults have hit, by index in Faults.
func (w *Wire) End() map[int]string {
	w.mu.Lock()
	w.over = true
	w.mu.Unlock()
	w.hits.Wait()
	hide := hider(w.Secrets)
	for i, m := range w.messages {
		w.messages[i].Name, w.messages[i].Answers = hide(m.Name), hide(m.Answers)
	}
	w.Transcribe(0)
	for some := range slices.Chunk(w.messages, messagesPerEvent) {
		record.Note(w.Events, history.Event{F: messagesEvent, Value: record.Encode(some)})
	}
	if why := Unreadable(w.messages); why != "" {
		record.Remark(w.Events, why)
	}
	return w.names
}

// Hint returns the commands that an operation had in place of a missed one, as the end of a
// sentence, or "". The wire must have ended.
func (w *Wire) Hint(missed scenarios.Message) string {
	var commands []string
	for _, m := range w.messages {
		if m.sameOperation(missed) && m.Command != "" && !slices.Contains(commands, m.Command) {
			commands = append(commands, m.Command)
		}
	}
	if missed.Command == "" || len(commands) == 0 {
		return ""
	}
	return "; the commands of that operation were " + strings.Join(commands, ", ")
}
