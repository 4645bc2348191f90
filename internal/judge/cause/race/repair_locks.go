package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/patch"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has the repairs with which the loser of a race waits for the winner.

// contest is a read, with the write that has relied on it although the other copy has changed the data.
type contest struct {
	*evidence
	read, write *call
	table       schema.Table // that both copies use
}

func (e *evidence) contestOf(c *cause) contest {
	return contest{evidence: e, read: c.first, write: c.second, table: e.contestedTable(c.first)}
}

// span is the part of a request that a lock must cover.
type span struct {
	first, last *call
	needsBegin  bool // no transaction lasts from the first call to the last
}

func (e contest) spanOf(first, last *call) span {
	isAlone := first == last && e.Calls.End(first) != first
	return span{first: first, last: last, needsBegin: !isAlone && !e.inOneTransaction(first, last)}
}

// ownSpan begins with the first read that seeks what the deciding read seeks. A handler may check, and its model check again.
func (e contest) ownSpan() span {
	isOutside := e.Calls.End(e.read) == e.read
	earlier := e.own.Before(e.read).With(servicelog.Reads).Where(func(c *call) bool {
		isAlike := c.Server == e.read.Server && slices.Equal(c.Objects, e.read.Objects) && slices.Equal(c.Sought, e.read.Sought)
		return isAlike && (isOutside || e.inOneTransaction(c, e.read))
	})
	return e.spanOf(cmp.Or(earlier.First(), e.read), e.write)
}

// rivalWrite returns the other copy's first write that affects the read, or nil.
func (e contest) rivalWrite() *call {
	return e.other.writes.Where(func(w *call) bool { return w.Affects(e.read) }).First()
}

// spans returns the suspect's span, and that of a different rival. The rival's span begins with its first call for
// which takesLock is true. Without such a call, the rival has none.
func (e contest) spans(takesLock func(*call) bool) []span {
	own := e.ownSpan()
	write := e.rivalWrite()
	if write == nil {
		return []span{own}
	}
	upToWrite := append(slices.Clone(e.other.Before(write)), write)
	first := upToWrite.Where(func(c *call) bool { return c.Copy == write.Copy && c.Server == e.read.Server && takesLock(c) }).First()
	if first == nil || !e.hasTwoRequests() || slices.ContainsFunc(upToWrite, own.first.Resembles) {
		return []span{own}
	}
	return []span{own, e.spanOf(first, write)}
}

func (e contest) hasTwoRequests() bool { return len(e.Names()) > 1 }

func (e contest) holds() calls {
	some := present(e.write, e.Calls.End(e.write))
	if rival := e.rivalWrite(); rival != nil && e.hasTwoRequests() {
		some = append(some, rival)
	}
	return some
}

func ruleFor(c *call) patch.Rule { return patch.Rule{Server: c.Server, Form: c.Form} }

// lock returns a repair that gives each span a rule like one. The advice gets the places of the spans.
func (e contest) lock(kind, advice string, like patch.Rule, spans []span) *Repair {
	r := &Repair{Kind: kind}
	var places []string
	for _, s := range spans {
		rule := like
		rule.Server = s.first.Server
		rule.Form = s.first.Form
		rule.Begins = s.needsBegin && like.After == "" // a lock that is released by a statement needs no transaction
		r.Rules = append(r.Rules, rule)
		places = append(places, quote(s.first)+e.requestOf(s.first, len(spans)))
	}
	r.Advice = strings.Replace(advice, "{places}", strings.Join(places, " and "), 1)
	if slices.ContainsFunc(r.Rules, func(rule patch.Rule) bool { return rule.Begins }) {
		r.Advice += " Run the rest of the request in one transaction with that statement."
	}
	return r
}

// requestOf returns the words that tell in which request a call needs the lock, or "" if the story has only one request.
func (e contest) requestOf(c *call, places int) string {
	i := slices.IndexFunc(e.Requests, func(r servicelog.Request) bool { return r.Copy == c.Copy })
	switch {
	case !e.hasTwoRequests() || i < 0:
		return ""
	case places == 1 && slices.ContainsFunc(e.other.calls, c.Resembles):
		return " in both requests"
	}
	return " in " + e.Label(e.Requests[i].Index)
}

// summarizes matches a read that the server cannot lock, because its result has no rows of the table.
var summarizes = regexp.MustCompile(`(?i)\b(count|sum|max|min|avg|exists) ?\(|\b(distinct|group by|union)\b`)

// isLockable reports whether FOR UPDATE lets a read lock the rows that it finds in the contested table.
func (e contest) isLockable(c *call) bool {
	return c.Role == servicelog.Reads && c.Uses(e.table.Name) && !c.Says.Any(fact.Empty) && !summarizes.MatchString(c.Text)
}

// rowLock advises a lock on the rows that the read has found, unless the other request adds rows.
func (e contest) rowLock() *Repair {
	spans := e.spans(e.isLockable)
	hasRows := e.table.Columns != nil && !e.adds(e.table) && e.isLockable(spans[0].first)
	_, hasParent := e.parent()
	if !hasRows || (hasParent && !strings.HasPrefix(e.read.Answer, "1 row")) {
		return nil
	}
	clause := "FOR UPDATE"
	if e.read.Protocol == "PostgreSQL" && len(e.read.Objects) > 1 {
		clause += " OF " + e.table.Name
	}
	rule := patch.Rule{Locks: schema.Fold(e.table.Name)}
	return e.lock("a row lock", "Lock the row: add `"+clause+"` to {places}.", rule, spans)
}

