package sqllabel

import (
	"bytes"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// Dialect decides how SQL is quoted and commented.
type Dialect int

// The dialects.
const (
	PostgreSQL Dialect = iota
	MySQL
)

type tokenKind int

const (
	blank   tokenKind = iota // white space or a comment
	word                     // a keyword or an identifier, quoted or not
	literal                  // a string, a number, or text that cannot be told from one
	symbol
)

type token struct {
	kind   tokenKind
	text   []byte
	gap    bool // a blank precedes it
	unread bool // it is a literal without a clear end, so it may hide the rest of the statement
}

func (t token) is(text string) bool { return bytes.EqualFold(t.text, []byte(text)) }

// unquoted returns the text of an identifier without its quotes.
func (t token) unquoted() string { return string(bytes.Trim(t.text, "\"`")) }

// names reports whether t is an identifier, with or without quotes, that stands for name.
func (t token) names(name string) bool {
	return t.kind == word && strings.EqualFold(t.unquoted(), name)
}

// tokens splits sql and drops the blanks. Adjacent literals count as one, which covers
// doubled quotes. A string or comment that does not end runs to the end of sql.
func (d Dialect) tokens(sql []byte) []token {
	tokens := make([]token, 0, 16)
	for previous := blank; len(sql) > 0; {
		kind, n := d.scan(sql)
		if kind != blank && (kind != literal || previous != literal) {
			tokens = append(tokens, token{kind: kind, text: sql[:n], gap: previous == blank})
		}
		if kind == literal && n == len(sql) && isOpen(sql) {
			tokens[len(tokens)-1].unread = true
		}
		previous, sql = kind, sql[n:]
	}
	return tokens
}

// isOpen reports whether a literal that runs to the end of a text may have swallowed code.
func isOpen(text []byte) bool {
	return text[0] == '/' || bytes.Contains(text, []byte{'\\', text[0]})
}

func (t token) precedesPassword() bool { return t.is("PASSWORD") || t.is("IDENTIFIED") }

// scan returns the kind and length of the first token.
func (d Dialect) scan(sql []byte) (tokenKind, int) {
	switch c := sql[0]; {
	case c <= ' ':
		return blank, 1
	case d.opensLineComment(sql):
		return blank, scan.Span(sql, func(c byte) bool { return c != '\n' && (c != '\r' || d == MySQL) })
	case scan.StartsWith(sql, "/*") == scan.Yes:
		return d.scanComment(sql)
	case c == '\'' || c == '"' && d == MySQL:
		return scanQuoted(literal, sql)
	case c == '"' || c == '`' && d == MySQL:
		return scanQuoted(word, sql)
	case scan.StartsWith(sql, "#", "-#") == scan.Yes:
		return literal, 1 + scan.Span(sql[1:], func(c byte) bool { return scan.IsAlnum(c) || c == '.' })
	case c == '$':
		return scanDollar(sql)
	case scan.InWord(c):
		return word, scan.Span(sql, func(c byte) bool { return scan.InWord(c) || c == '$' })
	}
	return symbol, 1
}

func (d Dialect) opensLineComment(sql []byte) bool {
	dashes := scan.StartsWith(sql, "--") == scan.Yes
	if d == MySQL {
		return sql[0] == '#' || dashes && (len(sql) == 2 || sql[2] <= ' ')
	}
	return dashes
}

// scanQuoted hides all the rest if a backslash precedes the closing quote: whether that
// escapes it depends on the settings and the character set of the session.
func scanQuoted(kind tokenKind, sql []byte) (tokenKind, int) {
	end := 1 + bytes.IndexByte(sql[1:], sql[0])
	if end == 0 || sql[end-1] == '\\' {
		return literal, len(sql)
	}
	return kind, end + 1
}

// scanDollar scans $tag$text$tag$, or a parameter such as $1.
func scanDollar(sql []byte) (tokenKind, int) {
	n := 1 + scan.Span(sql[1:], scan.InWord)
	if n == len(sql) || sql[n] != '$' || scan.IsDigit(sql[1]) {
		return symbol, n
	}
	_, rest, _ := bytes.Cut(sql[n+1:], sql[:n+1])
	return literal, len(sql) - len(rest)
}

// scanComment scans /* text */. PostgreSQL nests these. MySQL executes some, and a string
// in those may contain */.
func (d Dialect) scanComment(sql []byte) (tokenKind, int) {
	kind := blank
	if d == MySQL && scan.StartsWith(sql, "/*!", "/*M!") == scan.Yes {
		kind = literal
	}
	for i, depth := 2, 1; i+1 < len(sql); i++ {
		switch pair := string(sql[i : i+2]); {
		case kind == literal && (sql[i] == '\'' || sql[i] == '"'):
			return literal, len(sql)
		case pair == "/*" && d == PostgreSQL:
			i, depth = i+1, depth+1
		case pair == "*/":
			if i, depth = i+1, depth-1; depth == 0 {
				return kind, i + 1
			}
		}
	}
	return literal, len(sql)
}
