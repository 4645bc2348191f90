package transient

import (
	"encoding/binary"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

// mysqlDeadlock is the only one of the errors that rolls the transaction back.
const mysqlDeadlock = 1213

var mysqlErrors = []kind{
	mysqlError("deadlock", mysqlDeadlock, "40001", "Deadlock found when trying to get lock; try restarting transaction", statement.waitsForRows),
	mysqlError("lock-wait-timeout", 1205, "HY000", "Lock wait timeout exceeded; try restarting transaction", statement.waitsForRows),
	mysqlError("interrupted", 1317, "70100", "Query execution was interrupted", statement.works),
}

const (
	mysqlHead  = 4 // a packet's length and sequence number
	comQuery   = 0x03
	comExecute = 0x17
)

// mysqlError returns an error that hits a request if given is true for its first statement.
func mysqlError(name string, number uint16, state, text string, given func(statement) bool) kind {
	code := binary.LittleEndian.AppendUint16(nil, number)
	answer := mysqlPacket(1, "\xff"+string(code)+"#"+state+text)
	return kind{name, func(r Request) *swap {
		all := statementsOf(r, sqllabel.MySQL)
		request := mysqlRequest(r.data)
		if request == nil || len(all) == 0 || !given(all[0]) {
			return nil
		}
		s := &swap{request: request, substitute: mysqlQuery(r, marker), answer: answer, size: mysqlSize}
		if number == mysqlDeadlock {
			s.substitute = append(s.substitute, mysqlQuery(r, "ROLLBACK AND NO CHAIN NO RELEASE")...)
			s.surplus = 1
		}
		return s
	}}
}

// mysqlRequest returns the whole query or execution with which data begins, or nil.
func mysqlRequest(data []byte) []byte {
	size := mysqlSize(data)
	if size <= mysqlHead || size > len(data) {
		return nil
	}
	sequence := data[mysqlHead-1]
	code := data[mysqlHead]
	if sequence != 0 || code != comQuery && code != comExecute {
		return nil
	}
	return data[:size]
}

// mysqlQuery returns a query for the connection of a request.
func mysqlQuery(r Request, sql string) []byte {
	if r.Context.QueryAttributes {
		sql = "\x00\x01" + sql // one set without attributes
	}
	return mysqlPacket(0, string(rune(comQuery))+sql)
}

func mysqlPacket(sequence byte, body string) []byte {
	head := binary.LittleEndian.AppendUint32(nil, uint32(len(body)))
	head[mysqlHead-1] = sequence
	return append(head, body...)
}

func mysqlSize(data []byte) int {
	if len(data) < mysqlHead {
		return 0
	}
	fields := scan.Fields(data)
	return mysqlHead + fields.LittleEndian(3)
}
