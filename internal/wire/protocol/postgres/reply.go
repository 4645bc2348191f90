package postgres

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// reply is an unfinished reply.
type reply struct {
	begun, failed bool
	value         string // of the latest row, if that is one boolean
	outcome       label.Label
	facts         fact.Reply
	steps         int
	sum           label.Hash
	columns       stream.Columns
}

func (p *parser) serverFrame(in *stream.Input, f *stream.Frame) {
	switch typ := f.Head[0]; {
	case typ == 'A':
		var n pgproto3.NotificationResponse
		if n.Decode(f.Body) != nil {
			n.Channel = label.Ellipsis
		}
		in.Answer(label.Label{}, label.NameOf([]byte("notification "+n.Channel)), f.Sum)
	case (typ == 'N' || typ == 'S') && len(p.pending) == 0 && !p.reply.begun:
		in.Answer(label.Label{}, "notice", f.Sum)
	default:
		p.reply.begun = true
		p.replyFrame(in, f)
	}
}

func (p *parser) replyFrame(in *stream.Input, f *stream.Frame) {
	r, call := &p.reply, p.pending.First()
	switch f.Head[0] {
	case 'N', 'S', 'v', 't', 'H', 'c': // neither content nor the end of a step
	case 'K':
		in.Session = scan.BigEndian(f.Body[:min(4, len(f.Body))])
	case 'D', 'd', 'V': // rows and results
		r.sum, r.value = r.sum.Mix(uint64(f.Sum)), booleans[string(f.Body)]
		if in.WantsDigests {
			r.addRow(f)
		}
	case 'C':
		name, says := commandTag(f.Body, r.value)
		r.outcome, r.facts.Says = r.outcome.Then(label.Plain(label.Work, name)), r.facts.Says|says
		fallthrough
	case '1', '2', '3', 'T', 'n', 'I', 's': // No ReadyForQuery follows a Flush, so steps are counted.
		if r.steps++; call.end == 'H' && r.steps >= call.steps {
			p.finish(in, p.pending.Pop(), "OK")
		}
	case 'E':
		name, code, fatal := errorName(f.Body)
		if r.outcome, r.facts, r.failed = label.Plain(label.Work, name), fact.Error(code), true; fatal || call.end == 'H' || call.Kind == label.Handshake {
			p.finish(in, p.pending.Pop(), name)
		}
	case 'R':
		if code := scan.BigEndian(f.Body[:min(4, len(f.Body))]); code != pgproto3.AuthTypeOk && code != pgproto3.AuthTypeSASLFinal {
			p.finish(in, p.pending.Pop(), "challenge")
		}
	case 'G':
		if call.end != 'Q' { // The server ignores this call's Sync, and answers the one after the data.
			p.pending.Pop()
		}
		p.finish(in, call, "ready for data")
	case 'Z':
		for p.pending.First().end == 'H' { // skipped after an error
			p.pending.Pop()
		}
		// An error may come before the Flush of the request that caused it. That request is the oldest.
		if last := p.pending.Pop(); !r.failed {
			call = last
		}
		r.facts.InTransaction = string(f.Body) != "I"
		p.finish(in, call, "OK")
	case 'W': // replication
		in.GiveUp(stream.Unknown)
	default:
		in.GiveUp(stream.Malformed)
	}
}

// addRow adds the values of a row to the digests. A frame that was cut off, or that is no DataRow, counts as one value.
func (r *reply) addRow(f *stream.Frame) {
	var row pgproto3.DataRow
	if f.Head[0] != 'D' || row.Decode(f.Body) != nil {
		r.columns.AddSum(0, f.Sum)
		return
	}
	for column, value := range row.Values {
		r.columns.Add(column, value)
	}
}

// finish reports the reply, under this name if it has no outcome.
func (p *parser) finish(in *stream.Input, call request, name string) {
	r := &p.reply
	in.Answer(call.Label, cmp.Or(r.outcome.Name, name), r.sum.Add([]byte(r.outcome.Shape)))
	r.facts.Says = cmp.Or(r.facts.Says, fact.Done)
	in.Explain(r.facts)
	in.Digest(r.columns)
	*r = reply{}
}

func isCode(c byte) bool { return scan.IsUpper(c) || scan.IsDigit(c) || c == ' ' }

// booleans names the rows that hold a single boolean, in text and in binary format. Functions such as
// pg_try_advisory_lock return such a row.
var booleans = map[string]string{
	"\x00\x01\x00\x00\x00\x01t": "true", "\x00\x01\x00\x00\x00\x01\x01": "true",
	"\x00\x01\x00\x00\x00\x01f": "false", "\x00\x01\x00\x00\x00\x01\x00": "false",
}

// commandTag names the end of a statement. It spells out "SELECT 1", which reads like a request.
func commandTag(body []byte, value string) (string, fact.Says) {
	var c pgproto3.CommandComplete
	if c.Decode(body) != nil || !scan.All(c.CommandTag, isCode) {
		return "OK", fact.Done
	}
	if rows, err := strconv.Atoi(strings.TrimPrefix(string(c.CommandTag), "SELECT ")); err == nil {
		return label.RowsName(rows, value), label.RowsSay(rows, value)
	}
	says := fact.Done
	if rows, err := strconv.Atoi(string(c.CommandTag[bytes.LastIndexByte(c.CommandTag, ' ')+1:])); err == nil {
		says = fact.Count(rows).Says
	} else if string(c.CommandTag) == "ROLLBACK" {
		says = fact.RolledBack
	}
	return label.NameOf(c.CommandTag), says
}

// errorName names an error, and reports whether the server closes the connection after it.
func errorName(body []byte) (name, code string, fatal bool) {
	var e pgproto3.ErrorResponse
	_ = e.Decode(body) // A body that was cut off still yields the first fields.
	name = "ERROR"
	if severity := cmp.Or(e.SeverityUnlocalized, e.Severity); severity == "FATAL" || severity == "PANIC" {
		name, fatal = severity, true
	}
	if len(e.Code) == 5 && scan.All([]byte(e.Code), isCode) {
		name, code = name+" "+e.Code, e.Code
	}
	return name, code, fatal
}
