package patch

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

// translator is the part of a connection that knows its protocol.
type translator interface {
	// request and reply take the next frame of their direction, and return the bytes to send in its place.
	// Outside a trial, they may get only the beginning of a long frame, and their result is not used.
	request(frame []byte) []byte
	reply(frame []byte) []byte
	// interject queues statements that return no rows. It closes replied when the server has answered the last one.
	interject(statements []string, replied chan struct{})
	// queued returns the bytes of the patcher that can be sent now.
	queued() []byte
	// isAtRest reports whether all that is under way can pass unchanged.
	isAtRest() bool
}

// syntax has what differs between the languages of the servers.
type syntax struct {
	dialect   sqllabel.Dialect
	frameSize func(data []byte) int // of the frame with which data begins, or 0 if that is not known yet
	begin     string                // begins a transaction that may write
}

// connection applies the rules to one connection. It implements proxy.Filter.
type connection struct {
	patcher    *Patcher
	socket     Socket
	link       Link
	translator translator
	syntax

	up, down   cutter
	rewrites   bool // the results of the translator are used
	isLost     bool // the translator cannot tell any more which reply belongs to which request
	clientOpen bool // the client believes that it is in a transaction; only PostgreSQL keeps this up to date
	onlyReads  bool // that transaction is READ ONLY
	epoch      int  // of the patcher, when these two were last noted
	begun      begun
	settled    chan struct{} // is closed when the server has answered what endRequest has sent last; nil before that
}

// begun is what the rules have done on a connection for the client's current request.
type begun struct {
	hasTransaction bool
	hasSavepoint   bool     // in that transaction
	until          []uint32 // see Rule.Until
	hasPassed      bool     // a statement of one of those forms
	after          []string // the values of Rule.After
}

func (c *connection) speak(s syntax, t translator) {
	c.syntax = s
	c.translator = t
	c.up.size = c.frameSize
	c.down.size = c.frameSize
}

// Up implements proxy.Filter.
func (c *connection) Up(data []byte) []byte {
	c.patcher.mu.Lock()
	defer c.patcher.mu.Unlock()
	c.chooseMode()
	out := c.translate(&c.up, data, c.translator.request)
	if c.rewrites {
		out = append(out, c.translator.queued()...)
	}
	return out
}

// Down implements proxy.Filter.
func (c *connection) Down(data []byte) []byte {
	c.patcher.mu.Lock()
	defer c.patcher.mu.Unlock()
	return c.translate(&c.down, data, c.translator.reply)
}

// chooseMode begins or ends the rewriting, which is only possible between frames.
func (c *connection) chooseMode() {
	if !c.up.isBetweenFrames() || !c.down.isBetweenFrames() {
		return
	}
	hasRules := c.patcher.rules != nil && !c.isLost
	isBusy := c.rewrites && (c.patcher.owing[c] || !c.translator.isAtRest())
	c.rewrites = hasRules || isBusy
}

func (c *connection) translate(frames *cutter, data []byte, translate func([]byte) []byte) (out []byte) {
	const longestFollowed = 64 << 10
	switch {
	case c.rewrites:
		frames.cut(data, math.MaxInt, func(frame []byte) { out = append(out, translate(frame)...) })
		return out
	case !c.isLost:
		frames.cut(data, longestFollowed, func(frame []byte) { translate(frame) })
	}
	return data
}

// edit is what the rules do to one statement. The zero value does nothing.
type edit struct {
	ahead    []string // statements to send first
	key      []byte   // the statement's literal or parameter for Key in ahead, or nil
	text     []byte   // the statement to run in its place, or nil
	needsRow bool     // the client gets an error unless a row has changed
	tag      string   // the statement that text stands for, such as COMMIT, or ""
}

// edit applies the rules to a statement that is about to run. sql is nil if its text is not known.
func (c *connection) edit(sql []byte) (e edit) {
	if !c.rewrites || c.patcher.rules == nil || sql == nil {
		return edit{}
	}
	if c.epoch != c.patcher.epoch { // statements are not read while there are no rules
		c.epoch = c.patcher.epoch
		c.onlyReads = false
		c.clientOpen = c.clientOpen && c.dialect == sqllabel.PostgreSQL
	}
	facts := c.dialect.Label(sql).Facts
	if facts.Does.Any(fact.Begins | fact.Commits | fact.Aborts) {
		c.onlyReads = readOnly.Match(sql)
		return c.editTransaction(facts.Does)
	}
	if c.begun.hasTransaction && autocommitOff.Match(sql) {
		return c.editTransaction(fact.Begins)
	}
	c.patcher.dissolveBeside(c, facts.Does.Any(fact.Writes))
	if c.isComplete() {
		c.begun = begun{after: c.begun.after}
		e.ahead = []string{"COMMIT"}
	}
	for _, rule := range c.patcher.rules {
		needsNoLock := c.onlyReads && !rule.Begins // such as a page that shares the statement
		if rule.Server == c.link.Server && rule.Form == facts.ShortForm() && !needsNoLock {
			c.patcher.report.Matches++
			c.addAhead(&e, rule, sql)
			c.change(&e, rule, sql)
		}
	}
	c.begun.hasPassed = c.begun.hasPassed || slices.Contains(c.begun.until, facts.ShortForm())
	return e
}

