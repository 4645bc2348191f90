package sqllabel

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

var (
	// verbs has what a statement does that begins with a word.
	verbs = scan.Table(map[string]fact.Does{
		"SELECT WITH": 0, "INSERT": fact.Writes | fact.Inserts, "UPDATE DELETE REPLACE MERGE COPY": fact.Writes,
		"TRUNCATE ALTER DROP": fact.Writes | fact.Defines, "CREATE": fact.Writes | fact.Defines | fact.Creates,
		"CALL EXECUTE DO LOAD": fact.Writes | fact.Unknown, "LOCK": fact.Locks | fact.UntilCommit,
		"BEGIN START": fact.Begins, "SET SHOW": fact.Configures, "DEALLOCATE": fact.Plumbing, "FETCH XA": fact.Unknown,
	})
	rowLockModes = scan.Words("UPDATE SHARE NO KEY")
	snapshots    = scan.Words("REPEATABLE SERIALIZABLE")
	choices      = scan.Words("WHERE CASE IF IFNULL COALESCE RETURNING")
	operators    = scan.Words("AND OR IS NULL IN TRUE FALSE")
	// innerVerbs may also begin in the middle of a statement, as after WITH.
	innerVerbs = scan.Words("INSERT UPDATE DELETE REPLACE MERGE")
)

// reading holds the tokens of one statement, and the facts that have been found in them so far.
type reading struct {
	dialect Dialect
	tokens  []token
	verb    token        // the first token, apart from the parentheses around a SELECT
	queries []namedQuery // those of its WITH clauses
	// declared has the indexes of the names that a list of columns may follow, so that they look like functions.
	declared map[int]bool
	facts    fact.Request
}

// at returns the token with an index, or a blank one if there is none.
func (r *reading) at(i int) token {
	if i < 0 || i >= len(r.tokens) {
		return token{}
	}
	return r.tokens[i]
}

// isOneOf reports whether the token with an index is one of some keywords, and no part of a name such as a.limit.
func (r *reading) isOneOf(i int, words scan.Vocabulary) bool {
	return words.Find(r.at(i).text) != "" && !r.at(i-1).is(".")
}

// next returns the index after a token. For an opening parenthesis, that is the index after its partner.
func (r *reading) next(i int) int {
	if r.at(i).is("(") {
		return min(i+outside(r.tokens[i:], ")")+1, len(r.tokens))
	}
	return i + 1
}

// factsOf returns the facts of one statement.
func (d Dialect) factsOf(t []token) fact.Request {
	if secret := slices.IndexFunc(t, token.precedesPassword); secret > 0 && dataVerbs.Find(t[0].text) == "" {
		t = t[:secret]
	}
	r := &reading{dialect: d, tokens: t, verb: verbOf(t), declared: map[int]bool{}}
	r.facts.Form = uint64(form(t))
	switch {
	case keywords.Find(r.verb.text) == "":
		r.facts.Does = fact.Writes | fact.Unknown
	case endingVerbs.Find(r.verb.text) != "":
		r.facts.Does = ending(t)
	default:
		r.facts.Does = scan.LookUp(verbs, r.verb.text)
	}
	r.findNamedQueries()
	r.addTables()
	r.addFunctions()
	r.addClauses()
	return r.complete()
}

// verbOf returns the word that begins a statement, such as the first SELECT of "(SELECT …) UNION (SELECT …)".
func verbOf(t []token) token {
	first := slices.IndexFunc(t, func(t token) bool { return !t.is("(") })
	if first > 0 && t[first].is("SELECT") {
		return t[first]
	}
	return t[0]
}

// beginsWrite reports whether the token with an index is the verb of a statement that writes, or of such a part of one.
func (r *reading) beginsWrite(i int) bool {
	before := r.at(i - 1)
	after := r.at(i + 1)
	if i == 0 {
		return scan.LookUp(verbs, r.verb.text).Any(fact.Writes)
	}
	mayBegin := before.is("(") || before.is(")") || before.is("ANALYZE")
	opensJoin := r.at(i).is("UPDATE") && after.is("(")
	goesOn := after.kind == word || opensJoin // unlike a column or a function with that name
	return mayBegin && r.isOneOf(i, innerVerbs) && goesOn
}

