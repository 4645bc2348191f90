package sqllabel

import (
	"bytes"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

const advisory = fact.Locks | fact.Advisory | fact.Guarded

var (
	// effects has the built-in functions that do more than compute a value.
	effects = scan.Table(map[string]fact.Does{
		"GET_LOCK PG_ADVISORY_LOCK PG_TRY_ADVISORY_LOCK":                advisory,
		"PG_ADVISORY_LOCK_SHARED PG_TRY_ADVISORY_LOCK_SHARED":           advisory | fact.Shared,
		"PG_ADVISORY_XACT_LOCK PG_TRY_ADVISORY_XACT_LOCK":               advisory | fact.UntilCommit,
		"PG_ADVISORY_XACT_LOCK_SHARED PG_TRY_ADVISORY_XACT_LOCK_SHARED": advisory | fact.UntilCommit | fact.Shared,
		"RELEASE_LOCK PG_ADVISORY_UNLOCK PG_ADVISORY_UNLOCK_SHARED":     fact.Unlocks | fact.Advisory,
		"NEXTVAL":    fact.Counts,
		"SET_CONFIG": fact.Configures,
	})
	// rewordings may turn the yes of a locking function into a no.
	rewordings = scan.Words("NOT CASE IF ! = < > IS")
	// evaluatingVerbs begin the statements, besides dataVerbs, that compute their expressions at once.
	evaluatingVerbs = scan.Words("SET DECLARE COPY EXPLAIN")
	limits          = scan.Words("LIMIT FETCH OFFSET")
)

// addFunctions adds what the functions of the statement do. One that is not built in may do anything.
// It must run after addTables, which finds the names that only look like functions.
func (r *reading) addFunctions() {
	evaluates := dataVerbs.Find(r.verb.text) != "" || evaluatingVerbs.Find(r.verb.text) != ""
	for i := range r.tokens {
		if !r.isCall(i) {
			continue
		}
		if effect := scan.LookUp(effects, r.function(i)); effect != 0 {
			r.facts.Does |= effect | rewording(r.tokens, i)
		} else if evaluates && !r.isBuiltIn(i) {
			r.facts.Does |= fact.Unknown
		}
	}
}

// isCall reports whether the token with an index names a function that is called.
func (r *reading) isCall(i int) bool {
	if r.at(i).kind != word || !r.at(i+1).is("(") {
		return false
	}
	first := i
	for r.at(first - 1).is(".") {
		first -= 2
	}
	before := r.at(first - 1)
	isCast := before.is(":") && r.at(first-2).is(":")
	isTypeOrAlias := isCast || before.is("AS")
	return !isTypeOrAlias && !r.declared[i] && !r.isOneOf(i, syntax)
}

// function returns the name of the function at an index, or nil if its schema shows that it is not built in.
func (r *reading) function(i int) []byte {
	if schema := r.qualifier(i); schema != "" && !strings.EqualFold(schema, "pg_catalog") {
		return nil
	}
	return bytes.Trim(r.at(i).text, "\"`")
}

// isBuiltIn reports whether the function at an index is known to use no table.
func (r *reading) isBuiltIn(i int) bool {
	name := r.function(i)
	return scalars.Find(name) != "" || aggregates.Find(name) != "" || scan.LookUp(effects, name) != 0
}

// rewording returns Unclear if a statement may negate the result of the locking function at t[i].
func rewording(t []token, i int) fact.Does {
	next := i + 2 + outside(t[i+1:], ")")
	if rewordings.Find(t[1].text) != "" || next < len(t) && rewordings.Find(t[next].text) != "" {
		return fact.Unclear
	}
	return 0
}

// reduces reports whether the result may stand for rows that it does not list. See [fact.Reduces].
func (r *reading) reduces() bool {
	isOrdered := false
	for i, t := range r.tokens {
		isOrdered = isOrdered || (t.is("ORDER") && r.at(i+1).is("BY"))
		isAggregate := r.isCall(i) && aggregates.Find(r.function(i)) != ""
		isWindow := t.is("OVER") && r.at(i-1).is(")")
		picksFromGroups := t.is("DISTINCT") && r.at(i+1).is("ON")
		picksByOrder := isOrdered && r.isOneOf(i, limits)
		picksRows := picksFromGroups || picksByOrder || t.is("OFFSET")
		if isAggregate || isWindow || picksRows {
			return true
		}
	}
	return false
}
