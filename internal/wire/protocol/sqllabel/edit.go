package sqllabel

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// This file changes statements. Each addition begins on a new line, because the text before it may end in a comment.

// afterCondition has the words that end the WHERE of an UPDATE or a DELETE.
var afterCondition = scan.Words("RETURNING ORDER LIMIT")

// editable is a single statement that could be read in full.
type editable struct {
	sql    []byte  // without a final semicolon
	tokens []token // only those outside parentheses
}

func (d Dialect) editable(sql []byte) (_ editable, ok bool) {
	return editableOf(sql, d.tokens(sql))
}

func editableOf(sql []byte, all []token) (_ editable, ok bool) {
	e := editable{sql: sql}
	depth := 0
	for i, t := range all {
		switch {
		case t.unread, t.is(";") && i+1 < len(all):
			return editable{}, false
		case t.is(";"):
			e.sql = sql[:e.offset(t)]
		case t.is("("):
			depth++
		case t.is(")"):
			depth--
		case depth == 0:
			e.tokens = append(e.tokens, t)
		}
	}
	return e, len(e.tokens) > 0
}

// offset relies on the text of a token being a slice of the statement.
func (e editable) offset(t token) int { return cap(e.sql) - cap(t.text) }

func (e editable) index(keyword string) int {
	return slices.IndexFunc(e.tokens, func(t token) bool { return t.is(keyword) })
}

// Locking returns a SELECT with a clause such as FOR UPDATE at its end. It returns nil unless sql is a single SELECT.
func (d Dialect) Locking(sql []byte, clause string) []byte {
	e, ok := d.editable(sql)
	if !ok || e.index("SELECT") < 0 {
		return nil
	}
	return slices.Concat(e.sql, []byte("\n"+clause))
}

// joinedTables returns fact.Request.Joined for the tokens of one statement.
func joinedTables(t []token, tables []string) (joined fact.Names) {
	e, ok := editableOf(nil, t)
	if !ok || e.index("JOIN") < 0 {
		return ""
	}
	for _, table := range tables {
		if alias := e.aliasOf(table[strings.LastIndex(table, ".")+1:]); alias != nil {
			joined = joined.With(table + fact.As + string(alias))
		}
	}
	return joined
}

// aliasOf returns the name by which the statement refers to a table, or nil.
func (e editable) aliasOf(table string) []byte {
	rest := e.tokens[e.index("FROM")+1:]
	for i, t := range rest {
		next := rest[i+1:]
		isQualifier := len(next) > 0 && next[0].is(".")
		if !t.names(table) || isQualifier {
			continue
		}
		if len(next) > 0 && next[0].is("AS") {
			next = next[1:]
		}
		if len(next) > 0 && mayBeAlias(next[0]) {
			return next[0].text
		}
		return t.text
	}
	return nil
}

func mayBeAlias(t token) bool {
	return t.kind == word && afterTable.Find(t.text) == "" && listEnds.Find(t.text) == ""
}

// And returns a statement whose WHERE also has a condition. It returns nil unless sql is a single statement with a WHERE.
func (d Dialect) And(sql []byte, condition string) []byte {
	e, ok := d.editable(sql)
	where := e.index("WHERE")
	if !ok || where < 0 {
		return nil
	}
	start := e.offset(e.tokens[where]) + len("WHERE")
	end := len(e.sql)
	rest := e.tokens[where:]
	if i := slices.IndexFunc(rest, func(t token) bool { return afterCondition.Find(t.text) != "" }); i >= 0 {
		end = e.offset(rest[i])
	}
	return slices.Concat(e.sql[:start], []byte(" ("), e.sql[start:end], []byte("\n) AND "+condition+" "), e.sql[end:])
}

// Operand returns the literal or the parameter, such as 7, 'a', $1 or ?, that a condition of sql requires in a column.
// It returns nil if there is none.
func (d Dialect) Operand(sql []byte, column string) []byte {
	e := editable{sql: sql}
	all := d.tokens(sql)
	where := slices.IndexFunc(all, func(t token) bool { return t.is("WHERE") })
	for i := where + 1; where >= 0 && i+2 < len(all); i++ {
		value := all[i+2]
		isValue := value.kind == literal || value.text[0] == '$' || value.is("?")
		comparesColumn := all[i].names(column) && all[i+1].is("=")
		if !comparesColumn || !isValue || value.unread {
			continue
		}
		if value.kind != literal {
			return value.text
		}
		return d.wholeLiteral(sql[e.offset(value):])
	}
	return nil
}

// wholeLiteral returns the literal with which sql begins. A token has only the part before a doubled quote.
func (d Dialect) wholeLiteral(sql []byte) []byte {
	end := 0
	for end < len(sql) {
		kind, n := d.scan(sql[end:])
		if kind != literal {
			break
		}
		end += n
	}
	return sql[:end]
}