// parent returns the foreign key by which the read has chosen its rows, if all changed rows have the same parent.
func (e contest) parent() (_ schema.Reference, ok bool) {
	for _, r := range e.table.Parents {
		if seeks(e.read, r.Column) && e.agreeIn(e.table, r.Column) {
			return r, true
		}
	}
	return schema.Reference{}, false
}

func seeks(c *call, column string) bool {
	return slices.ContainsFunc(c.Sought, func(term string) bool { return schema.Same(term, column) })
}

func (e contest) parentLock() *Repair {
	parent, ok := e.parent()
	if !ok {
		return nil
	}
	lock := fmt.Sprintf("SELECT 1 FROM %s WHERE %s = %s FOR UPDATE", parent.Table, parent.Key, patch.Key)
	rule := patch.Rule{Before: lock, KeyColumn: schema.Fold(parent.Column)}
	if e.read.Protocol == "MySQL" {
		rule.Before = fmt.Sprintf("DO (SELECT 1 FROM `%s` WHERE `%s` = %s FOR UPDATE)", parent.Table, parent.Key, patch.Key)
	}
	advice := "Lock the parent row: send `" + strings.Replace(lock, patch.Key, servicelog.Varies, 1) + "` before {places}."
	if e.read.Protocol == "MySQL" && len(e.earlierReads(e.read)) > 0 {
		advice += " Under REPEATABLE READ, it must be the first statement of its transaction."
	}
	spans := e.spans(func(c *call) bool { return c.Uses(e.table.Name) && seeks(c, parent.Column) })
	return e.lock("a lock on the parent row", advice, rule, spans)
}

// keyLock advises an advisory lock on the value that the read seeks, if there is no row to lock.
func (e contest) keyLock() *Repair {
	isShared := func(term string) bool { return e.table.Column(term) != "" && e.agreeIn(e.table, term) }
	i := slices.IndexFunc(e.read.Sought, isShared)
	if i < 0 || e.read.Protocol == "MySQL" || e.rowLock() != nil {
		return nil
	}
	column := e.table.Column(e.read.Sought[i])
	const lock = "SELECT pg_advisory_xact_lock(hashtext('%s:' || %s))"
	typed := fmt.Sprintf("coalesce(%s, (NULL::%s).%s)::text", patch.Key, e.table.Name, column) // a parameter gets the column's type
	rule := patch.Rule{Before: fmt.Sprintf(lock, e.lockName(), typed), KeyColumn: schema.Fold(column)}
	shown := fmt.Sprintf(lock, e.lockName(), servicelog.Varies)
	advice := "Take an advisory lock: send `" + shown + "`, with the value of `" + column + "`, before {places}."
	spans := e.spans(func(c *call) bool { return c.Uses(e.table.Name) && seeks(c, column) })
	return e.lock("an advisory lock on "+column, advice, rule, spans)
}

// lockName returns the name of the table as it can stand in a string.
func (e contest) lockName() string { return strings.ReplaceAll(e.table.Name, "'", "''") }

// earlierReads returns the reads before a call in its transaction. In MySQL, the first of them may take a snapshot.
func (e contest) earlierReads(c *call) calls {
	return e.Calls.Before(c).With(servicelog.Reads).Where(func(read *call) bool { return e.inOneTransaction(read, c) })
}

// tableLock advises a lock that has the name of the table.
func (e contest) tableLock() *Repair {
	spans := e.spans(func(c *call) bool { return c.Shares(e.read) || c.Shares(e.write) })
	name := e.lockName()
	if e.read.Protocol != "MySQL" {
		lock := fmt.Sprintf("SELECT pg_advisory_xact_lock(hashtext('%s'))", name)
		return e.lock("an advisory lock on the table", "Take an advisory lock: send `"+lock+"` before {places}.", patch.Rule{Before: lock}, spans)
	}
	for i, s := range spans {
		spans[i].first = cmp.Or(e.earlierReads(s.first).First(), s.first)
	}
	lock := fmt.Sprintf("GET_LOCK('%s', 10)", name)
	rule := patch.Rule{Before: "DO " + lock, After: fmt.Sprintf("DO RELEASE_LOCK('%s')", name)}
	advice := "Take a named lock: send `SELECT " + lock + "` before {places}, and go on only if that returns 1. Release it after the request's last commit."
	return e.lock("a named lock", advice, rule, spans)
}

// contestedTable returns the first table of a read that the other copy writes, or else its first table.
func (e *evidence) contestedTable(read *call) schema.Table {
	for _, name := range read.Objects {
		if slices.ContainsFunc(e.other.writes, func(w *call) bool { return writes(w, name) }) {
			return e.Tables.Find(name)
		}
	}
	return e.Tables.Find(cmp.Or(read.Objects...))
}

func writes(c *call, table string) bool {
	return slices.ContainsFunc(c.Written, func(name string) bool { return schema.Same(name, table) })
}
