package stream

import (
	"bytes"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

// Input is what a parser reads from and reports to.
type Input struct {
	Request  bool // the bytes go from the client to the server
	data     []byte
	read     int // bytes of data that were consumed
	reported int // bytes of data up to the end of the last message

	// Scripts has the scripts that clients have sent, by their hash. It may be nil.
	Scripts map[string]string
	// WantsDigests means that replies get Message.Columns.
	WantsDigests bool

	Session    int         // the number that the server has given the connection, or 0
	Context    Context     // for the next request
	Messages   []Message   // that were reported
	Unreadable string      // why the parser gave up, or ""
	latest     label.Label // of the latest request
}

// Parse runs p over data until it gives up. p may be nil.
func (in *Input) Parse(p Parser, request bool, data []byte) {
	in.Request, in.data, in.read, in.reported = request, data, 0, 0
	for p != nil && in.Unreadable == "" && in.read < len(data) {
		p.Step(in)
	}
	in.data = nil
}

// Peek returns the next byte without consuming it. There is one when a step begins.
func (in *Input) Peek() byte { return in.data[in.read] }

// Exhausted reports whether all bytes were consumed.
func (in *Input) Exhausted() bool { return in.read == len(in.data) }

// Within lets read see at most limit bytes, and returns how many it consumed.
func (in *Input) Within(limit int, read func(*Input)) int {
	data, before := in.data, in.read
	in.data = data[:before+min(len(data)-before, limit)]
	read(in)
	in.data = data
	return in.read - before
}

// Take consumes up to *left bytes, and subtracts them from *left.
func (in *Input) Take(left *int) []byte {
	n := min(*left, len(in.data)-in.read)
	in.read += n
	*left -= n
	return in.data[in.read-n : in.read]
}

// Line consumes bytes up to and including a line feed, and reports whether it found one.
func (in *Input) Line() (part []byte, ended bool) {
	part = in.data[in.read:]
	if i := bytes.IndexByte(part, '\n'); i >= 0 {
		part, ended = part[:i+1], true
	}
	in.read += len(part)
	return part, ended
}

// Ask reports a request that ends here.
func (in *Input) Ask(l label.Label) {
	in.latest = l
	in.report(Message{Kind: l.Kind, Name: l.Name, Text: l.Text, Lock: l.Lock.ID(), Shape: l.Shape, Facts: l.Facts, Context: in.Context})
}

// Answer reports a reply that ends here.
func (in *Input) Answer(to label.Label, name string, sum label.Hash) {
	if to.Kind == label.Handshake {
		sum = label.Hash(0).Add([]byte(name))
	}
	in.report(Message{Kind: to.Kind, Name: name, Shape: to.Shape, Answers: to.Name, Sum: uint64(sum)})
}

// Explain adds its facts to the reply that was reported last.
func (in *Input) Explain(r fact.Reply) { in.Messages[len(in.Messages)-1].Reply = r }

func (in *Input) report(m Message) {
	m.Request, m.Start = in.Request, min(in.reported, in.read-1)
	in.Messages = append(in.Messages, m)
	in.reported = in.read
}

// Skip passes over the bytes since the last message, so that holding back the next one
// does not delay them.
func (in *Input) Skip() { in.reported = in.read }

// Chunk reports what follows the last message in data as one message.
func (in *Input) Chunk(data []byte) {
	rest := data[in.reported:]
	if len(rest) == 0 {
		return
	}
	in.read = len(data)
	name := label.Count(len(rest), "byte")
	if in.Request {
		in.Ask(label.Plain(label.Work, name).Doing(fact.Writes | fact.Unknown))
		return
	}
	in.Answer(label.Label{Kind: label.Work, Name: in.latest.Name, Shape: in.latest.Shape}, name, label.Hash(0).Add(rest))
	in.Explain(fact.Reply{Says: fact.Value})
}

// DropMessages forgets the reported messages, and their array if it has grown large.
func (in *Input) DropMessages() {
	clear(in.Messages)
	if in.Messages = in.Messages[:0]; cap(in.Messages) > 128 {
		in.Messages = nil
	}
}

// GiveUp makes the decoder fall back to chunks after this step.
func (in *Input) GiveUp(why string) { in.Unreadable = why }
