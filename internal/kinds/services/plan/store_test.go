package plan

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file runs generated programs on a store in memory. The store has row locks and READ COMMITTED transactions as
// in PostgreSQL, a table with generated ids, and a named lock as in Redis.

type cell struct {
	table string
	row   int
}

// instruction is one call of a program. A request keeps the result of its latest read, and answers with it.
type instruction struct {
	verb string
	cell
	operand int
}

func generateProgram(r *rand.Rand) (program []instruction) {
	verbs := []string{"read", "read", "check", "sum", "write", "write", "add", "set", "insert", "reread", "count", "latest", "mark"}
	for range 1 + r.IntN(3) {
		var block []instruction
		for range 1 + r.IntN(3) {
			at := cell{table: []string{"x", "y"}[r.IntN(2)], row: r.IntN(2)}
			block = append(block, instruction{verb: verbs[r.IntN(len(verbs))], cell: at, operand: r.IntN(3) - 1})
		}
		if r.IntN(3) == 0 {
			block = slices.Concat([]instruction{{verb: "begin"}}, block, []instruction{{verb: "commit"}})
		}
		if r.IntN(5) == 0 {
			block = slices.Concat([]instruction{{verb: "lock"}}, block, []instruction{{verb: "unlock"}})
		}
		program = append(program, block...)
	}
	return program
}

type memoryStore struct {
	rows    map[cell]int
	locks   map[cell]*client // the zero cell is the named lock
	clients []*client
	calls   servicelog.Calls
	clock   int64
	lastID  int
}

// client is a request in progress.
type client struct {
	store   *memoryStore
	name    string
	todo    []instruction
	value   int
	ownID   int
	status  string
	pending map[cell]int     // the writes of the open transaction; nil outside one
	next    *servicelog.Call // the call that has been sent, and has no answer yet
	waits   bool             // next waits in the server
}

func newMemoryStore(programs ...[]instruction) *memoryStore {
	s := &memoryStore{rows: map[cell]int{{"x", 0}: 1, {"x", 1}: 1, {"y", 0}: 1, {"y", 1}: 0}, locks: map[cell]*client{}}
	for i, program := range programs {
		s.clients = append(s.clients, &client{store: s, name: []string{a, b}[i], todo: program, status: "done"})
	}
	return s
}

func (s *memoryStore) now() int64 {
	s.clock++
	return s.clock
}

func (c *client) send() {
	in := c.todo[0]
	call := &servicelog.Call{Copy: c.name, Server: "db", Protocol: "PostgreSQL", Objects: []string{in.table}, Sent: c.store.now()}
	call.Does = fact.Reads
	switch in.verb {
	case "sum":
		call.Does |= fact.Reduces
	case "write", "add", "set":
		call.Does = fact.Writes
	case "insert", "mark", "reread", "count", "latest":
		call.Objects = []string{"log"}
		call.Does = map[string]fact.Does{"insert": fact.Writes | fact.Inserts, "mark": fact.Writes, "reread": fact.Reads}[in.verb]
		if call.Does == 0 {
			call.Does = fact.Reads | fact.Reduces
		}
	case "begin", "commit", "rollback":
		call.Objects = nil
		call.Does = map[string]fact.Does{"begin": fact.Begins, "commit": fact.Commits, "rollback": fact.Aborts}[in.verb]
	case "lock", "unlock":
		call.Server = "locks"
		call.Protocol = "RESP"
		call.Connection = 1
		call.Objects = []string{"lock"}
		call.Does = map[string]fact.Does{"lock": fact.Locks | fact.Guarded, "unlock": fact.Unlocks}[in.verb]
	}
	call.Interpret()
	call.Command = fmt.Sprint(in.verb, call.Objects)
	call.Name = call.Command
	call.Number = 1 + len(c.store.calls.Of(c.name).Where(func(x *servicelog.Call) bool { return x.Command == call.Command }))
	c.store.calls = append(c.store.calls, call)
	c.next = call
}

func (c *client) view() map[cell]int {
	rows := maps.Clone(c.store.rows)
	maps.Copy(rows, c.pending)
	return rows
}

// run lets the client go on until it ends, waits, or has sent the call at hold. It reports whether the client has moved.
func (c *client) run(hold servicelog.Place) (moved bool) {
	for len(c.todo) > 0 {
		if c.next == nil {
			c.send()
			if c.next.Place() == hold {
				return true
			}
		}
		if !c.execute() {
			return moved
		}
		moved = true
		for _, other := range c.store.clients {
			if other.waits {
				other.execute()
			}
		}
	}
	return moved
}

func (c *client) release() {
	if c.next != nil && !c.waits {
		c.next.HeldUntil = c.store.now()
	}
}

