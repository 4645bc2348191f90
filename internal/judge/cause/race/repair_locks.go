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
// In place of the read, it may have an earlier write of the same request.
type contest struct {
	*evidence
	read, write *call
	table       schema.Table // that both copies use
}

func (e *evidence) contestOf(c *cause) contest {
	return contest{evidence: e, read: c.first, write: c.second, table: e.contestedTable(c.first)}
}

// span is the part of a request that a lock must cover.
type span struct{ first, last *call }

// lasts reports whether the transaction of one call lasts until another. The reply must show that transaction,
// because MySQL's drivers may begin one without a statement of its own.
func (e contest) lasts(from, until *call) bool {
	return from.InTransaction && (from == until || e.inOneTransaction(from, until))
}

// firstCheck returns the first read that seeks what the deciding read seeks. A handler may check, and its model check again.
func (e contest) firstCheck() *call {
	earlier := e.own.Before(e.read).With(servicelog.Reads).Where(func(c *call) bool {
		isAlike := c.Server == e.read.Server && slices.Equal(c.Objects, e.read.Objects) && slices.Equal(c.Sought, e.read.Sought)
		return isAlike && (!e.read.InTransaction || e.lasts(c, e.read))
	})
	return cmp.Or(earlier.First(), e.read)
}

// rivalWrite returns the other copy's first write that affects one of the two statements, or nil.
func (e contest) rivalWrite() *call {
	affects := func(c *call) *call { return e.other.writes.Where(func(w *call) bool { return w.Affects(c) }).First() }
	return cmp.Or(affects(e.read), affects(e.write))
}

// spans returns the suspect's span from one of its calls, and the span of a different rival. That begins with the
// rival's first call for which takesLock is true. Without such a call, the rival has no span.
func (e contest) spans(from *call, takesLock func(*call) bool) []span {
	own := span{from, e.write}
	write := e.rivalWrite()
	if write == nil || !e.hasTwoRequests() {
		return []span{own}
	}
	upToWrite := append(slices.Clone(e.other.Before(write)), write).Of(write.Copy)
	mayLock := upToWrite.Where(func(c *call) bool { return c.Server == from.Server && takesLock(c) })
	first := cmp.Or(upToWrite.Where(from.Resembles).First(), mayLock.First())
	if first == nil {
		return []span{own}
	}
	return []span{own, {first, write}}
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
	var places, ends []string
	for _, s := range spans {
		rule := like
		rule.Server = s.first.Server
		rule.Form = s.first.Form
		rule.Begins = like.After == "" && !e.lasts(s.first, s.last) // a lock with a release needs no transaction
		if rule.Begins {
			end := e.lastWrite(s)
			ends = append(ends, e.describeLast(end))
			rule.Until = e.until(s.first, end)
		}
		if isShared := len(r.Rules) > 0 && r.Rules[0].Form == rule.Form; isShared {
			r.Rules[0].Begins = r.Rules[0].Begins || rule.Begins
			r.Rules[0].Until = append(r.Rules[0].Until, rule.Until...)
			places[0] = e.describe(r.Calls[0]) + " in both requests"
			continue
		}
		r.Rules = append(r.Rules, rule)
		r.Calls = append(r.Calls, s.first)
		places = append(places, e.describe(s.first)+e.requestOf(s.first))
	}
	r.Advice = strings.Replace(advice, "{places}", strings.Join(places, " and "), 1)
	if ends != nil {
		r.Advice += " Begin a transaction there, and commit it after " + strings.Join(slices.Compact(ends), " or ") + "."
	}
	return r
}

// lastWrite returns the last call of a span's request that writes the contested or the damaged data, or else the span's last call.
func (e contest) lastWrite(s span) *call {
	later := e.Calls.After(s.last).Of(s.last.Copy).With(servicelog.Writes).Where(func(w *call) bool {
		isDamaged := slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool { return d.IsWrittenBy(w) })
		return w.Server == s.first.Server && (isDamaged || w.Affects(e.read))
	})
	return cmp.Or(later.Last(), s.last)
}

// until returns the form after which a transaction from one call to another can end. It returns nil if the form is
// no sign of that end, because the last call goes to another server, or because its request sends it several times.
func (e contest) until(first, last *call) []uint32 {
	if last.Server != first.Server || e.isRepeated(last) {
		return nil
	}
	return []uint32{last.Form}
}

func (e contest) isRepeated(c *call) bool { return len(e.Calls.Of(c.Copy).Where(c.Resembles)) > 1 }

// describeLast names the end of a transaction that until has chosen.
func (e contest) describeLast(last *call) string {
	if e.until(e.read, last) == nil {
		return "the request's last statement"
	}
	return "`" + last.Brief() + "`"
}

// describe quotes a statement with its conditions, because a request may send several for one table.
func (e contest) describe(c *call) string {
	text := "`" + c.Brief() + "`"
	if c != e.read && c.Copy == e.read.Copy {
		return "the earlier " + text
	}
	return text
}

