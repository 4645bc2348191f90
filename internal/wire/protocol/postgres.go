package protocol

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// The codes that stand in the place of a version in a client's first message.
const (
	pgCancel = "\x04\xd2\x16\x2e"
	pgSSL    = "\x04\xd2\x16\x2f"
	pgGSS    = "\x04\xd2\x16\x30"
)

var (
	pgUntyped = framing{4, 4, func(head []byte) int { return bigEndian(head[:4]) - 4 }}
	pgTyped   = framing{5, maxBody, func(head []byte) int { return bigEndian(head[1:5]) - 4 }}

	pgEncryption = plain(Handshake, "request encryption")
)

// postgres groups the frames of PostgreSQL's protocol 3 into requests and replies.
// pgproto3 needs a whole frame, so those that carry SQL or values are read as fields.
type postgres struct {
	frames   sides[frame]
	started  bool // the client's frames have a type
	prepared statements
	pending  queue[pgCall]
	batch    pgBatch
	reply    pgReply
}

// pgBatch is an unfinished request.
type pgBatch struct {
	executes, prepares, other label
	steps                     int // frames that the server confirms one by one
}

type pgCall struct {
	label
	end   byte // type of the last frame
	steps int
}

// pgReply is an unfinished reply.
type pgReply struct {
	begun, failed bool
	value         string // of the latest row, if that is one boolean
	outcome       label
	steps         int
	sum           hash
}

func opensPostgres(request bool, first []byte) match {
	if !request {
		return no
	}
	return startsWith(first, "\x00\x00??\x00\x03??@@@@", "\x00\x00??"+pgCancel, "\x00\x00\x00\x08"+pgSSL, "\x00\x00\x00\x08"+pgGSS)
}

func (*postgres) protocol() string { return "PostgreSQL" }

func (p *postgres) step(in *input) {
	f, how, handle := p.frames.of(in.request), pgTyped, p.serverFrame
	switch {
	case in.request && p.started:
		handle = p.clientFrame
	case in.request:
		how, handle = pgUntyped, p.startup
	case p.pending.first().label == pgEncryption && f.have == 0 && in.data[in.read] != 'E':
		p.encryptionReply(in)
		return
	}
	if f.read(in, how) {
		handle(in, f)
		f.reset()
	}
}

func (p *postgres) startup(in *input, f *frame) {
	l := plain(Handshake, "startup")
	switch string(f.body) {
	case pgCancel:
		l = plain(Work, "cancel")
	case pgSSL, pgGSS:
		l = pgEncryption
	default:
		p.started = true
	}
	in.ask(l)
	p.pending.push(in, pgCall{label: l})
}

// encryptionReply reads the single byte that answers a request for encryption.
func (p *postgres) encryptionReply(in *input) {
	name := "refused"
	if in.take(new(1))[0] != 'N' {
		name = "accepted"
		in.giveUp(encrypted)
	}
	in.answer(p.pending.pop().label, name, 0)
}

func (p *postgres) clientFrame(in *input, f *frame) {
	b, typ, body := &p.batch, f.head[0], fields(f.body)
	switch typ {
	case 'P', 'B', 'E', 'D', 'C':
		p.extend(typ, body)
	case 'Q':
		b.executes = b.executes.then(postgresSQL.label(body.text()))
		p.send(in, typ, label{}, true)
	case 'S':
		p.send(in, typ, plain(Work, "sync"), true)
	case 'H':
		p.send(in, typ, plain(Work, "flush"), b.steps > 0)
	case 'F':
		p.send(in, typ, plain(Work, "function call"), true)
	case 'p':
		p.send(in, typ, plain(Handshake, "authenticate"), true)
	case 'X':
		p.send(in, typ, plain(Handshake, "terminate"), false)
	case 'd': // CopyData, up to CopyDone or CopyFail
	case 'c', 'f':
		p.send(in, typ, plain(Work, "COPY data"), false)
	default:
		in.giveUp(malformed)
	}
}

// extend adds a frame of the extended protocol to the batch.
func (p *postgres) extend(typ byte, body fields) {
	const statement, portal hash = 'S' << 8, 'P' << 8 // two name spaces
	b, name := &p.batch, body.text()
	b.steps++
	switch typ {
	case 'P':
		l := postgresSQL.label(body.text())
		p.prepared.put(statement.add(name), l)
		b.prepares = b.prepares.then(l.after("prepare"))
	case 'B':
		l := p.prepared.get(statement.add(body.text()))
		p.prepared.put(portal.add(name), l)
		b.other = plain(l.kind, "bind")
	case 'E':
		b.executes = b.executes.then(p.prepared.get(portal.add(name)))
	case 'D':
		b.other = plain(Work, "describe")
	case 'C':
		b.other = plain(Work, "close statement")
	}
}