// execute carries out the call that has been sent. It returns false if the call has to wait, or was denied.
func (c *client) execute() bool {
	s := c.store
	in := c.todo[0]
	c.waits = false
	switch holder := s.locks[in.cell]; {
	case holder == nil || holder == c:
	case in.verb == "lock":
		c.next.Role = servicelog.Denied
		c.answer("denied")
		return false
	case in.verb != "write" && in.verb != "add" && in.verb != "set":
	case holder.waits:
		c.answer("deadlock")
		c.giveUp("error")
		return true
	default:
		c.waits = true
		return false
	}
	c.todo = c.todo[1:]
	c.answer(c.apply(in))
	if in.verb == "check" && c.value <= 0 {
		c.giveUp("refused")
	}
	return true
}

// apply changes the store, and returns the result without its generated values.
func (c *client) apply(in instruction) (result any) {
	rows := c.view()
	switch in.verb {
	case "read", "check":
		c.value = rows[in.cell]
	case "sum":
		c.value = rows[cell{in.table, 0}] + rows[cell{in.table, 1}]
	case "count": // of the rows that are not marked
		c.value = 0
		for at, value := range rows {
			if at.table == "log" && value < 100 {
				c.value++
			}
		}
	case "reread":
		c.next.Generated = c.ownID != 0
		c.value = rows[cell{"log", c.ownID}]
	case "latest": // returns only an id, which the request compares with its own
		latest := 0
		for at := range rows {
			if at.table == "log" {
				latest = max(latest, at.row)
			}
		}
		c.next.Generated = latest != 0
		c.value = map[bool]int{true: 1}[latest == c.ownID]
		return latest != 0
	default:
		c.change(in, rows)
		return "done"
	}
	return c.value
}

func (c *client) change(in instruction, rows map[cell]int) {
	s := c.store
	switch in.verb {
	case "write":
		c.write(in.cell, c.value+in.operand)
	case "add":
		c.write(in.cell, rows[in.cell]+in.operand)
	case "set":
		c.write(in.cell, in.operand+1)
	case "insert":
		s.lastID++
		c.ownID = s.lastID
		c.next.Generated = true
		c.write(cell{"log", c.ownID}, c.value)
	case "mark":
		if c.ownID != 0 {
			c.write(cell{"log", c.ownID}, rows[cell{"log", c.ownID}]+1000)
		}
	case "begin":
		c.pending = map[cell]int{}
	case "commit", "rollback":
		if in.verb == "commit" {
			maps.Copy(s.rows, c.pending)
		}
		c.pending = nil
		maps.DeleteFunc(s.locks, func(at cell, holder *client) bool { return holder == c && at != cell{} })
	case "lock":
		s.locks[cell{}] = c
	case "unlock":
		delete(s.locks, cell{})
	}
}

func (c *client) write(at cell, value int) {
	if c.pending == nil {
		c.store.rows[at] = value
		return
	}
	c.pending[at] = value
	c.store.locks[at] = c
}

func (c *client) answer(result any) {
	call := c.next
	c.next = nil
	call.Answered = c.store.now()
	call.InTransaction = c.pending != nil && call.Server == "db"
	call.Says = fact.Value
	call.Result = crc32.ChecksumIEEE(fmt.Append(nil, "result", result))
}

// giveUp replaces the rest of the program by its clean-up.
func (c *client) giveUp(status string) {
	c.status = status
	c.todo = nil
	if c.pending != nil {
		c.todo = append(c.todo, instruction{verb: "rollback"})
	}
	if c.store.locks[cell{}] == c {
		c.todo = append(c.todo, instruction{verb: "unlock"})
	}
}

// finish lets the clients take turns until none moves.
func (s *memoryStore) finish() {
	for moved := true; moved; {
		moved = false
		for _, c := range s.clients {
			moved = c.run(servicelog.Place{}) || moved
		}
	}
}

// logValues returns the rows of the table log, without their ids.
func (s *memoryStore) logValues() (values []int) {
	for at, value := range s.rows {
		if at.table == "log" {
			values = append(values, value)
		}
	}
	slices.Sort(values)
	return values
}

// outcome returns the clients' answers and the stored data as one text, so that two runs can be compared.
// Client i has run the program with the index requests[i].
func (s *memoryStore) outcome(requests [2]int) string {
	var answers []string
	for i, c := range s.clients {
		answers = append(answers, fmt.Sprint(requests[i], c.status, c.value, len(c.todo)))
	}
	slices.Sort(answers)
	rows := maps.Clone(s.rows)
	maps.DeleteFunc(rows, func(at cell, _ int) bool { return at.table == "log" })
	return fmt.Sprint(answers, rows, s.logValues())
}