// requestOf returns the words that tell in which request a call is, or "" if the story has only one request.
func (e contest) requestOf(c *call) string {
	i := slices.IndexFunc(e.Requests, func(r servicelog.Request) bool { return r.Copy == c.Copy })
	if !e.hasTwoRequests() || i < 0 {
		return ""
	}
	return " in " + e.Label(e.Requests[i].Index)
}

// transaction advises one transaction for two writes that have none.
func (e contest) transaction() *Repair {
	if e.lasts(e.read, e.write) {
		return nil
	}
	last := e.lastWrite(span{e.read, e.write})
	rule := ruleFor(e.read)
	rule.Begins = true
	rule.Until = e.until(e.read, last)
	const advice = "Send everything from %s to %s in one transaction."
	return &Repair{Kind: "one transaction", Advice: fmt.Sprintf(advice, quote(e.read), e.describeLast(last)), Rules: []patch.Rule{rule}}
}

// summarizes matches a read that the server cannot lock, because its result has no rows of the table.
var summarizes = regexp.MustCompile(`(?i)\b(count|sum|max|min|avg|exists) ?\(|\b(distinct|group by|union)\b`)

// canLock reports whether FOR UPDATE lets a call lock the rows that it finds in a table.
func canLock(c *call, table string) bool {
	findsRows := !c.Says.Any(fact.Empty) && !summarizes.MatchString(c.Text)
	return c.Role == servicelog.Reads && c.Uses(table) && findsRows
}

func findsOneRow(c *call) bool { return strings.HasPrefix(c.Answer, "1 row") }

// rowLock advises a lock on the rows that the read has found, unless the other request adds rows.
func (e contest) rowLock() *Repair {
	read := e.firstCheck()
	hasRows := e.table.Columns != nil && !e.adds(e.table) && canLock(read, e.table.Name)
	_, hasParent := e.parent()
	if !hasRows || (hasParent && !findsOneRow(read)) {
		return nil
	}
	return e.lockRows("a row lock", read, e.table.Name)
}

func (e contest) lockRows(kind string, read *call, table string) *Repair {
	clause := lockingClause(read, table)
	spans := e.spans(read, func(c *call) bool { return canLock(c, table) })
	r := e.lock(kind, "Lock the row: add `"+clause+"` to {places}.", patch.Rule{}, spans)
	for i, c := range r.Calls {
		r.Rules[i].Locks = lockingClause(c, table)
		if r.Rules[i].Locks != clause {
			r.Advice += " The second statement needs `" + r.Rules[i].Locks + "` instead."
		}
	}
	return r
}

// lockingClause returns the clause with which a read locks the rows of a table. In a join, the clause names that table,
// because PostgreSQL refuses to lock the optional side.
func lockingClause(read *call, table string) string {
	for _, joined := range read.Joined {
		if name, alias, _ := strings.Cut(joined, fact.As); schema.Same(name, table) {
			return "FOR UPDATE OF " + alias
		}
	}
	return "FOR UPDATE"
}

// earlierRowLock advises a lock on a single row that the request has loaded before, and that it changes or that is the
// parent of the contested rows. A handler that loads an order and then works on its lines has such a row.
func (e contest) earlierRowLock() *Repair {
	parent, hasParent := e.parent()
	for _, read := range e.own.Before(e.firstCheck()).Where(findsOneRow) {
		table := e.Tables.Find(cmp.Or(read.Objects...)).Name
		isChanged := slices.ContainsFunc(e.own.After(e.read).With(servicelog.Writes), func(w *call) bool { return writes(w, table) && !isInsert(w) })
		isParent := hasParent && schema.Same(parent.Table, table) && e.rowLock() == nil
		isNear := schema.Same(table, e.table.Name) || e.table.RefersTo(table) || writes(e.write, table)
		standsForData := isParent || (isChanged && isNear)
		if standsForData && read.Server == e.read.Server && canLock(read, table) {
			return e.lockRows("a lock on the row of "+table, read, table)
		}
	}
	return nil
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
	if !ok || e.rowLock() != nil {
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
	spans := e.spans(e.firstCheck(), func(c *call) bool { return c.Uses(e.table.Name) && seeks(c, parent.Column) })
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
	spans := e.spans(e.firstCheck(), func(c *call) bool { return c.Uses(e.table.Name) && seeks(c, column) })
	return e.lock("an advisory lock on "+column, advice, rule, spans)
}

// lockName returns the name of the table as it can stand in a string.
func (e contest) lockName() string { return strings.ReplaceAll(e.table.Name, "'", "''") }

// earlierReads returns the reads before a call in its transaction. In MySQL, the first of them may take a snapshot.
func (e contest) earlierReads(c *call) calls {
	return e.Calls.Before(c).With(servicelog.Reads).Where(func(read *call) bool { return e.lasts(read, c) })
}

// tableLock advises a lock that has the name of the table.
func (e contest) tableLock() *Repair {
	spans := e.spans(e.firstCheck(), func(c *call) bool { return c.Shares(e.read) || c.Shares(e.write) })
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
