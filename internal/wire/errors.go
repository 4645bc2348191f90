package wire

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/transient"
)

// This file follows what a client does about a request that has got an error.

// requestAt returns the request of a message that begins at an offset in its chunk, or the zero value.
func requestAt(requests []transient.Request, m Message, offset int) transient.Request {
	i := slices.IndexFunc(requests, func(r transient.Request) bool { return r.Start == offset })
	if i < 0 || m.Command == "" {
		return transient.Request{}
	}
	return requests[i]
}

// retry follows the traffic of a node after the awaited request.
type retry struct {
	exchange *exchange // of that request
	request  protocol.Message

	failed   bool           // the request has got an error
	repeated bool           // the node has sent it again since the last error of any request
	open     map[string]int // how many requests since then have no answer, by shape
	settled  bool           // the operation has ended
}

func (r *retry) observe(x *exchange, decoded []protocol.Message) {
	for _, m := range decoded {
		switch {
		case r.settled, m.Kind != protocol.Work:
		case m.Reply.Says.Any(fact.Failed):
			r.failed = r.failed || m.Shape == r.request.Shape
			r.repeated = false
			r.open = map[string]int{}
		case !r.failed, m.Facts.Does.Any(fact.Unanswered):
		case m.Request:
			r.repeated = r.repeated || x == r.exchange && r.isRepeatedBy(m)
			r.open[m.Shape]++
		case r.open[m.Shape] > 1:
			r.open[m.Shape]--
		default:
			delete(r.open, m.Shape)
		}
	}
}

func (r *retry) isRepeatedBy(m protocol.Message) bool {
	return m.Shape == r.request.Shape && m.Facts.Objects == r.request.Facts.Objects && m.Lock == r.request.Lock
}

// observe settles the retry when the client's operation ends, because the client cannot have reported what came later.
// The caller must hold the wire's mu.
func (f *Following) observe(e history.Event) {
	ends := e.Process == f.who && e.Type != history.Invoke && e.F != history.Lost
	if ends && f.retry != nil {
		f.retry.settled = true
	}
}

// Overcame reports whether the client had no error left to report when its operation ended: the awaited request got
// one, the node sent the request again, and all its requests since the last error were answered.
func (f *Following) Overcame() bool {
	f.wire.mu.Lock()
	defer f.wire.mu.Unlock()
	return f.retry != nil && f.retry.repeated && len(f.retry.open) == 0
}
