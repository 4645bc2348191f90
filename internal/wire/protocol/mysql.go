package protocol

// Capabilities that change the layout of packets.
const (
	myCompress        = 1<<5 | 1<<26 // zlib or zstd
	myProtocol41      = 1 << 9
	mySSL             = 1 << 11
	myDeprecateEOF    = 1 << 24
	myQueryAttributes = 1 << 27
)

// Commands that refer to SQL.
const (
	myQuery   = 0x03
	myPrepare = 0x16
	myExecute = 0x17
	myFetch   = 0x1c
	myBulk    = 0xfa
)

const (
	myFullPacket    = 1<<24 - 1 // a packet of this size is continued by the next
	myLastStatement = 1<<32 - 1 // MariaDB's id for the statement that was prepared last
)

var myFraming = framing{4, maxBody, func(head []byte) int { return int(head[0]) | int(head[1])<<8 | int(head[2])<<16 }}

// mysql follows the protocol of MySQL and MariaDB.
type mysql struct {
	frames       sides[frame]
	long         sides[bool] // the frame continues a full packet
	capabilities int
	greeted      bool
	loginSent    bool
	uploading    bool // the server asked for a local file
	prepared     statements
	pending      queue[myCall]
	reply        myReply
}

type myCall struct {
	label
	expects   myPhase
	statement label // that is being prepared
}

// myCommands has the commands whose arguments do not matter.
var myCommands = map[int]myCall{
	0x01: {label: plain(Handshake, "quit"), expects: myNothing},
	0x02: {label: plain(Handshake, "use database")},
	0x04: {label: plain(Work, "list fields"), expects: myRows},
	0x09: {label: plain(Work, "statistics"), expects: myText},
	0x0c: {label: plain(Work, "kill")},
	0x0e: {label: plain(Ping, "ping")},
	0x11: {label: plain(Handshake, "change user"), expects: myVerdict},
	0x18: {label: plain(Work, "send parameter"), expects: myNothing},
	0x19: {label: plain(Work, "close statement"), expects: myNothing},
	0x1a: {label: plain(Work, "reset statement")},
	0x1b: {label: plain(Handshake, "set option")},
	0x1f: {label: plain(Work, "reset connection")}, // releases the session's locks
}

// opensMySQL recognises a greeting, or an error in its place.
func opensMySQL(request bool, first []byte) match {
	if request {
		return no
	}
	return startsWith(first, "?\x00\x00\x00\x0a#.", "?\x00\x00\x00\x0a##.", "?\x00\x00\x00\xff?\x04")
}

func (*mysql) protocol() string { return "MySQL" }

func (m *mysql) step(in *input) {
	f, long := m.frames.of(in.request), m.long.of(in.request)
	if !f.read(in, myFraming) {
		return
	}
	switch {
	case f.size == myFullPacket:
		f.have, *long = 0, true
		return
	case !in.request:
		m.serverPacket(in, f)
	case m.uploading:
		m.uploadPacket(in, f)
	case !m.loginSent:
		m.login(in, f)
	case f.head[3] != 0 && !*long: // only commands restart the sequence
		m.send(in, myCall{label: plain(Handshake, "authenticate"), expects: myVerdict})
	default:
		m.send(in, m.command(fields(f.body)))
	}
	f.reset()
	*long = false
}

func (m *mysql) send(in *input, call myCall) {
	in.ask(call.label)
	if call.expects != myNothing {
		m.pending.push(in, call)
	}
}

func (m *mysql) login(in *input, f *frame) {
	body := fields(f.body)
	m.loginSent = true
	m.capabilities &= body.littleEndian(4)
	switch {
	case m.capabilities&myProtocol41 == 0:
		in.giveUp(unknown)
	case m.capabilities&mySSL != 0:
		in.ask(plain(Handshake, "request encryption"))
		in.giveUp(encrypted)
	default:
		m.send(in, myCall{label: plain(Handshake, "login"), expects: myVerdict})
	}
}

// uploadPacket reads the file of LOAD DATA LOCAL, which ends with an empty packet.
func (m *mysql) uploadPacket(in *input, f *frame) {
	if len(f.body) == 0 {
		in.ask(plain(Work, "LOAD data"))
		m.uploading = false
	}
}

func (m *mysql) command(body fields) myCall {
	code := body.littleEndian(1)
	switch code {
	case myQuery:
		if m.capabilities&myQueryAttributes != 0 && !skipQueryAttributes(&body) {
			return myCall{label: plain(Work, "statement")}
		}
		return myCall{label: mySQL.label(body)}
	case myPrepare:
		l := mySQL.label(body)
		m.prepared.put(myLastStatement, l)
		return myCall{l.after("prepare"), myPrepared, l}
	case myExecute, myBulk:
		return myCall{label: m.prepared.get(body.statementID())}
	case myFetch:
		return myCall{label: m.prepared.get(body.statementID()).after("fetch"), expects: myRows}
	}
	if call, ok := myCommands[code]; ok {
		return call
	}
	return myCall{label: plain(Work, "unknown command")}
}

// myValueSizes has the types whose values do not begin with their length.
var myValueSizes = map[byte]int{1: 1, 2: 2, 3: 4, 4: 4, 5: 8, 6: 0, 8: 8, 9: 4, 13: 2}

// skipQueryAttributes advances to the SQL of a query, and reports whether there is any.
func skipQueryAttributes(body *fields) bool {
	n := body.lengthEncoded()
	body.lengthEncoded() // number of sets
	if n <= 0 || n > len(*body) {
		return n == 0
	}
	nulls, types := body.next((n+7)/8), make([]byte, n)
	body.next(1) // "types follow"
	for i := range types {
		types[i] = byte(body.littleEndian(2))
		body.next(body.lengthEncoded()) // name
	}
	for i, typ := range types {
		if nulls[i/8]>>(i%8)&1 == 1 {
			continue
		}
		size, fixed := myValueSizes[typ]
		if !fixed {
			size = body.lengthEncoded()
		}
		body.next(size)
	}
	return len(*body) > 0
}

func (f *fields) statementID() hash { return hash(uint32(f.littleEndian(4))) }

// lengthEncoded consumes one of MySQL's integers of variable length.
func (f *fields) lengthEncoded() int {
	n := f.littleEndian(1)
	if 0xfc <= n && n <= 0xfe {
		return f.littleEndian([]int{2, 3, 8}[n-0xfc])
	}
	return n
}
