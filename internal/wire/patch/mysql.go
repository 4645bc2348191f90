package patch

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

const (
	mysqlHead  = 4         // the length and the sequence number of a packet
	fullPacket = 1<<24 - 1 // a packet of this length is continued by the next

	comQuit      = 0x01
	comQuery     = 0x03
	comPrepare   = 0x16
	comExecute   = 0x17
	comParameter = 0x18
	comClose     = 0x19

	okPacket        = 0x00
	localFilePacket = 0xfb

	lastStatement = 1<<32 - 1 // MariaDB's id for the statement that was prepared last
	noAttributes  = "\x00\x01"
)

// mysql is the translator for MySQL and MariaDB. It tells replies apart by their sequence numbers, which begin with 1.
type mysql struct {
	*connection
	prepared map[int][]byte // the texts of the client's statements, by id
	awaited  []mysqlRequest
	current  mysqlRequest // whose reply is passing
	sequence byte         // of the latest packet from the server

	// An execution of a changed statement waits for the id of that statement, and so do the packets after it.
	waits    bool
	delayed  [][]byte
	resumed  *mysqlCommand  // that execution, once it has the id
	commands []mysqlCommand // see interject
}

// mysqlCommand is a command that has not been sent yet.
type mysqlCommand struct {
	packet  []byte
	request mysqlRequest
}

// mysqlRequest is a command that awaits its reply.
type mysqlRequest struct {
	isOwn     bool // the client must not see the reply
	needsRow  bool
	prepares  []byte        // the text of the client's statement, or nil
	execution []byte        // the client's packet, if the patcher prepares a statement for it
	replied   chan struct{} // may be nil
}

func newMySQL(c *connection) *mysql {
	return &mysql{connection: c, prepared: map[int][]byte{}, sequence: 1}
}

var mysqlSyntax = syntax{dialect: sqllabel.MySQL, frameSize: mysqlSize, begin: "START TRANSACTION READ WRITE"}

func mysqlSize(data []byte) int {
	if len(data) < mysqlHead {
		return 0
	}
	fields := scan.Fields(data)
	return mysqlHead + fields.LittleEndian(3)
}

func mysqlPacket(sequence byte, parts ...[]byte) []byte {
	body := slices.Concat(parts...)
	head := binary.LittleEndian.AppendUint32(nil, uint32(len(body)))
	head[mysqlHead-1] = sequence
	return append(head, body...)
}

func (m *mysql) queryPacket(sql []byte) []byte {
	if m.link.QueryAttributes {
		return mysqlPacket(0, []byte{comQuery}, []byte(noAttributes), sql)
	}
	return mysqlPacket(0, []byte{comQuery}, sql)
}

func (m *mysql) request(packet []byte) []byte {
	if m.waits {
		m.delayed = append(m.delayed, bytes.Clone(packet))
		return nil
	}
	m.isLost = m.isLost || mysqlSize(packet) == mysqlHead+fullPacket
	if isCommand := packet[mysqlHead-1] == 0; !isCommand {
		return packet
	}
	body := scan.Fields(packet[mysqlHead:])
	var r mysqlRequest
	switch body.LittleEndian(1) {
	case comQuery:
		return m.query(packet, body)
	case comExecute:
		return m.execute(packet, m.prepared[body.LittleEndian(4)])
	case comClose:
		delete(m.prepared, body.LittleEndian(4))
		return packet
	case comQuit:
		return joined(m.beforeQuit(), packet)
	case comParameter:
		return packet
	case comPrepare:
		if len(packet) == mysqlSize(packet) {
			r.prepares = bytes.Clone(body)
		}
		m.prepared[lastStatement] = r.prepares
	}
	return m.send(packet, r)
}

// send notes that a command awaits its reply, and returns its packet.
func (m *mysql) send(packet []byte, r mysqlRequest) []byte {
	m.awaited = append(m.awaited, r)
	return packet
}

func (m *mysql) query(packet, sql []byte) []byte {
	if m.link.QueryAttributes {
		if !bytes.HasPrefix(sql, []byte(noAttributes)) {
			return m.send(packet, mysqlRequest{})
		}
		sql = sql[len(noAttributes):]
	}
	e := m.edit(sql)
	out := m.sendAhead(e)
	if e.text != nil {
		packet = m.queryPacket(e.text)
	}
	return joined(out, m.send(packet, mysqlRequest{needsRow: e.needsRow}))
}

func (m *mysql) sendAhead(e edit) (out []byte) {
	for _, statement := range e.ahead {
		if string(e.key) == "?" && strings.Contains(statement, Key) {
			m.patcher.noteObstacle("lockcheck cannot copy a parameter of a prepared statement in MySQL")
			continue
		}
		query := m.queryPacket([]byte(withKey(statement, e.key)))
		out = append(out, m.send(query, mysqlRequest{isOwn: true})...)
	}
	return out
}