// isComplete reports whether the patcher's transaction has had its last statement, and the client has ended its own.
func (c *connection) isComplete() bool {
	return c.begun.hasTransaction && c.begun.hasPassed && !c.clientOpen
}

var readOnly = regexp.MustCompile(`(?i)\bREAD\s+ONLY\b`)

// autocommitOff matches how some drivers begin a transaction in MySQL. Turning autocommit on again would commit the patcher's.
var autocommitOff = regexp.MustCompile(`(?i)^\s*SET\s+(@@)?(session[ .])?autocommit\s*=\s*(0|off|false)\s*;?\s*$`)

// editTransaction lets the client's transactions join the patcher's with a savepoint, as a framework does with nested ones.
func (c *connection) editTransaction(does fact.Does) edit {
	const savepoint = "SAVEPOINT lockcheck"
	c.clientOpen = !does.Any(fact.Commits | fact.Aborts)
	switch {
	case !c.begun.hasTransaction, does.Any(fact.Reads | fact.Writes):
		return edit{}
	case does.Any(fact.Aborts) && c.begun.hasSavepoint:
		return edit{text: []byte("ROLLBACK TO " + savepoint)}
	case does.Any(fact.Aborts):
		c.begun.hasTransaction = false
		return edit{}
	}
	c.begun.hasSavepoint = true
	if does.Any(fact.Commits) {
		return edit{text: []byte(savepoint), tag: "COMMIT"}
	}
	return edit{text: []byte(savepoint), tag: "BEGIN"}
}

func (c *connection) addAhead(e *edit, rule Rule, sql []byte) {
	needsEnd := rule.Begins || rule.After != ""
	if needsEnd && !c.patcher.serves[c.link.Client] {
		c.patcher.noteObstacle("the statement comes outside a request, so lockcheck cannot tell when its lock should end")
		return
	}
	if rule.Begins && !c.begun.hasTransaction {
		c.begun.hasTransaction = true
		c.begun.until = rule.Until
		c.patcher.noteOwing(c)
		if c.onlyReads { // such a transaction cannot lock, and loses nothing by ending early
			e.ahead = append(e.ahead, "COMMIT")
		}
		e.ahead = append(e.ahead, c.begin)
	}
	if rule.Before == "" || slices.Contains(c.begun.after, rule.After) {
		return
	}
	if rule.KeyColumn != "" {
		e.key = c.dialect.Operand(sql, rule.KeyColumn)
		if e.key == nil {
			c.patcher.noteObstacle("the read has no plain value for " + rule.KeyColumn)
			return
		}
	}
	e.ahead = append(e.ahead, rule.Before)
	if rule.After != "" {
		c.patcher.noteOwing(c)
		c.begun.after = append(c.begun.after, rule.After)
	}
}

func (c *connection) change(e *edit, rule Rule, sql []byte) {
	switch {
	case rule.Locks != "":
		e.text = c.dialect.Locking(sql, rule.Locks)
	case rule.Condition != "":
		e.text = c.dialect.And(sql, rule.Condition)
		e.needsRow = e.text != nil
	default:
		return
	}
	if e.text == nil {
		c.patcher.noteObstacle("lockcheck cannot change a statement of this form")
	}
}

// joined returns own followed by frame. Without own, it returns frame itself, which saves a copy outside trials.
func joined(own, frame []byte) []byte {
	if own == nil {
		return frame
	}
	return append(own, frame...)
}

func withKey(statement string, key []byte) string {
	return strings.ReplaceAll(statement, Key, string(key))
}

// endRequest sends what the request owes.
func (c *connection) endRequest(commit bool) {
	var statements []string
	switch {
	case c.begun.hasTransaction && commit:
		statements = []string{"COMMIT"}
	case c.begun.hasTransaction:
		statements = []string{"ROLLBACK"}
	}
	if c.begun.hasTransaction && c.clientOpen && c.dialect == sqllabel.PostgreSQL { // the client will not begin it again
		statements = append(statements, "BEGIN")
	}
	statements = append(statements, c.begun.after...)
	c.begun = begun{}
	if statements != nil {
		c.settled = make(chan struct{})
		c.translator.interject(statements, c.settled)
		c.flush()
	}
}

// beforeQuit returns what must precede the client's last frame. A framework may close its connection before the
// answer is complete, and the server would then roll the request back.
func (c *connection) beforeQuit() []byte {
	c.endRequest(true)
	return c.translator.queued()
}

// flush has the translator's queued bytes sent. The proxy calls Up for that, which needs the patcher's lock.
func (c *connection) flush() { go c.socket.Flush() }
