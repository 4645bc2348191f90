package mysql

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// phase says what the server sends next.
type phase int

const (
	sendsResult      phase = iota // OK, or the number of columns
	sendsColumns                  // their definitions
	sendsRows                     // up to an EOF
	sendsStatement                // the id of a statement
	sendsDefinitions              // of its parameters and columns
	sendsVerdict                  // on an attempt to authenticate
	sendsText                     // one packet of any content
	sendsNothing
)

// The first bytes of packets, and flags of the server's status.
const (
	okPacket        = 0x00
	localFilePacket = 0xfb
	eofPacket       = 0xfe
	errorPacket     = 0xff

	inTransaction = 0x01
	moreResults   = 0x08
	cursorOpen    = 0x40
)

// lockResults has the rows in which functions such as GET_LOCK answer: as text, and binary in 4 or 8 bytes.
var lockResults = map[string]string{
	"\x010": "0", "\x00\x00\x00\x00\x00\x00": "0", "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00": "0",
	"\x011": "1", "\x00\x00\x01\x00\x00\x00": "1", "\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00": "1",
	"\xfb": "NULL", "\x00\x04": "NULL",
}

// reply is an unfinished reply.
type reply struct {
	begun   bool
	phase   phase
	left    int // packets of definitions
	columns int
	rows    int
	value   string // of the latest row, if it is one of lockResults
	outcome label.Label
	facts   fact.Reply
	sum     label.Hash
	digests stream.Columns
}

func (m *parser) serverPacket(in *stream.Input, f *stream.Frame) {
	r, body := &m.reply, scan.Fields(f.Body)
	if !r.begun {
		r.begun, r.phase = true, m.pending.First().expects
	}
	switch {
	case len(body) == 0:
		in.GiveUp(stream.Malformed)
	case scan.StartsWith(body, "\xff\xff\xff") == scan.Yes: // MariaDB reports progress
	case body[0] == errorPacket:
		code := strconv.Itoa(body.LittleEndian(3) >> 8)
		r.outcome, r.facts = label.Label{}, fact.Error(code)
		m.finish(in, "ERROR "+code, 0)
	case !m.greeted:
		m.greeting(in, body)
	case r.phase == sendsVerdict:
		m.verdict(in, body)
	case r.phase == sendsResult:
		m.result(in, body)
	case r.phase == sendsStatement:
		m.statementPrepared(in, body)
	case r.phase == sendsColumns || r.phase == sendsDefinitions:
		m.definition(in, body)
	case r.phase == sendsText:
		m.finish(in, "OK", 0)
	case body[0] == eofPacket && !m.long.Server:
		r.facts.Says |= label.RowsSay(r.rows, r.value)
		m.finish(in, label.RowsName(r.rows, r.value), m.status(body))
	default:
		r.rows, r.sum = r.rows+1, r.sum.Mix(uint64(f.Sum))
		if r.value = ""; r.columns == 1 {
			r.value = lockResults[string(body)]
		}
		if in.WantsDigests {
			r.addRow(f)
		}
	}
}

// addRow adds the values of a row to the digests. A row that was cut off counts as one value.
// So does a row of a prepared statement, because only the types of its columns tell where its values end.
func (r *reply) addRow(f *stream.Frame) {
	values := textValues(scan.Fields(f.Body), r.columns)
	if values == nil || len(f.Body) < f.Size {
		r.digests.AddSum(0, f.Sum)
		return
	}
	for column, value := range values {
		r.digests.Add(column, value)
	}
}

// textValues returns the values of a row in the text protocol, or nil unless row consists of exactly n such values.
func textValues(row scan.Fields, n int) (values [][]byte) {
	const null = 0xfb
	for len(row) > 0 && len(values) < n {
		if row[0] == null {
			row.Next(1)
			values = append(values, nil)
			continue
		}
		size := lengthEncoded(&row)
		if size < 0 || size > len(row) {
			return nil
		}
		values = append(values, row.Next(size))
	}
	if len(row) > 0 || len(values) < n {
		return nil
	}
	return values
}

// finish ends a result, and the reply unless the status announces more.
func (m *parser) finish(in *stream.Input, name string, status int) {
	r := &m.reply
	r.outcome, r.phase, r.rows = r.outcome.Then(label.Plain(label.Work, name)), sendsResult, 0
	if status&moreResults != 0 {
		return
	}
	to := m.pending.Pop().Label
	if !m.loginSent {
		to.Kind = label.Handshake
	}
	in.Answer(to, r.outcome.Name, r.sum.Add([]byte(r.outcome.Shape)))
	r.facts.Says, r.facts.InTransaction = cmp.Or(r.facts.Says, fact.Done), status&inTransaction != 0
	in.Explain(r.facts)
	in.Digest(r.digests)
	*r = reply{}
}

