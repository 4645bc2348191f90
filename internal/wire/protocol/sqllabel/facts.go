package sqllabel

import (
	"bytes"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

const advisory = fact.Locks | fact.Advisory | fact.Guarded

var (
	// verbs has what a statement does that begins with a word. Those that write may also begin in the middle, as after WITH.
	verbs = scan.Table(map[string]fact.Does{
		"SELECT WITH": 0, "INSERT": fact.Writes | fact.Inserts, "UPDATE DELETE REPLACE MERGE COPY": fact.Writes,
		"TRUNCATE ALTER DROP": fact.Writes | fact.Defines, "CREATE": fact.Writes | fact.Defines | fact.Creates,
		"CALL EXECUTE DO LOAD": fact.Writes | fact.Unknown, "LOCK": fact.Locks | fact.UntilCommit,
		"BEGIN START": fact.Begins, "SET SHOW": fact.Configures, "DEALLOCATE": fact.Plumbing, "FETCH XA": fact.Unknown,
	})
	functions = scan.Table(map[string]fact.Does{
		"GET_LOCK PG_ADVISORY_LOCK PG_TRY_ADVISORY_LOCK":                advisory,
		"PG_ADVISORY_LOCK_SHARED PG_TRY_ADVISORY_LOCK_SHARED":           advisory | fact.Shared,
		"PG_ADVISORY_XACT_LOCK PG_TRY_ADVISORY_XACT_LOCK":               advisory | fact.UntilCommit,
		"PG_ADVISORY_XACT_LOCK_SHARED PG_TRY_ADVISORY_XACT_LOCK_SHARED": advisory | fact.UntilCommit | fact.Shared,
		"RELEASE_LOCK PG_ADVISORY_UNLOCK PG_ADVISORY_UNLOCK_SHARED":     fact.Unlocks | fact.Advisory,
		"NEXTVAL": fact.Counts,
	})
	beforeTable   = scan.Words("FROM JOIN INTO TABLE TABLES")
	tablePrefixes = scan.Words("IF NOT EXISTS ONLY IGNORE LOW_PRIORITY LATERAL TABLE TABLES")
	rowLockModes  = scan.Words("UPDATE SHARE NO KEY")
	snapshots     = scan.Words("REPEATABLE SERIALIZABLE")
	choices       = scan.Words("WHERE CASE IF IFNULL COALESCE RETURNING")
	operators     = scan.Words("AND OR IS NULL IN TRUE FALSE")
	constants     = scan.Words("NULL TRUE FALSE")
	// inquiries are built-in functions that only describe the server or the connection. Drivers call them when they connect.
	inquiries = scan.Words("VERSION CURRENT_SCHEMA CURRENT_DATABASE CURRENT_SETTING DATABASE SCHEMA CONNECTION_ID PG_BACKEND_PID")
	// rewordings may turn the yes of a locking function into a no.
	rewordings = scan.Words("NOT CASE IF ! = < > IS")
)

// factsOf returns the facts of one statement.
func factsOf(t []token) (f fact.Request) {
	if secret := slices.IndexFunc(t, token.precedesPassword); secret > 0 && dataVerbs.Find(t[0].text) == "" {
		t = t[:secret]
	}
	switch f.Does, f.Form = scan.LookUp(verbs, t[0].text), uint64(form(t)); {
	case keywords.Find(t[0].text) == "":
		f.Does = fact.Writes | fact.Unknown
	case endingVerbs.Find(t[0].text) != "":
		f.Does = ending(t)
	}
	conditions := false
	for i, word := range t {
		before, after := t[max(0, i-1)], t[min(i+1, len(t)-1)]
		verb, begins := scan.LookUp(verbs, word.text), i == 0 || before.is("(") || before.is(")") && !word.is("DO")
		switch conditions = conditions || word.is("WHERE"); {
		case word.unread:
			f.Does |= fact.Unknown
		case after.is("(") && scan.LookUp(functions, word.text) != 0:
			f.Does |= scan.LookUp(functions, word.text) | rewording(t, i)
		case begins && verb.Any(fact.Writes|fact.Locks) && !after.is("("):
			if f.Does |= verb &^ (fact.Locks | fact.UntilCommit); word.is("UPDATE") || word.is("TRUNCATE") || word.is("COPY") {
				addTables(&f, t[i+1:], true)
			}
		case beforeTable.Find(word.text) != "" && !before.is("DISTINCT"):
			addTables(&f, t[i+1:], before.is("DELETE") || !word.is("FROM") && !word.is("JOIN") && f.Does.Any(fact.Writes))
		case word.is("SELECT") && i > 0:
			f.Does |= fact.Subquery
		case word.is("FOR") && rowLockModes.Find(after.text) != "", word.is("SHARE") && after.is("MODE") && t[0].is("SELECT"):
			f.Does |= fact.Locks | fact.RowLock | fact.UntilCommit
		case f.Does.Any(fact.Begins|fact.Configures) && snapshots.Find(word.text) != "":
			f.Does |= fact.KeepsSnapshot
		case conditions && word.is("<") && !after.is(">"):
			f.Below = f.Below.With(lastWord(t[:i]))
		}
		if word.is("SHARE") && f.Does.Any(fact.Locks) {
			f.Does |= fact.Shared
		}
	}
	return complete(f, t)
}

// complete adds the facts that depend on the whole statement.
func complete(f fact.Request, t []token) fact.Request {
	if dataVerbs.Find(t[0].text) != "" {
		f.Sought = soughtBy(t)
	}
	if !f.Does.Any(fact.Writes) {
		f.Does &^= fact.Subquery
	} else {
		addColumns(&f, t)
	}
	if update := slices.IndexFunc(t, func(t token) bool { return t.is("UPDATE") }); t[0].is("INSERT") &&
		(update < 0 || slices.ContainsFunc(t[update:], func(t token) bool { return choices.Find(t.text) != "" })) {
		f.Does |= fact.Guarded // by a unique index, unless the statement overwrites the row that it meets
	}
	switch {
	case f.Objects != f.Written:
		f.Does |= fact.Reads
	case f.Does == 0 && t[0].is("SELECT") && callsFunction(t): // a function may do anything
		f.Does = fact.Unknown
	}
	return f
}

// callsFunction reports whether a statement may call a function other than the inquiries.
func callsFunction(t []token) bool {
	for i := 1; i < len(t); i++ {
		if t[i].is("(") && inquiries.Find(t[i-1].text) == "" {
			return true
		}
	}
	return false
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

// rewording returns Unclear if a statement may negate the result of the function at t[i].
func rewording(t []token, i int) fact.Does {
	next := i + 2 + outside(t[i+1:], ")")
	if rewordings.Find(t[1].text) != "" || next < len(t) && rewordings.Find(t[next].text) != "" {
		return fact.Unclear
	}
	return 0
}

// addTables adds the tables with which some tokens begin, such as "ONLY public.a AS x, b".
func addTables(f *fact.Request, t []token, written bool) {
	for len(t) > 0 && tablePrefixes.Find(t[0].text) != "" {
		t = t[1:]
	}
	name, rest := appendIdentifier(nil, t)
	if name == nil {
		return
	}
	f.Add(lastWord(t[:len(t)-len(rest)]), written)
	if len(rest) > 0 && rest[0].is("(") && !written { // a function
		f.Does |= fact.Unknown
	}
	for alias := 0; alias < 2 && len(rest) > 0 && rest[0].kind == word && !rest[0].is("SET") && !rest[0].is("RETURNING"); alias++ {
		if rest = rest[1:]; len(rest) > 0 && !t[len(t)-len(rest)-1].is("AS") {
			break
		}
	}
	if len(rest) > 0 && rest[0].is(",") {
		addTables(f, rest[1:], written)
	}
}

// lastWord returns the last identifier or keyword among some tokens, or "".
func lastWord(tokens []token) string {
	for _, t := range slices.Backward(tokens) {
		if t.kind == word {
			return string(bytes.Trim(t.text, "\"`"))
		}
	}
	return ""
}

// form hashes a statement without its literals, and without the numbers and generated parts of its identifiers.
// Lists of values count alike, whatever their lengths, so IN (1, 2) has the form of IN (3).
func form(tokens []token) (h label.Hash) {
	var masked []byte
	for i, t := range tokens {
		if i+1 < len(tokens) && tokens[i+1].kind == literal && !tokens[i+1].gap && t.kind == word { // a prefix, as in E'\n'
			continue
		}
		if !isPartOfValues(tokens[max(0, i-1)], t) {
			masked = label.AppendMasked(masked[:0], t.text)
			h = h.Mix(uint64(t.kind)).Add(slices.DeleteFunc(masked, scan.IsDigit))
		}
	}
	return h
}

// isPartOfValues reports whether t is a value, a parameter, a cast, or the punctuation of a list.
func isPartOfValues(before, t token) bool {
	switch t.kind {
	case literal:
		return true
	case symbol:
		return slices.Contains([]byte("$?:,()"), t.text[0])
	}
	isInList := before.is(",") || before.is("(")
	isCast := before.kind == symbol && before.text[0] == ':'
	return isCast || (isInList && constants.Find(t.text) != "")
}