// addClauses adds the facts that single keywords give.
func (r *reading) addClauses() {
	f := &r.facts
	conditions := false
	for i, t := range r.tokens {
		after := r.at(i + 1)
		conditions = conditions || t.is("WHERE")
		locksRows := t.is("FOR") && rowLockModes.Find(after.text) != ""
		sharesRows := t.is("SHARE") && after.is("MODE") && r.verb.is("SELECT")
		switch {
		case t.unread:
			f.Does |= fact.Unknown
		case t.is("SELECT") && i > 0:
			f.Does |= fact.Subquery
		case locksRows, sharesRows:
			f.Does |= fact.Locks | fact.RowLock | fact.UntilCommit
		case f.Does.Any(fact.Begins|fact.Configures) && snapshots.Find(t.text) != "":
			f.Does |= fact.KeepsSnapshot
		case conditions && t.is("<") && !after.is(">"):
			f.Below = f.Below.With(lastWord(r.tokens[:i]))
		}
		if t.is("SHARE") && f.Does.Any(fact.Locks) {
			f.Does |= fact.Shared
		}
	}
}

// complete returns the facts, with those that depend on the whole statement.
func (r *reading) complete() fact.Request {
	f := r.facts
	t := r.tokens
	if dataVerbs.Find(r.verb.text) != "" {
		f.Sought = soughtBy(t)
	}
	if tables := f.Objects.List(); r.dialect == PostgreSQL && len(tables) > 1 && !f.Does.Any(fact.Writes) {
		f.Joined = joinedTables(t, tables)
	}
	if f.Does.Any(fact.Writes) {
		addColumns(&f, t)
	} else {
		f.Does &^= fact.Subquery
	}
	if r.verb.is("INSERT") && !overwrites(t) {
		f.Does |= fact.Guarded // by a unique index
	}
	if len(f.Objects) > len(f.Written) {
		f.Does |= fact.Reads
	}
	if f.Does.Any(fact.Reads|fact.Writes) && f.Objects != "" && r.reduces() {
		f.Does |= fact.Reduces
	}
	return f
}

// overwrites reports whether an INSERT changes the row that it meets, without a choice or a way to notice.
func overwrites(t []token) bool {
	update := slices.IndexFunc(t, func(t token) bool { return t.is("UPDATE") })
	return update >= 0 && !slices.ContainsFunc(t[update:], func(t token) bool { return choices.Find(t.text) != "" })
}

// addColumns notes what a write does with its columns.
func addColumns(f *fact.Request, t []token) {
	conditions := false
	for i := 1; i < len(t); i++ {
		switch before, after := t[i-1], t[min(i+1, len(t)-1)]; {
		case t[i].is("WHERE"), t[i].is("SET"), t[i].is("RETURNING"):
			conditions = t[i].is("WHERE")
		case conditions && t[i].kind == word && !after.is(".") && keywords.Find(t[i].text) == "" && operators.Find(t[i].text) == "":
			if f.Tested = f.Tested.With(lastWord(t[:i+1])); after.is("=") {
				f.Matched = f.Matched.With(lastWord(t[:i+1]))
			}
		case !conditions && t[i].is("=") && before.kind == word:
			value, column := t[i+1:][:min(outside(t[i+1:], ","), outside(t[i+1:], "WHERE"))], lastWord(t[:i])
			if slices.ContainsFunc(value, func(x token) bool { return x.kind == word && strings.EqualFold(lastWord([]token{x}), column) }) {
				f.Moved = f.Moved.With(column)
			}
		}
	}
}

// ending returns the facts of COMMIT, END or ROLLBACK. With a savepoint or a name, they leave the transaction open.
func ending(t []token) fact.Does {
	switch {
	case slices.ContainsFunc(t, func(t token) bool { return t.is("TO") || t.is("PREPARED") }):
		return 0
	case t[0].is("ROLLBACK"):
		return fact.Aborts
	}
	return fact.Commits
}

// lastWord returns the last identifier or keyword among some tokens, or "".
func lastWord(tokens []token) string {
	for _, t := range slices.Backward(tokens) {
		if t.kind == word {
			return t.unquoted()
		}
	}
	return ""
}