func (m *parser) greeting(in *stream.Input, body scan.Fields) {
	body.Text() // versions
	in.Session = body.LittleEndian(4)
	body.Next(9) // salt
	low := body.LittleEndian(2)
	body.Next(3) // character set and status
	m.greeted, m.capabilities = true, low|body.LittleEndian(2)<<16
	m.finish(in, "greeting", 0)
}

func (m *parser) verdict(in *stream.Input, body scan.Fields) {
	switch {
	case string(body) == "\x01\x03": // caching_sha2_password knew the password, and OK follows
	case body[0] != okPacket:
		m.finish(in, "challenge", 0)
	default:
		m.finish(in, "OK", 0)
		if m.capabilities&canCompress != 0 {
			in.GiveUp(stream.Compressed)
		}
	}
}

// result reads the first packet of a result.
func (m *parser) result(in *stream.Input, body scan.Fields) {
	switch r := &m.reply; body[0] {
	case okPacket:
		name, says, rest := "OK", fact.Done, body[1:]
		if affected, does := lengthEncoded(&rest), m.pending.First().Facts.Does; affected > 0 {
			unchanged := m.unchanged(affected, rest)
			if name, says = name+", "+label.Count(affected, "row")+unchanged, fact.Positive; unchanged != "" {
				says |= fact.Unchanged
			}
		} else if does.Any(fact.Writes) && !does.Any(fact.Defines|fact.Unknown) {
			says = fact.Zero
		}
		r.facts.Says |= says
		m.finish(in, name, m.status(body))
	case eofPacket:
		m.finish(in, "OK", 0)
	case localFilePacket:
		in.Answer(m.pending.First().Label, "ready for data", 0)
		m.uploading, *r = true, reply{}
	default:
		columns := lengthEncoded(&body)
		r.phase, r.columns, r.left = sendsColumns, columns, m.definitionPackets(columns)
		if string(body) == "\x00" { // the client has the definitions already
			r.left -= columns
		}
		if r.left == 0 {
			r.phase = sendsRows
		}
	}
}

// unchanged returns the words that follow a number of rows if it may include rows that did not change.
// rest is what follows that number in the packet.
func (m *parser) unchanged(affected int, rest []byte) string {
	switch {
	case m.capabilities&canFoundRows == 0:
	case bytes.Contains(rest, []byte(" Changed: 0 ")):
		return " unchanged"
	case affected == 1 && strings.Contains(strings.ToUpper(m.pending.First().Text), " DUPLICATE KEY UPDATE "): // a change counts as 2
		return " added or unchanged"
	}
	return ""
}

func (m *parser) statementPrepared(in *stream.Input, body scan.Fields) {
	r, body := &m.reply, body[1:]
	m.prepared.Put(statementID(&body), m.pending.First().statement)
	columns, parameters := body.LittleEndian(2), body.LittleEndian(2)
	r.phase, r.left = sendsDefinitions, m.definitionPackets(columns)+m.definitionPackets(parameters)
	if omitted := len(body) == 4 && body[3] == 0; omitted || r.left == 0 {
		m.finish(in, "OK", 0)
	}
}

// definitionPackets returns how many packets define n columns or parameters.
func (m *parser) definitionPackets(n int) int {
	if n > 0 && m.capabilities&canOmitEOF == 0 {
		return n + 1
	}
	return n
}

func (m *parser) definition(in *stream.Input, body scan.Fields) {
	r := &m.reply
	switch r.left--; {
	case r.left > 0:
	case r.phase == sendsDefinitions, body[0] == eofPacket && m.status(body)&cursorOpen != 0:
		m.finish(in, "OK", 0)
	default:
		r.phase = sendsRows
	}
}

// status returns the flags of an OK or EOF packet.
func (m *parser) status(body scan.Fields) int {
	if body.LittleEndian(1) == eofPacket && m.capabilities&canOmitEOF == 0 {
		body.Next(2) // warnings
	} else {
		lengthEncoded(&body) // affected rows
		lengthEncoded(&body) // inserted id
	}
	return body.LittleEndian(2)
}
