// Package protocol cuts the traffic of one TCP connection into named messages.
//
// A Decoder is passive: it never changes or retains the caller's slices, and has
// no goroutines or timers. It recognises the protocol by the first bytes. Traffic that it
// cannot read falls back to chunks, one message for each call of Feed.
//
// Names consist of commands, keys, identifiers, paths and status codes. A reply also shows a
// number or truth value that says how a lock answered. Other values, literals, headers and
// error texts are left out, so that credentials never reach a Message.
package protocol

import (
	"github.com/lockcheck/lockcheck/internal/wire/protocol/h2"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/http1"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/mysql"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/postgres"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/resp"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/zookeeper"
)

// MaxBuffered bounds the bytes that one Decoder holds, whatever the traffic. It does not
// count the result of the latest Feed, which grows with the data of that call.
const MaxBuffered = 4 << 20

// Message is a request, a reply, or a push from the server.
type Message = stream.Message

// Kind says what a message is for.
type Kind = label.Kind

// Kinds of messages.
const (
	Work      = label.Work      // everything else
	Handshake = label.Handshake // sets up, authenticates or closes the connection
	Ping      = label.Ping      // checks that the connection is alive
)

// maxOpening is the number of bytes that recognise a protocol.
const maxOpening = 24

// protocols are tried in order, so that "GET /" is HTTP and not RESP. Each must decide within
// maxOpening bytes, and no later than at the last byte of the first message of any protocol.
var protocols = []struct {
	opens func(request bool, first []byte) scan.Match
	start func() stream.Parser
}{
	{opensTLS, func() stream.Parser { return opaque(stream.Encrypted) }},
	{postgres.Opens, postgres.New},
	{mysql.Opens, mysql.New},
	{h2.Opens, h2.New},
	{http1.Opens, http1.New},
	{resp.Opens, resp.New},
	{zookeeper.Opens, zookeeper.New},
}

// Decoder follows both directions of one connection. The zero value is ready for use.
// It is not safe for concurrent use.
type Decoder struct {
	parser  stream.Parser // nil while undecided and after a fallback
	in      stream.Input
	opening stream.Sides[stream.Buffer] // the first bytes, while undecided
	ignored string                      // see Ignore
}

// NewDecoder returns a decoder for a connection on which nothing has been sent yet.
func NewDecoder() *Decoder { return new(Decoder) }

// Remember makes the decoder keep the scripts that it sees in a map, and describe the requests that
// run one. Decoders that are not used concurrently may share the map. MaxBuffered does not count it.
func (d *Decoder) Remember(scripts map[string]string) { d.in.Scripts = scripts }

// DigestReplies makes the decoder fill in [Message.Columns] for the replies of PostgreSQL, MySQL and Redis, and for reads of etcd.
func (d *Decoder) DigestReplies() { d.in.WantsDigests = true }

// Ignore makes the decoder treat one protocol as unknown, for a caller whose stored stories count that protocol's
// chunks. name is a result of Protocol other than "HTTP" and "gRPC". Ignore must be called before Feed.
func (d *Decoder) Ignore(name string) { d.ignored = name }

// Protocol returns "RESP", "PostgreSQL", "MySQL", "gRPC", "HTTP" or "ZooKeeper". It returns "" after a
// fallback and while undecided, which HTTP/2 is until its first request.
func (d *Decoder) Protocol() string {
	if d.parser == nil {
		return ""
	}
	return d.parser.Protocol()
}

// Session returns the number by which a database knows the connection, or 0.
func (d *Decoder) Session() int { return d.in.Session }

// Unreadable returns why the decoder fell back to chunks, in words that follow "the
// traffic is ", or "" if it did not. A fallback is final.
func (d *Decoder) Unreadable() string { return d.in.Unreadable }

// Feed takes the next bytes in one direction, and returns the messages whose last byte is
// among them, in the order in which they end. The result is valid until the next call.
// A request must be fed before its reply.
//
// The call that falls back returns the messages that it could read, and one chunk for the rest.
func (d *Decoder) Feed(request bool, data []byte) []Message {
	in := &d.in
	in.DropMessages()
	if d.parser == nil && in.Unreadable == "" && len(data) > 0 {
		d.recognise(request, data)
	}
	in.Parse(d.parser, request, data)
	if in.Unreadable != "" {
		d.parser = nil
		in.Chunk(data)
	}
	return in.Messages
}

// recognise chooses the parser if data settles it, and gives it the bytes of earlier calls.
func (d *Decoder) recognise(request bool, data []byte) {
	first := d.opening.Of(request)
	earlier := len(*first)
	first.Add(data, maxOpening)
	if d.parser = choose(request, *first); d.parser == nil {
		return
	}
	if d.ignored != "" && d.parser.Protocol() == d.ignored {
		d.parser = opaque(stream.Unknown)
	}
	d.in.Parse(d.parser, !request, *d.opening.Of(!request))
	d.in.Parse(d.parser, request, (*first)[:earlier])
	d.in.DropMessages()
	d.opening = stream.Sides[stream.Buffer]{}
}

// choose returns the parser for a connection's first bytes, or nil if it needs more of them.
func choose(request bool, first []byte) stream.Parser {
	for _, p := range protocols {
		switch m := p.opens(request, first); {
		case m == scan.Yes:
			return p.start()
		case m == scan.Maybe && len(first) < maxOpening:
			return nil
		}
	}
	return opaque(stream.Unknown)
}
