package sqllabel

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

var (
	clauses = scan.Words("SELECT FROM JOIN GROUP HAVING ORDER LIMIT OFFSET FOR LOCK UNION RETURNING")
	// loosenings are the parts of conditions that do not require a column to have one value.
	loosenings = scan.Words("NOT LIKE ILIKE BETWEEN < > ! & @ ~")
)

// soughtBy returns the conditions after each WHERE of a statement. See fact.Request.Sought.
func soughtBy(t []token) (terms fact.Names) {
	conditions := false
	outer := []fact.Names{""} // the terms before the statement, and before each open parenthesis
	optional := 0             // the length of outer in a part that requires none of its terms, or 0
	for i := 1; i+1 < len(t); i++ {
		switch before, after := t[i-1], t[i+1]; {
		case t[i].is("WHERE"), clauses.Find(t[i].text) != "":
			conditions = t[i].is("WHERE")
		case t[i].is("("):
			if outer = append(outer, terms); optional == 0 && before.is("NOT") {
				optional = len(outer)
			}
		case t[i].is(")"):
			if outer = outer[:max(1, len(outer)-1)]; len(outer) < optional {
				optional = 0
			}
		case conditions && t[i].is("OR") && (optional == 0 || optional == len(outer)):
			terms, optional = outer[len(outer)-1].With(fact.Further), len(outer)
		case !conditions, optional > 0:
		case loosenings.Find(t[i].text) != "":
			terms = terms.With(fact.Further)
		case t[i].is("IS") && after.is("NULL") && before.kind == word:
			terms = terms.With(lastWord(t[:i]) + fact.IsNull)
		case (t[i].is("=") || t[i].is("IN")) && !beginsWithColumn(t[i+1:]):
			terms = terms.With(operandBefore(t[:i]))
		}
	}
	return terms
}

// beginsWithColumn reports whether some tokens begin with a column of a named table, as the condition of a join does.
func beginsWithColumn(t []token) bool { return len(t) > 1 && t[0].kind == word && t[1].is(".") }

// operandBefore returns the column with which some tokens end, or the call of a function on one column. Otherwise it returns "".
func operandBefore(t []token) string {
	last := len(t) - 1
	if t[last].kind == word && !t[last].is("NOT") {
		return lastWord(t)
	}
	for open := last - 1; open > 0 && t[last].is(")"); open-- {
		if t[open].is("(") && t[open-1].kind == word && t[last-1].kind == word && !slices.ContainsFunc(t[open:], func(x token) bool { return x.is(",") }) {
			return strings.ToLower(lastWord(t[:open])) + "(" + lastWord(t) + ")"
		} else if t[open].is("(") {
			break
		}
	}
	return ""
}
