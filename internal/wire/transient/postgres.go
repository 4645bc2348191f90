package transient

import (
	"encoding/binary"
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

var postgresErrors = []kind{
	postgresError("deadlock", "40P01", "deadlock detected", statement.waits),
	postgresError("serialization-failure", "40001", "could not serialize access due to concurrent update",
		func(s statement) bool { return s.locksRows() || s.commitsWrites() }),
	postgresError("statement-timeout", "57014", "canceling statement due to statement timeout", statement.works),
}

// failedCommit is the text of the only error that a COMMIT gets.
const failedCommit = "could not serialize access due to read/write dependencies among transactions"

// postgresHead is the size of a frame's header: one byte for the type, and four for the length.
const postgresHead = 5

// postgresError returns an error that hits the first statement of a request for which given is true.
func postgresError(name, code, text string, given func(statement) bool) kind {
	return kind{name, func(r Request) *swap {
		all := statementsOf(r, sqllabel.PostgreSQL)
		n := slices.IndexFunc(all, given)
		if n < 0 || r.spoiled {
			return nil
		}
		request, end := postgresRequest(r.data)
		s := &swap{request: request, answer: errorResponse(code, text), size: postgresSize, unasked: "ANS"}
		if end == 'Q' {
			s.substitute = failQuery(request, n)
		} else {
			s.substitute = failExecute(request, n, len(all))
		}
		commits := all[n].Any(fact.Commits)
		if s.substitute == nil || commits && end == 'H' { // until a Sync, the server would skip the ROLLBACK
			return nil
		}
		if commits {
			s.substitute = append(s.substitute, postgresFrame('Q', "ROLLBACK\x00")...)
			s.surplus = 2 // the request's ReadyForQuery, and the CommandComplete of the ROLLBACK
			s.answer = errorResponse(code, failedCommit)
		}
		return s
	}}
}

// postgresRequest returns the frames up to a Query, a Sync or a Flush, and the type of that frame. It may return nil.
func postgresRequest(data []byte) (request []byte, end byte) {
	for at, frame := range frames(data, postgresSize) {
		if typ := frame[0]; typ == 'Q' || typ == 'S' || typ == 'H' {
			return data[:at+len(frame)], typ
		}
	}
	return nil, 0
}

// failQuery returns a Query that fails after the first n statements of another one, or nil. The server parses
// all statements before it runs any, so a syntax error would come too early.
func failQuery(query []byte, n int) []byte {
	if query[0] != 'Q' {
		return nil
	}
	sql := query[postgresHead:]
	earlier := sqllabel.PostgreSQL.First(sql, n)
	return postgresFrame('Q', string(earlier)+"SELECT "+marker+"\x00")
}

// failExecute lets the Execute with index n name a portal that does not exist. It returns nil if the batch has
// fewer Executes than the request has statements, because the server then has some of them already.
func failExecute(batch []byte, n, statements int) (substitute []byte) {
	executes := 0
	for _, frame := range frames(batch, postgresSize) {
		if frame[0] == 'E' {
			if executes == n {
				frame = postgresFrame('E', marker+"\x00\x00\x00\x00\x00")
			}
			executes++
		}
		substitute = append(substitute, frame...)
	}
	if executes < statements {
		return nil
	}
	return substitute
}

func errorResponse(code, text string) []byte {
	return postgresFrame('E', "SERROR\x00VERROR\x00C"+code+"\x00M"+text+"\x00\x00")
}

func postgresFrame(typ byte, body string) []byte {
	head := binary.BigEndian.AppendUint32([]byte{typ}, uint32(4+len(body)))
	return append(head, body...)
}

func postgresSize(data []byte) int {
	if len(data) < postgresHead {
		return 0
	}
	return max(postgresHead, 1+scan.BigEndian(data[1:postgresHead]))
}
