// Package postgres decodes the protocol of PostgreSQL.
package postgres

import (
	"cmp"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// The codes that stand in the place of a version in a client's first message.
const (
	cancelCode = "\x04\xd2\x16\x2e"
	sslCode    = "\x04\xd2\x16\x2f"
	gssCode    = "\x04\xd2\x16\x30"
)

var (
	untypedFrames = stream.Framing{HeadLen: 4, Keep: 4, Size: func(head []byte) int { return scan.BigEndian(head[:4]) - 4 }}
	typedFrames   = stream.Framing{HeadLen: 5, Keep: stream.MaxBody, Size: func(head []byte) int { return scan.BigEndian(head[1:5]) - 4 }}

	encryptionRequest = label.Plain(label.Handshake, "request encryption")
)

// parser groups the frames of PostgreSQL's protocol 3 into requests and replies.
// pgproto3 needs a whole frame, so those that carry SQL or values are read as fields.
type parser struct {
	frames   stream.Sides[stream.Frame]
	started  bool // the client's frames have a type
	prepared sqllabel.Statements
	pending  stream.Queue[request]
	batch    batch
	reply    reply
}

// batch is an unfinished request.
type batch struct {
	executes, prepares, other label.Label
	steps                     int // frames that the server confirms one by one
}

type request struct {
	label.Label
	end   byte // type of the last frame
	steps int
}

// Opens recognises a startup message, or a request for encryption or cancellation.
func Opens(request bool, first []byte) scan.Match {
	if !request {
		return scan.No
	}
	if len(first) >= 4 && scan.BigEndian(first[:4]) < 12 { // too short for the other two
		return scan.StartsWith(first, "\x00\x00\x00\x08"+sslCode, "\x00\x00\x00\x08"+gssCode)
	}
	// The name of any setting may follow the version. Kafka has the first byte of a small number there.
	return scan.StartsWith(first, "\x00\x00??\x00\x03??@", "\x00\x00??"+cancelCode)
}

// New returns a parser for one connection.
func New() stream.Parser { return new(parser) }

func (*parser) Protocol() string { return "PostgreSQL" }

func (p *parser) Step(in *stream.Input) {
	f, how, handle := p.frames.Of(in.Request), typedFrames, p.serverFrame
	switch {
	case in.Request && p.started:
		handle = p.clientFrame
	case in.Request:
		how, handle = untypedFrames, p.startup
	case p.pending.First().Label == encryptionRequest && f.Have == 0 && in.Peek() != 'E':
		p.encryptionReply(in)
		return
	}
	if f.Read(in, how) {
		handle(in, f)
		f.Reset()
	}
}

func (p *parser) startup(in *stream.Input, f *stream.Frame) {
	l := label.Plain(label.Handshake, "startup")
	switch string(f.Body) {
	case cancelCode:
		l = label.Plain(label.Work, "cancel").Doing(fact.Plumbing | fact.Unanswered)
	case sslCode, gssCode:
		l = encryptionRequest
	default:
		p.started = true
	}
	in.Ask(l)
	p.pending.Push(in, request{Label: l})
}

// encryptionReply reads the single byte that answers a request for encryption.
func (p *parser) encryptionReply(in *stream.Input) {
	name := "refused"
	if in.Take(new(1))[0] != 'N' {
		name = "accepted"
		in.GiveUp(stream.Encrypted)
	}
	in.Answer(p.pending.Pop().Label, name, 0)
}

func (p *parser) clientFrame(in *stream.Input, f *stream.Frame) {
	b, typ, body := &p.batch, f.Head[0], scan.Fields(f.Body)
	switch typ {
	case 'P', 'B', 'E', 'D', 'C':
		p.extend(typ, body)
	case 'Q':
		b.executes = b.executes.Then(sqllabel.PostgreSQL.Label(body.Text()))
		p.send(in, typ, label.Label{}, true)
	case 'S':
		p.send(in, typ, label.Plain(label.Work, "sync").Doing(fact.Plumbing), true)
	case 'H':
		p.send(in, typ, label.Plain(label.Work, "flush").Doing(fact.Plumbing|fact.Unanswered), b.steps > 0)
	case 'F':
		p.send(in, typ, label.Plain(label.Work, "function call").Doing(fact.Unknown), true)
	case 'p':
		p.send(in, typ, label.Plain(label.Handshake, "authenticate"), true)
	case 'X':
		p.send(in, typ, label.Plain(label.Handshake, "terminate").Doing(fact.Unanswered), false)
	case 'd': // CopyData, up to CopyDone or CopyFail
	case 'c', 'f':
		p.send(in, typ, label.Plain(label.Work, "COPY data").Doing(fact.Plumbing|fact.Unanswered), false)
	default:
		in.GiveUp(stream.Malformed)
	}
}

// extend adds a frame of the extended protocol to the batch.
func (p *parser) extend(typ byte, body scan.Fields) {
	const statement, portal label.Hash = 'S' << 8, 'P' << 8 // two name spaces
	b, name := &p.batch, body.Text()
	b.steps++
	switch typ {
	case 'P':
		l := sqllabel.PostgreSQL.Label(body.Text())
		p.prepared.Put(statement.Add(name), l)
		b.prepares = b.prepares.Then(l.After("prepare").Doing(fact.Plumbing))
	case 'B':
		l := p.prepared.Get(statement.Add(body.Text()))
		if l.Lock.Parameters != 0 {
			l.Lock = l.Lock.Bind(parameters(body))
		}
		p.prepared.Put(portal.Add(name), l)
		b.other = label.Plain(l.Kind, "bind").Doing(fact.Plumbing)
	case 'E':
		b.executes = b.executes.Then(p.prepared.Get(portal.Add(name)))
	case 'D':
		b.other = label.Plain(label.Work, "describe").Doing(fact.Plumbing)
	case 'C':
		b.other = label.Plain(label.Work, "close statement").Doing(fact.Plumbing | fact.Unanswered)
	}
}

// parameters returns the values in a Bind, whose two names were read.
func parameters(body scan.Fields) (values [][]byte) {
	body.Next(2 * scan.BigEndian(body.Next(2))) // formats
	for n := scan.BigEndian(body.Next(2)); n > 0 && len(body) > 0; n-- {
		size := int32(scan.BigEndian(body.Next(4))) // -1 for NULL
		values = append(values, body.Next(max(0, int(size))))
	}
	return values
}

// send ends the batch with a frame of this type. An empty batch is named by that frame.
func (p *parser) send(in *stream.Input, typ byte, alone label.Label, answered bool) {
	b := &p.batch
	l := cmp.Or(b.executes, b.prepares, b.other, alone)
	in.Ask(l)
	if answered {
		p.pending.Push(in, request{l, typ, b.steps})
	}
	*b = batch{}
}