func (m *mysql) execute(packet, sql []byte) []byte {
	e := m.edit(sql)
	out := m.sendAhead(e)
	if e.text == nil {
		return joined(out, m.send(packet, mysqlRequest{}))
	}
	m.waits = true
	prepare := mysqlPacket(0, []byte{comPrepare}, e.text)
	return append(out, m.send(prepare, mysqlRequest{isOwn: true, needsRow: e.needsRow, execution: bytes.Clone(packet)})...)
}

func (m *mysql) interject(statements []string, replied chan struct{}) {
	for _, statement := range statements {
		m.commands = append(m.commands, mysqlCommand{m.queryPacket([]byte(statement)), mysqlRequest{isOwn: true}})
	}
	m.commands[len(m.commands)-1].request.replied = replied
}

func (m *mysql) queued() (out []byte) {
	if m.resumed != nil {
		out = m.resume()
	}
	if m.waits {
		return out
	}
	for _, c := range m.commands {
		out = append(out, m.send(c.packet, c.request)...)
	}
	m.commands = nil
	return out
}

// resume runs and closes the changed statement, and sends the packets that have waited for that.
func (m *mysql) resume() (out []byte) {
	if execution := m.resumed.packet; execution != nil {
		out = slices.Concat(m.send(execution, m.resumed.request), mysqlPacket(0, []byte{comClose}, statementID(execution)))
	}
	delayed := m.delayed
	m.waits = false
	m.delayed = nil
	m.resumed = nil
	for _, packet := range delayed {
		out = append(out, m.request(packet)...)
	}
	return out
}

// statementID returns the part of a packet that has the id of its statement. It stands in the same place in an
// execution, and in the reply to a preparation.
func statementID(packet []byte) []byte {
	body := scan.Fields(packet[mysqlHead:])
	body.Next(1)
	return body.Next(4)
}

func (m *mysql) isAtRest() bool {
	isChanging := m.waits || m.current.execution != nil
	return len(m.awaited) == 0 && m.commands == nil && !isChanging
}

func (m *mysql) reply(packet []byte) []byte {
	sequence := packet[mysqlHead-1]
	isFirst := sequence == 1 && m.sequence != 0 // in a long reply, the numbers wrap around
	m.sequence = sequence
	if isFirst {
		return m.beginReply(packet)
	}
	if m.current.execution != nil {
		return nil
	}
	return packet
}

func (m *mysql) beginReply(packet []byte) []byte {
	m.current = mysqlRequest{}
	if len(m.awaited) == 0 {
		return packet
	}
	r := m.awaited[0]
	m.awaited = slices.Delete(m.awaited, 0, 1)
	m.current = r
	if r.replied != nil {
		close(r.replied)
	}
	body := scan.Fields(packet[mysqlHead:])
	kind := body.LittleEndian(1)
	switch {
	case r.execution != nil:
		return m.useChanged(r, packet, kind == okPacket)
	case r.isOwn:
		return nil
	case kind == localFilePacket: // the client answers with packets that may look like commands
		m.isLost = true
	case kind == okPacket && r.prepares != nil:
		m.prepared[body.LittleEndian(4)] = r.prepares
	case kind == okPacket && r.needsRow && body.LittleEndian(1) == 0:
		const signal = "\xff\x6c\x06#45000" // error 1644, as from SIGNAL
		return mysqlPacket(1, []byte(signal+noRowChanged))
	}
	return packet
}

// useChanged takes the first packet of the reply to the preparation of a changed statement. If the server has
// refused that statement, the client gets the error as the reply to its execution.
func (m *mysql) useChanged(r mysqlRequest, packet []byte, isPrepared bool) []byte {
	defer m.flush()
	m.resumed = &mysqlCommand{}
	if !isPrepared {
		return packet
	}
	if !m.hasTypes(r.execution, packet) {
		m.patcher.noteObstacle("the driver sends the types of its parameters only once, so lockcheck cannot change its prepared statement")
	}
	copy(statementID(r.execution), statementID(packet))
	m.resumed = &mysqlCommand{r.execution, mysqlRequest{needsRow: r.needsRow}}
	return nil
}

// hasTypes reports whether an execution has the types of its parameters. prepared is the reply to the preparation.
func (m *mysql) hasTypes(execution, prepared []byte) bool {
	const beforeCount, beforeNulls = 7, 10
	reply := scan.Fields(prepared[mysqlHead:])
	reply.Next(beforeCount)
	parameters := reply.LittleEndian(2)
	body := scan.Fields(execution[mysqlHead:])
	body.Next(beforeNulls)
	if m.link.QueryAttributes {
		body.Next(1) // the number of parameters
	}
	body.Next((parameters + 7) / 8)
	return parameters == 0 || body.LittleEndian(1) == 1
}