// send ends the batch with a frame of this type. An empty batch is named by that frame.
func (p *postgres) send(in *input, typ byte, alone label, answered bool) {
	b := &p.batch
	l := cmp.Or(b.executes, b.prepares, b.other, alone)
	in.ask(l)
	if answered {
		p.pending.push(in, pgCall{l, typ, b.steps})
	}
	*b = pgBatch{}
}

func (p *postgres) serverFrame(in *input, f *frame) {
	switch typ := f.head[0]; {
	case typ == 'A':
		var n pgproto3.NotificationResponse
		if n.Decode(f.body) != nil {
			n.Channel = ellipsis
		}
		in.answer(label{}, nameOf([]byte("notification "+n.Channel)), f.sum)
	case (typ == 'N' || typ == 'S') && len(p.pending) == 0 && !p.reply.begun:
		in.answer(label{}, "notice", f.sum)
	default:
		p.reply.begun = true
		p.replyFrame(in, f)
	}
}

func (p *postgres) replyFrame(in *input, f *frame) {
	r, call := &p.reply, p.pending.first()
	switch f.head[0] {
	case 'N', 'S', 'K', 'v', 't', 'H', 'c': // neither content nor the end of a step
	case 'D', 'd', 'V': // rows and results
		r.sum, r.value = r.sum.mix(uint64(f.sum)), pgBooleans[string(f.body)]
	case 'C':
		r.outcome = r.outcome.then(plain(Work, pgCommandTag(f.body, r.value)))
		fallthrough
	case '1', '2', '3', 'T', 'n', 'I', 's': // No ReadyForQuery follows a Flush, so steps are counted.
		if r.steps++; call.end == 'H' && r.steps >= call.steps {
			p.finish(in, p.pending.pop(), "OK")
		}
	case 'E':
		name, fatal := pgError(f.body)
		if r.outcome, r.failed = plain(Work, name), true; fatal || call.end == 'H' || call.kind == Handshake {
			p.finish(in, p.pending.pop(), name)
		}
	case 'R':
		if code := bigEndian(f.body[:min(4, len(f.body))]); code != pgproto3.AuthTypeOk && code != pgproto3.AuthTypeSASLFinal {
			p.finish(in, p.pending.pop(), "challenge")
		}
	case 'G':
		if call.end != 'Q' { // The server ignores this call's Sync, and answers the one after the data.
			p.pending.pop()
		}
		p.finish(in, call, "ready for data")
	case 'Z':
		for p.pending.first().end == 'H' { // skipped after an error
			p.pending.pop()
		}
		// An error may come before the Flush of the request that caused it. That request is the oldest.
		if last := p.pending.pop(); !r.failed {
			call = last
		}
		p.finish(in, call, "OK")
	case 'W': // replication
		in.giveUp(unknown)
	default:
		in.giveUp(malformed)
	}
}

// finish reports the reply, under this name if it has no outcome.
func (p *postgres) finish(in *input, call pgCall, name string) {
	r := &p.reply
	in.answer(call.label, cmp.Or(r.outcome.name, name), r.sum.add([]byte(r.outcome.shape)))
	*r = pgReply{}
}

func isCode(c byte) bool { return isUpper(c) || isDigit(c) || c == ' ' }

// pgBooleans has the rows in which functions such as pg_try_advisory_lock answer, as text and binary.
var pgBooleans = map[string]string{
	"\x00\x01\x00\x00\x00\x01t": "true", "\x00\x01\x00\x00\x00\x01\x01": "true",
	"\x00\x01\x00\x00\x00\x01f": "false", "\x00\x01\x00\x00\x00\x01\x00": "false",
}

// pgCommandTag names the end of a statement. It spells out "SELECT 1", which reads like a request.
func pgCommandTag(body []byte, value string) string {
	var c pgproto3.CommandComplete
	if c.Decode(body) != nil || !all(c.CommandTag, isCode) {
		return "OK"
	}
	if rows, err := strconv.Atoi(strings.TrimPrefix(string(c.CommandTag), "SELECT ")); err == nil {
		return rowsName(rows, value)
	}
	return nameOf(c.CommandTag)
}

// pgError names an error, and reports whether the server closes the connection after it.
func pgError(body []byte) (name string, fatal bool) {
	var e pgproto3.ErrorResponse
	_ = e.Decode(body) // A body that was cut off still yields the first fields.
	name = "ERROR"
	if severity := cmp.Or(e.SeverityUnlocalized, e.Severity); severity == "FATAL" || severity == "PANIC" {
		name, fatal = severity, true
	}
	if len(e.Code) == 5 && all([]byte(e.Code), isCode) {
		name += " " + e.Code
	}
	return name, fatal
}
