// Package sqllabel describes SQL statements without their literals.
package sqllabel

import (
	"bytes"
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// beforeObject lists the keywords after which an identifier is shown.
const beforeObject = `FROM INTO UPDATE IGNORE ONLY TABLE TABLES INDEX SEQUENCE EXISTS LOCK TRUNCATE COPY CALL
	WITH LISTEN UNLISTEN NOTIFY SET SESSION LOCAL SHOW USE DO`

var (
	introducers = scan.Words(beforeObject)
	keywords    = scan.Words(beforeObject + ` SELECT INSERT DELETE REPLACE MERGE CREATE ALTER DROP IF NOT
		TEMPORARY USER ROLE GRANT REVOKE BEGIN START TRANSACTION COMMIT END ROLLBACK SAVEPOINT RELEASE
		UNLOCK PREPARE EXECUTE DEALLOCATE DECLARE FETCH CLOSE DISCARD RESET ALL KILL LOAD XA NAMES
		EXPLAIN VACUUM ANALYZE`)
	rowLocks = scan.Words("UPDATE SHARE")
	// endings has the words that tell whether one of endingVerbs ends its transaction, and begins another.
	endings     = scan.Words("WORK TRANSACTION TO SAVEPOINT PREPARED AND NO CHAIN")
	endingVerbs = scan.Words("COMMIT END ROLLBACK")
	// generatingVerbs lists the statements whose identifiers clients make up as they go.
	generatingVerbs = scan.Words("SAVEPOINT RELEASE ROLLBACK PREPARE DEALLOCATE DECLARE FETCH CLOSE LISTEN UNLISTEN NOTIFY")
)

// Unread is the label of a statement whose text is not known.
var Unread = label.Plain(label.Work, "statement").Doing(fact.Writes | fact.Unknown)

// Label returns the label of the statements in sql, even if their text is incomplete.
func (d Dialect) Label(sql []byte) (l label.Label) {
	all := d.tokens(sql)
	for tokens := all; len(tokens) > 0; {
		n := slices.IndexFunc(tokens, func(t token) bool { return t.is(";") })
		if n < 0 {
			n = len(tokens)
		}
		if n > 0 {
			l = l.Then(d.statement(tokens[:n]))
		}
		tokens = tokens[max(n, 1):]
	}
	l.Facts.Origin = d.originOf(sql)
	const lostInFrame = 256 // at most, to the fields before the statement
	switch {
	case l.Name != "" && len(sql) > stream.MaxBody-lostInFrame:
		return l.Doing(fact.Unknown | d.longValue(all))
	case l.Name != "":
		return l
	case len(sql) > stream.MaxBody/2: // a statement may follow a comment that was cut off
		return Unread
	}
	return label.Plain(label.Ping, "ping")
}

// longValue returns fact.LongValue if tokens are a single INSERT or UPDATE without a subquery,
// which is understood up to an unfinished value.
func (d Dialect) longValue(tokens []token) fact.Does {
	last := len(tokens) - 1
	isWrite := tokens[0].is("INSERT") || tokens[0].is("UPDATE")
	isSingle := !slices.ContainsFunc(tokens, func(t token) bool { return t.is(";") })
	endsInValue := tokens[last].kind == literal && tokens[last].text[0] != '/' // an unfinished comment is a literal too
	if !isWrite || !isSingle || !endsInValue {
		return 0
	}
	if d.factsOf(tokens[:last]).Does.Any(fact.Unknown | fact.Subquery) {
		return 0
	}
	return fact.LongValue
}

func (d Dialect) statement(t []token) label.Label {
	var name []byte
	switch verb := keywords.Find(t[0].text); {
	case verb == "SELECT" && len(t) == 2 && t[1].is("1"):
		return label.Plain(label.Ping, "SELECT 1")
	case verb == "SELECT":
		name = selectName(t[1:])
	case verb == "":
		name = []byte("statement")
	case endingVerbs[verb] != "":
		name = endingName(verb, t[1:])
	default:
		name = commandName(t)
	}
	text := statementText(t)
	lock := lockOf(t)
	facts := d.factsOf(t)
	if t[0].is("DO") && len(t) > 1 && t[1].text[0] == '$' { // the literal is code
		_, code, _ := bytes.Cut(t[1].text[1:], []byte("$"))
		t = append(t[:1:1], d.tokens(code)...)
	}
	return label.Label{Kind: label.Work, Name: label.NameOf(name), Text: text, Lock: lock, Facts: facts, Shape: label.ShapeOf(label.AppendHash(label.AppendMasked(nil, name), structure(t)))}
}

// structure hashes a statement without its literals. It stops where a password may follow,
// which is no literal if it is quoted wrongly.
func structure(tokens []token) (h label.Hash) {
	generated := generatingVerbs.Find(tokens[0].text) != ""
	for _, t := range tokens {
		switch h = h.Mix(uint64(t.kind)); {
		case t.precedesPassword():
			return h
		case t.kind == word && generated:
			h = h.Add(bytes.TrimRight(label.AppendMasked(nil, t.text), "0123456789"))
		case t.kind != literal:
			h = h.Add(t.text)
		}
	}
	return h
}

// commandName shows the leading keywords, and the object that they introduce.
func commandName(t []token) (name []byte) {
	object := false
	for ; len(t) > 0 && keywords.Find(t[0].text) != ""; t = t[1:] {
		name = append(append(name, ' '), keywords.Find(t[0].text)...)
		object = introducers.Find(t[0].text) != ""
	}
	if object {
		name, t = appendIdentifier(name, t)
	}
	return appendOmitted(name[1:], t)
}

// endingName shows how a statement ends a transaction, or a part of it.
func endingName(verb string, t []token) []byte {
	for ; len(t) > 0 && endings.Find(t[0].text) != ""; t = t[1:] {
		verb += " " + endings.Find(t[0].text)
	}
	return appendOmitted([]byte(verb), t)
}

// selectName shows the function that the list of a SELECT begins with, the first table,
// and whether it locks rows.
func selectName(t []token) []byte {
	from := outside(t, "FROM")
	name, list := []byte("SELECT"), t[:from]
	if call, rest := appendIdentifier(name, list); len(rest) < len(list) && len(rest) > 0 && rest[0].is("(") {
		name, list = append(call, "(…)"...), rest[min(outside(rest, ")")+1, len(rest)):]
	}
	name = appendOmitted(name, list)
	if from == len(t) {
		return name
	}
	end, locking := outside(t, "FOR"), ""
	if end > from && end+1 < len(t) && rowLocks.Find(t[end+1].text) != "" {
		t, locking = t[:end], " FOR "+rowLocks.Find(t[end+1].text)
	}
	return append(appendOmitted(appendIdentifier(append(name, " FROM"...), t[from+1:])), locking...)
}

// outside returns the index of the first such token that leaves no parenthesis open, or len(tokens).
func outside(tokens []token, text string) int {
	depth := 0
	for i, t := range tokens {
		if t.is("(") {
			depth++
		} else if t.is(")") {
			depth--
		}
		if depth == 0 && t.is(text) {
			return i
		}
	}
	return len(tokens)
}

// appendIdentifier moves a leading identifier such as public.locks, if any, from t to name.
func appendIdentifier(name []byte, t []token) ([]byte, []token) {
	for separator := byte(' '); len(t) > 0 && t[0].kind == word; separator, t = '.', t[1:] {
		name = append(append(name, separator), bytes.Trim(t[0].text, "\"`")...)
		if t = t[1:]; len(t) == 0 || !t[0].is(".") {
			break
		}
	}
	return name, t
}

func appendOmitted(name []byte, rest []token) []byte {
	if len(rest) == 0 {
		return name
	}
	return append(name, " "+label.Ellipsis...)
}
