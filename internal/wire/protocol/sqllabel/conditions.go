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
	loosenings = scan.Words("NOT LIKE ILIKE BETWEEN < > ! & @ ~ + * / %")
	truths     = scan.Words("TRUE FALSE")
)

// soughtBy returns the conditions after each WHERE of a statement. See fact.Request.Sought.
func soughtBy(t []token) (terms fact.Names) {
	for i := 0; i < len(t); i++ {
		if t[i].is("WHERE") {
			condition := t[i+1:][:endOfCondition(t[i+1:])]
			terms = terms.With(termsOf(condition)...)
			i += len(condition)
		}
	}
	return terms
}

// endOfCondition returns the number of tokens before the next clause, or before the parenthesis that ends the query.
func endOfCondition(t []token) int {
	depth := 0
	for i, x := range t {
		isKeyword := i == 0 || !t[i-1].is(".") && !t[i-1].is("DISTINCT")
		switch {
		case x.is("("):
			depth++
		case depth > 0 && x.is(")"):
			depth--
		case depth > 0:
		case x.is(")"), isKeyword && clauses.Find(x.text) != "":
			return i
		}
	}
	return len(t)
}

// termsOf returns the terms of a condition. Each part that is not understood gives fact.Further.
func termsOf(condition []token) []string {
	for len(condition) > 1 && condition[0].is("(") && outside(condition, ")") == len(condition)-1 {
		condition = condition[1 : len(condition)-1]
	}
	and := outside(condition, "AND")
	switch {
	case len(condition) == 0:
		return nil
	case outside(condition, "OR") < len(condition):
		return []string{fact.Further}
	case and < len(condition):
		return slices.Concat(termsOf(condition[:and]), termsOf(condition[and+1:]))
	case condition[0].is("NOT"):
		return []string{fact.Further}
	case slices.ContainsFunc(condition, func(t token) bool { return t.is("SELECT") }):
		return append(soughtBy(condition).List(), fact.Further)
	}
	return termsOfComparison(condition)
}

// termsOfComparison returns the terms of a condition without AND, OR and subqueries.
func termsOfComparison(t []token) []string {
	last := len(t) - 1
	at := min(outside(t, "="), outside(t, "IN"))
	switch {
	case !slices.ContainsFunc(t, isName): // such as 1 = 1
		return nil
	case last > 1 && t[last-1].is("IS") && t[last].is("NULL") && t[last-2].kind == word:
		return []string{lastWord(t[:last-1]) + fact.IsNull}
	case at == 0 || at >= last:
		return []string{fact.Further}
	}
	column, value := t[:at], t[at+1:]
	if t[at].is("=") && !slices.ContainsFunc(column, isName) { // SQLAlchemy writes "1 = team_id"
		column, value = value, column
	}
	term := operandBefore(column)
	isBareName := len(value) == 1 && isName(value[0])
	comparesColumns := isBareName || beginsWithColumn(value)
	if term == "" || comparesColumns || slices.ContainsFunc(column, isLoosening) {
		return []string{fact.Further}
	}
	// A flag and a list choose some rows of the table. They are no part of a key.
	isFlag := truths.Find(value[0].text) != ""
	hasComma := slices.ContainsFunc(value, func(x token) bool { return x.is(",") })
	isList := value[0].is("ANY") || (t[at].is("IN") && hasComma)
	if isFlag || isList || slices.ContainsFunc(value, isLoosening) {
		return []string{term, fact.Further}
	}
	return []string{term}
}

// isName reports whether a token may name a column or a function.
func isName(t token) bool { return t.kind == word && truths.Find(t.text) == "" }

func isLoosening(t token) bool { return loosenings.Find(t.text) != "" }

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
