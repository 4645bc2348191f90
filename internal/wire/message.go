package wire

import (
	"encoding/json"
	"fmt"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/scenarios"
)

// messagesEvent is the event of the process "harness" that lists the messages of a run, in order.
// Each lists at most messagesPerEvent, because readers limit the length of a line.
const (
	messagesEvent    = "messages"
	messagesPerEvent = 1000
)

// Kinds of messages that do no work.
const (
	Handshake = "handshake"
	Ping      = "ping"
)

var kinds = [...]string{protocol.Handshake: Handshake, protocol.Ping: Ping}

// Message is a message as the history has it.
type Message struct {
	scenarios.Message        // where it was; Do is "" while the client connects
	Time              int64  `json:"time"`                 // when it reached the proxy
	Name              string `json:"name"`                 // such as "SET k NX PX 600", or "OK"
	Answers           string `json:"answers,omitempty"`    // name of the request that a reply answers
	Kind              string `json:"kind,omitempty"`       // Handshake, Ping, or "" for work
	Pipelined         bool   `json:"pipelined,omitempty"`  // it was written together with earlier work
	Unreadable        string `json:"unreadable,omitempty"` // why it is only a chunk, such as "encrypted"

	// Errors are those that the server may answer to a request. Only a Following sets them.
	Errors []string `json:"-"`

	shape string // as in protocol.Message; the history does not have it
}

// sameOperation reports whether two messages belong to one operation.
func (m Message) sameOperation(other scenarios.Message) bool {
	return m.Client == other.Client && m.Do == other.Do && m.Nth == other.Nth
}

// listed reports whether lists show the message. They show a chunk only if it cannot be cut into
// messages.
func (m Message) listed() bool { return m.Command != "" || m.Unreadable != "" }

// title returns the name, after that of the request for a reply.
func (m Message) title() string {
	if m.Answers == "" {
		return m.Name
	}
	return m.Answers + " → " + m.Name
}

// Recorded returns the messages in the history of a run, without repetitions.
func Recorded(h *history.History) (all []Message) {
	for _, e := range h.Other {
		if e.Process == history.Harness && e.F == messagesEvent {
			var some []Message
			_ = json.Unmarshal(e.Value, &some) // this program wrote the event
			all = append(all, some...)
		}
	}
	return all
}

// Unreadable returns a sentence for reports if some of the messages are only chunks, or else "".
func Unreadable(all []Message) string {
	for _, m := range all {
		if m.Unreadable != "" {
			return fmt.Sprintf("the traffic to %s is %s, so its messages have no names: each chunk that was written at once counts as one", m.Server(), m.Unreadable)
		}
	}
	return ""
}
