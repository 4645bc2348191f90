package wire

import (
	"cmp"
	"hash/maphash"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// operation is an operation of a client.
type operation struct {
	who  string
	kind string // such as "acquire"
	nth  int    // counted per client and kind, from 1; an acquire after a refused one has the same number
}

// operations knows the operation to which the traffic of a node belongs: the last one that any of
// its clients invoked.
type operations struct {
	last    map[string]operation // by node
	counts  map[[2]string]int    // number of operations so far, by client and kind
	refused map[string]bool      // whether a client's last operation was a refused acquire, or a retry of one
}

func newOperations() operations {
	return operations{map[string]operation{}, map[[2]string]int{}, map[string]bool{}}
}

// observe handles an event of a client in a node.
func (o operations) observe(node string, e history.Event) {
	switch id := [2]string{e.Process, e.F}; {
	case e.Type == history.Fail && e.F == history.Acquire:
		o.refused[e.Process] = true
	case e.Type == history.Invoke:
		if retry := o.refused[e.Process] && e.F == history.Acquire; !retry {
			o.counts[id]++
			o.refused[e.Process] = false
		}
		o.last[node] = operation{e.Process, e.F, o.counts[id]}
	}
}

func (o operations) of(node string) operation { return cmp.Or(o.last[node], operation{who: node}) }

// exchange numbers what an operation sends to a server and receives from it. It skips repetitions,
// as when a client polls, because a fault there would test nothing new: a reply that is the same as
// the last one to a request of that shape, and the requests of that shape after it.
type exchange struct {
	operation
	server  string
	every   bool // see Options.Every
	counts  map[series]int
	answers map[shape]answer // the last ones
	size    int              // of the last chunk that the client sent
}

// series is what is numbered together. Chunks have no command.
type series struct {
	command string
	request bool
}

// shape is what repeated requests have in common. For chunks, that is only the size.
type shape struct {
	decoded string
	size    int
	chunk   bool
}

// answer is the reply to a request.
type answer struct {
	sum      uint64
	repeated bool // it is the same as the reply to the previous request of that shape
}

func newExchange(op operation, server string, every bool) *exchange {
	return &exchange{operation: op, server: server, every: every, counts: map[series]int{}, answers: map[shape]answer{}}
}

// number returns the place of a message, or false for a repetition.
func (x *exchange) number(m protocol.Message, command string) (scenarios.Message, bool) {
	return x.next(series{command, m.Request}, shape{decoded: m.Shape}, m.Sum)
}

var seed = maphash.MakeSeed()

// numberChunk returns the place of a chunk, or false if it has no content or is a repetition. Saved
// scenarios depend on these numbers.
func (x *exchange) numberChunk(m proxy.Message) (scenarios.Message, bool) {
	content := m.Content()
	if len(content) == 0 {
		return scenarios.Message{}, false
	}
	if m.Up {
		x.size = len(content)
	}
	return x.next(series{request: m.Up}, shape{size: x.size, chunk: true}, maphash.Bytes(seed, content))
}

func (x *exchange) next(in series, s shape, sum uint64) (scenarios.Message, bool) {
	last, answered := x.answers[s]
	if !in.request {
		last = answer{sum, answered && last.sum == sum}
		x.answers[s] = last
	}
	if last.repeated && !x.every {
		return scenarios.Message{}, false
	}
	x.counts[in]++
	place := scenarios.Message{Client: x.who, Do: x.kind, Nth: x.nth, From: x.server, Command: in.command, Number: x.counts[in]}
	if in.request {
		place.To, place.From = x.server, ""
	}
	return place, true
}
