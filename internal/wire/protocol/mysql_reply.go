package protocol

import "strconv"

// myPhase says what the server sends next.
type myPhase int

const (
	myResult      myPhase = iota // OK, or the number of columns
	myColumns                    // their definitions
	myRows                       // up to an EOF
	myPrepared                   // the id of a statement
	myDefinitions                // of its parameters and columns
	myVerdict                    // on an attempt to authenticate
	myText                       // one packet of any content
	myNothing
)

// The first bytes of packets, and flags of the server's status.
const (
	myOK        = 0x00
	myLocalFile = 0xfb
	myEOF       = 0xfe
	myError     = 0xff

	myMoreResults = 0x08
	myCursorOpen  = 0x40
)

// myLockResults has the rows in which functions such as GET_LOCK answer: as text, and binary in 4 or 8 bytes.
var myLockResults = map[string]string{
	"\x010": "0", "\x00\x00\x00\x00\x00\x00": "0", "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00": "0",
	"\x011": "1", "\x00\x00\x01\x00\x00\x00": "1", "\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00": "1",
	"\xfb": "NULL", "\x00\x04": "NULL",
}

// myReply is an unfinished reply.
type myReply struct {
	begun   bool
	phase   myPhase
	left    int // packets of definitions
	columns int
	rows    int
	value   string // of the latest row, if it is one of myLockResults
	outcome label
	sum     hash
}

func (m *mysql) serverPacket(in *input, f *frame) {
	r, body := &m.reply, fields(f.body)
	if !r.begun {
		r.begun, r.phase = true, m.pending.first().expects
	}
	switch {
	case len(body) == 0:
		in.giveUp(malformed)
	case startsWith(body, "\xff\xff\xff") == yes: // MariaDB reports progress
	case body[0] == myError:
		r.outcome = label{}
		m.finish(in, "ERROR "+strconv.Itoa(body.littleEndian(3)>>8), 0)
	case !m.greeted:
		m.greeting(in, body)
	case r.phase == myVerdict:
		m.verdict(in, body)
	case r.phase == myResult:
		m.result(in, body)
	case r.phase == myPrepared:
		m.statementPrepared(in, body)
	case r.phase == myColumns || r.phase == myDefinitions:
		m.definition(in, body)
	case r.phase == myText:
		m.finish(in, "OK", 0)
	case body[0] == myEOF && !m.long.server:
		m.finish(in, rowsName(r.rows, r.value), m.status(body))
	default:
		r.rows, r.sum = r.rows+1, r.sum.mix(uint64(f.sum))
		if r.value = ""; r.columns == 1 {
			r.value = myLockResults[string(body)]
		}
	}
}

// finish ends a result, and the reply unless the status announces more.
func (m *mysql) finish(in *input, name string, status int) {
	r := &m.reply
	r.outcome, r.phase, r.rows = r.outcome.then(plain(Work, name)), myResult, 0
	if status&myMoreResults != 0 {
		return
	}
	to := m.pending.pop().label
	if !m.loginSent {
		to.kind = Handshake
	}
	in.answer(to, r.outcome.name, r.sum.add([]byte(r.outcome.shape)))
	*r = myReply{}
}

func (m *mysql) greeting(in *input, body fields) {
	body.text()   // versions
	body.next(13) // connection id and salt
	low := body.littleEndian(2)
	body.next(3) // character set and status
	m.greeted, m.capabilities = true, low|body.littleEndian(2)<<16
	m.finish(in, "greeting", 0)
}

func (m *mysql) verdict(in *input, body fields) {
	switch {
	case string(body) == "\x01\x03": // caching_sha2_password knew the password, and OK follows
	case body[0] != myOK:
		m.finish(in, "challenge", 0)
	default:
		m.finish(in, "OK", 0)
		if m.capabilities&myCompress != 0 {
			in.giveUp(compressed)
		}
	}
}

// result reads the first packet of a result.
func (m *mysql) result(in *input, body fields) {
	switch r := &m.reply; body[0] {
	case myOK:
		name, rest := "OK", body[1:]
		if affected := rest.lengthEncoded(); affected > 0 {
			name += ", " + count(affected, "row")
		}
		m.finish(in, name, m.status(body))
	case myEOF:
		m.finish(in, "OK", 0)
	case myLocalFile:
		in.answer(m.pending.first().label, "ready for data", 0)
		m.uploading, *r = true, myReply{}
	default:
		columns := body.lengthEncoded()
		r.phase, r.columns, r.left = myColumns, columns, m.definitionPackets(columns)
		if string(body) == "\x00" { // the client has the definitions already
			r.left -= columns
		}
		if r.left == 0 {
			r.phase = myRows
		}
	}
}

func (m *mysql) statementPrepared(in *input, body fields) {
	r, body := &m.reply, body[1:]
	m.prepared.put(body.statementID(), m.pending.first().statement)
	columns, parameters := body.littleEndian(2), body.littleEndian(2)
	r.phase, r.left = myDefinitions, m.definitionPackets(columns)+m.definitionPackets(parameters)
	if omitted := len(body) == 4 && body[3] == 0; omitted || r.left == 0 {
		m.finish(in, "OK", 0)
	}
}

// definitionPackets returns how many packets define n columns or parameters.
func (m *mysql) definitionPackets(n int) int {
	if n > 0 && m.capabilities&myDeprecateEOF == 0 {
		return n + 1
	}
	return n
}

func (m *mysql) definition(in *input, body fields) {
	r := &m.reply
	switch r.left--; {
	case r.left > 0:
	case r.phase == myDefinitions, body[0] == myEOF && m.status(body)&myCursorOpen != 0:
		m.finish(in, "OK", 0)
	default:
		r.phase = myRows
	}
}

// status returns the flags of an OK or EOF packet.
func (m *mysql) status(body fields) int {
	if body.littleEndian(1) == myEOF && m.capabilities&myDeprecateEOF == 0 {
		body.next(2) // warnings
	} else {
		body.lengthEncoded() // affected rows
		body.lengthEncoded() // inserted id
	}
	return body.littleEndian(2)
}
