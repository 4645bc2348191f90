package wire

import (
	"cmp"
	"encoding/json"
	"hash/maphash"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

const (
	// callsEvent is the event of the process "harness" that lists calls, as a Transcript.
	callsEvent    = "calls"
	callsPerEvent = 200
	mostCalls     = 5000
)

// Call is a request with its first reply. Unlike messages, calls include repetitions.
type Call struct {
	Node       string `json:"node"`
	Client     string `json:"client"` // the client of the node that had invoked an operation last
	Server     string `json:"server"`
	Connection int    `json:"connection"` // numbered within the run
	Protocol   string `json:"protocol"`   // as in protocol.Decoder
	Text       string `json:"text"`       // the request without its values
	// Same is equal for requests that had the same bytes, values included. It is 0 if that is not known.
	Same int `json:"same,omitempty"`
	// Lock is equal for requests that passed the same name or number to a database's locking function.
	// It is 0 if that is not known.
	Lock     int    `json:"lock,omitempty"`
	Sent     int64  `json:"sent"`               // when the request reached the proxy
	Answered int64  `json:"answered,omitempty"` // when the reply did; 0 if none came
	Answer   string `json:"answer,omitempty"`   // name of the reply
}

// Transcript lists the calls of a run in the order of their requests, without handshakes.
type Transcript struct {
	Calls []Call `json:"calls"`
	// Until is the time up to which no call is missing.
	Until int64 `json:"until"`
}

// TranscriptOf returns the transcript in the history of a run. It is empty if there is none.
func TranscriptOf(h *history.History) (all Transcript) {
	for _, e := range h.Other {
		if e.Process == history.Harness && e.F == callsEvent {
			var part Transcript
			_ = json.Unmarshal(e.Value, &part) // this program wrote the event
			all.Calls, all.Until = append(all.Calls, part.Calls...), part.Until
		}
	}
	return all
}

// transcriber writes a transcript.
type transcriber struct {
	wanted      bool
	calls       []*Call
	until       int64             // history.Never while no call is missing
	scripts     map[string]string // see protocol.Decoder.Remember
	same        map[uint64]int    // numbers stand for the hashes of requests, which could reveal a secret
	connections int
}

// connection is what a transcriber knows about one connection.
type connection struct {
	number  int
	decoder *protocol.Decoder
	open    map[string][]*Call // the calls without a reply, by shape
	partial bool               // the last chunk of the client did not end with a request
}

func newTranscriber(wanted bool) *transcriber {
	return &transcriber{wanted: wanted, until: history.Never, scripts: map[string]string{}, same: map[uint64]int{}}
}

func (t *transcriber) ended() bool { return !t.wanted || t.until != history.Never }

func (t *transcriber) connect(d *protocol.Decoder) *connection {
	if t.wanted {
		d.Remember(t.scripts)
	}
	t.connections++
	return &connection{number: t.connections, decoder: d, open: map[string][]*Call{}}
}

// add adds the messages that end in a chunk.
func (t *transcriber) add(c *connection, chunk proxy.Message, decoded []protocol.Message, who string, now int64) {
	if !t.ended() && (c.decoder.Unreadable() != "" || len(t.calls) >= mostCalls) {
		t.until = now
	}
	if t.ended() {
		clear(c.open) // a later reply must not be paired with these requests
		return
	}
	for _, m := range decoded {
		switch open := c.open[m.Shape]; {
		case m.Kind == protocol.Handshake, m.Kind == protocol.Ping && c.decoder.Protocol() == "gRPC": // gRPC pings after every request
		case m.Request:
			call := &Call{Node: chunk.Source, Client: who, Server: chunk.Target, Connection: c.number, Protocol: c.decoder.Protocol(), Text: cmp.Or(m.Text, m.Name), Sent: now}
			if len(decoded) == 1 && !c.partial {
				call.Same = t.number(maphash.Bytes(seed, chunk.Data))
			}
			if m.Lock != 0 {
				call.Lock = t.number(m.Lock)
			}
			c.open[m.Shape], t.calls = append(open, call), append(t.calls, call)
		case len(open) > 0:
			open[0].Answered, open[0].Answer = now, m.Name
			if c.open[m.Shape] = open[1:]; len(open) == 1 {
				delete(c.open, m.Shape)
			}
		}
	}
	if chunk.Up {
		c.partial = len(decoded) == 0
	}
}

// number returns the number that stands for a hash.
func (t *transcriber) number(sum uint64) int {
	t.same[sum] = cmp.Or(t.same[sum], len(t.same)+1)
	return t.same[sum]
}

// take returns the calls since origin, with times that count from there, and begins a new transcript.
func (t *transcriber) take(origin, now int64) Transcript {
	taken := Transcript{Until: min(t.until, now) - origin}
	for _, c := range t.calls {
		if call := *c; call.Sent > origin {
			call.Sent, call.Answered = call.Sent-origin, max(0, call.Answered-origin)
			taken.Calls = append(taken.Calls, call)
		}
	}
	t.calls, t.until = nil, history.Never
	clear(t.same)
	return taken
}

// Transcribe records the calls since origin in the history, with times that count from there. End
// records those that are left.
func (w *Wire) Transcribe(origin int64) {
	w.mu.Lock()
	t := w.transcript.take(origin, max(w.Events.Now(), w.latest+1))
	w.mu.Unlock()
	hide := hider(w.Secrets)
	for i, c := range t.Calls {
		t.Calls[i].Text, t.Calls[i].Answer = hide(c.Text), hide(c.Answer)
	}
	for some := range slices.Chunk(t.Calls, callsPerEvent) {
		record.Note(w.Events, history.Event{F: callsEvent, Value: record.Encode(Transcript{some, t.Until})})
	}
}

// hider returns a function that hides secrets. It remembers its results, because hiding is slow and
// there are few different names.
func hider(secrets secret.Set) func(string) string {
	hidden := map[string]string{}
	return func(name string) string {
		if _, ok := hidden[name]; !ok {
			hidden[name] = secrets.Hide(name)
		}
		return hidden[name]
	}
}
