// Package zookeeper decodes the protocol between ZooKeeper and its clients.
//
// A request is named by its operation, its path and its options, as in "create /lock/… ephemeral sequential".
// The variants of an operation, such as create2, share one name. Node data, ACLs and credentials are never shown.
package zookeeper

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// Name is the name of the protocol.
const Name = "ZooKeeper"

// The xids that the server uses whatever the client has sent.
const (
	eventXid = -1
	pingXid  = -2
)

var (
	frames = stream.Framing{HeadLen: 4, Keep: stream.MaxBody, Size: func(head []byte) int { return int(int32(scan.BigEndian(head[:4]))) }}

	connect = label.Plain(label.Handshake, "connect")
)

// parser pairs requests and replies by their xids, because the replies to pings and logins may overtake others.
type parser struct {
	frames  stream.Sides[stream.Frame]
	started stream.Sides[bool] // the first frame, which has no header, has passed
	pending stream.Queue[request]
}

// Opens recognises a request to connect, by its size and its version 0. The size allows for a password of 16 bytes or
// none, and for the optional flag "read only".
func Opens(request bool, first []byte) scan.Match {
	if !request {
		return scan.No
	}
	const version = "\x00\x00\x00\x00"
	return scan.StartsWith(first, "\x00\x00\x00\x2c"+version, "\x00\x00\x00\x2d"+version, "\x00\x00\x00\x1c"+version, "\x00\x00\x00\x1d"+version)
}

// New returns a parser for one connection.
func New() stream.Parser { return new(parser) }

func (*parser) Protocol() string { return Name }

func (p *parser) Step(in *stream.Input) {
	f := p.frames.Of(in.Request)
	if !f.Read(in, frames) {
		return
	}
	body := &record{rest: f.Body}
	started := p.started.Of(in.Request)
	switch {
	case *started && in.Request:
		p.clientFrame(in, body)
	case *started:
		p.serverFrame(in, body)
	case in.Request:
		connectRequest(in, body)
	default:
		connectReply(in, body)
	}
	*started = true
	f.Reset()
}

func connectRequest(in *stream.Input, body *record) {
	body.next(intSize + longSize + intSize + longSize) // version, last zxid, timeout and session
	body.buffer()                                      // password
	if body.short || len(body.rest) > boolSize {
		in.GiveUp(stream.Unknown) // a request to Kafka can begin with the same bytes
		return
	}
	in.Ask(connect)
}

func connectReply(in *stream.Input, body *record) {
	body.next(intSize) // version
	switch timeout := body.int(); {
	case body.short:
		in.GiveUp(stream.Malformed)
	case timeout <= 0:
		in.Answer(connect, errorName(sessionExpired), 0)
	default:
		in.Answer(connect, "OK", 0)
	}
}

func (p *parser) clientFrame(in *stream.Input, body *record) {
	xid := body.int()
	op := opcode(body.int())
	if body.short {
		in.GiveUp(stream.Malformed)
		return
	}
	r := readRequest(op, body)
	r.xid = xid
	if op == opPing {
		r.xid = pingXid
	}
	in.Ask(r.Label)
	p.pending.Push(in, r)
}

func (p *parser) serverFrame(in *stream.Input, body *record) {
	xid := body.int()
	body.next(longSize) // zxid
	code := body.int()
	i := slices.IndexFunc(p.pending, func(r request) bool { return r.xid == xid })
	switch {
	case body.short:
		in.GiveUp(stream.Malformed)
	case xid == eventXid:
		readEvent(body).report(in, label.Label{})
	case i < 0:
		in.GiveUp(stream.Malformed)
	default:
		asked := p.pending[i]
		p.pending = slices.Delete(p.pending, i, i+1)
		readReply(asked, code, body).report(in, asked.Label)
	}
}
