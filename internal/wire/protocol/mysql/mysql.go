// Package mysql decodes the protocol of MySQL and MariaDB.
package mysql

import (
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// Capabilities that change the layout or the meaning of packets.
const (
	canFoundRows       = 1 << 1       // counts include the rows that a statement left unchanged
	canCompress        = 1<<5 | 1<<26 // zlib or zstd
	canProtocol41      = 1 << 9
	canSSL             = 1 << 11
	canOmitEOF         = 1 << 24
	canQueryAttributes = 1 << 27
)

// Commands that refer to SQL.
const (
	comQuery   = 0x03
	comPrepare = 0x16
	comExecute = 0x17
	comFetch   = 0x1c
	comBulk    = 0xfa
)

const (
	fullPacket    = 1<<24 - 1 // a packet of this size is continued by the next
	lastStatement = 1<<32 - 1 // MariaDB's id for the statement that was prepared last
)

var packets = stream.Framing{HeadLen: 4, Keep: stream.MaxBody, Size: func(head []byte) int { return int(head[0]) | int(head[1])<<8 | int(head[2])<<16 }}

// parser follows the protocol of MySQL and MariaDB.
type parser struct {
	frames       stream.Sides[stream.Frame]
	long         stream.Sides[bool] // the frame continues a full packet
	capabilities int
	greeted      bool
	loginSent    bool
	uploading    bool // the server asked for a local file
	prepared     sqllabel.Statements
	pending      stream.Queue[request]
	reply        reply
}

type request struct {
	label.Label
	expects   phase
	statement label.Label // that is being prepared
}

// commands has the commands whose arguments do not matter.
var commands = map[int]request{
	0x01: {Label: label.Plain(label.Handshake, "quit").Doing(fact.Unanswered), expects: sendsNothing},
	0x02: {Label: label.Plain(label.Handshake, "use database")},
	0x04: {Label: label.Plain(label.Work, "list fields"), expects: sendsRows},
	0x09: {Label: label.Plain(label.Work, "statistics"), expects: sendsText},
	0x0c: {Label: label.Plain(label.Work, "kill")},
	0x0e: {Label: label.Plain(label.Ping, "ping")},
	0x11: {Label: label.Plain(label.Handshake, "change user"), expects: sendsVerdict},
	0x18: {Label: label.Plain(label.Work, "send parameter").Doing(fact.Plumbing | fact.Unanswered), expects: sendsNothing},
	0x19: {Label: label.Plain(label.Work, "close statement").Doing(fact.Plumbing | fact.Unanswered), expects: sendsNothing},
	0x1a: {Label: label.Plain(label.Work, "reset statement").Doing(fact.Plumbing)},
	0x1b: {Label: label.Plain(label.Handshake, "set option")},
	0x1f: {Label: label.Plain(label.Work, "reset connection")}, // releases the session's locks
}

// Opens recognises a greeting, or an error in its place.
func Opens(request bool, first []byte) scan.Match {
	if request || len(first) > 0 && first[0] < 4 { // too short for either
		return scan.No
	}
	return scan.StartsWith(first, "?\x00\x00\x00\x0a#.", "?\x00\x00\x00\x0a##.", "?\x00\x00\x00\xff?\x04")
}

// New returns a parser for one connection.
func New() stream.Parser { return new(parser) }

func (*parser) Protocol() string { return "MySQL" }

func (m *parser) Step(in *stream.Input) {
	f, long := m.frames.Of(in.Request), m.long.Of(in.Request)
	if !f.Read(in, packets) {
		return
	}
	switch {
	case f.Size == fullPacket:
		f.Have, *long = 0, true
		return
	case !in.Request:
		m.serverPacket(in, f)
	case m.uploading:
		m.uploadPacket(in, f)
	case !m.loginSent:
		m.login(in, f)
	case f.Head[3] != 0 && !*long: // only commands restart the sequence
		m.send(in, request{Label: label.Plain(label.Handshake, "authenticate"), expects: sendsVerdict})
	default:
		m.send(in, m.command(scan.Fields(f.Body)))
	}
	f.Reset()
	*long = false
}

func (m *parser) send(in *stream.Input, call request) {
	in.Ask(call.Label)
	if call.expects != sendsNothing {
		m.pending.Push(in, call)
	}
}

func (m *parser) login(in *stream.Input, f *stream.Frame) {
	body := scan.Fields(f.Body)
	m.loginSent = true
	m.capabilities &= body.LittleEndian(4)
	in.Context.QueryAttributes = m.capabilities&canQueryAttributes != 0
	switch {
	case m.capabilities&canProtocol41 == 0:
		in.GiveUp(stream.Unknown)
	case m.capabilities&canSSL != 0:
		in.Ask(label.Plain(label.Handshake, "request encryption"))
		in.GiveUp(stream.Encrypted)
	default:
		m.send(in, request{Label: label.Plain(label.Handshake, "login"), expects: sendsVerdict})
	}
}

// uploadPacket reads the file of LOAD DATA LOCAL, which ends with an empty packet.
func (m *parser) uploadPacket(in *stream.Input, f *stream.Frame) {
	if len(f.Body) == 0 {
		in.Ask(label.Plain(label.Work, "LOAD data").Doing(fact.Unknown))
		m.uploading = false
	}
}

func (m *parser) command(body scan.Fields) request {
	code := body.LittleEndian(1)
	switch code {
	case comQuery:
		if m.capabilities&canQueryAttributes != 0 && !skipQueryAttributes(&body) {
			return request{Label: sqllabel.Unread}
		}
		return request{Label: sqllabel.MySQL.Label(body)}
	case comPrepare:
		l := sqllabel.MySQL.Label(body)
		m.prepared.Put(lastStatement, l)
		return request{l.After("prepare").Doing(fact.Plumbing), sendsStatement, l}
	case comExecute:
		l := m.prepared.Get(statementID(&body))
		if l.Lock.Placeholders > 0 {
			l.Lock = l.Lock.Bind(m.parameters(body, l.Lock.Placeholders))
		}
		return request{Label: l}
	case comBulk:
		return request{Label: m.prepared.Get(statementID(&body))}
	case comFetch:
		return request{Label: m.prepared.Get(statementID(&body)).After("fetch").Doing(fact.Unknown), expects: sendsRows}
	}
	if call, ok := commands[code]; ok {
		return call
	}
	return request{Label: label.Plain(label.Work, "unknown command").Doing(fact.Unknown)}
}

// parameters returns the values in an execution of a statement with n parameters, whose id was read.
func (m *parser) parameters(body scan.Fields, n int) [][]byte {
	body.Next(5) // flags, and number of executions
	named := m.capabilities&canQueryAttributes != 0
	if named {
		n = lengthEncoded(&body) // attributes follow the parameters
	}
	return values(&body, n, named)
}

// skipQueryAttributes advances to the SQL of a query, and reports whether there is any.
func skipQueryAttributes(body *scan.Fields) bool {
	n := lengthEncoded(body)
	lengthEncoded(body) // number of sets
	return n == 0 || values(body, n, true) != nil && len(*body) > 0
}

// valueSizes has the types whose values do not begin with their length.
var valueSizes = map[byte]int{1: 1, 2: 2, 3: 4, 4: 4, 5: 8, 6: 0, 8: 8, 9: 4, 13: 2}

// values consumes a list of n parameters or attributes. It returns nil if the list lacks their types.
func values(body *scan.Fields, n int, named bool) [][]byte {
	if n <= 0 || n > len(*body) {
		return nil
	}
	nulls, types, all := body.Next((n+7)/8), make([]byte, n), make([][]byte, n)
	if body.LittleEndian(1) == 0 {
		return nil
	}
	for i := range types {
		if types[i] = byte(body.LittleEndian(2)); named {
			body.Next(lengthEncoded(body))
		}
	}
	for i, typ := range types {
		if nulls[i/8]>>(i%8)&1 == 1 {
			continue
		}
		size, fixed := valueSizes[typ]
		if !fixed {
			size = lengthEncoded(body)
		}
		all[i] = body.Next(size)
	}
	return all
}

func statementID(f *scan.Fields) label.Hash { return label.Hash(uint32(f.LittleEndian(4))) }

// lengthEncoded consumes one of MySQL's integers of variable length.
func lengthEncoded(f *scan.Fields) int {
	n := f.LittleEndian(1)
	if 0xfc <= n && n <= 0xfe {
		return f.LittleEndian([]int{2, 3, 8}[n-0xfc])
	}
	return n
}
