package sqllabel

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

var (
	tablePrefixes = scan.Words("IF NOT EXISTS ONLY IGNORE LOW_PRIORITY HIGH_PRIORITY DELAYED LATERAL TABLE TABLES")
	joins         = scan.Words("JOIN STRAIGHT_JOIN")
	tableNouns    = scan.Words("TABLE TABLES")
	subqueries    = scan.Words("SELECT WITH VALUES TABLE")
	// fromVerbs have a FROM that names tables. Any other FROM in parentheses belongs to a function, such as extract.
	fromVerbs = scan.Words("SELECT UPDATE DELETE")
	// listEnds are the words that end a list of tables.
	listEnds = scan.Words(`WHERE GROUP HAVING WINDOW ORDER LIMIT OFFSET FETCH UNION INTERSECT EXCEPT RETURNING SET INTO
		SELECT VALUES UPDATE DELETE FROM`)
	// afterTable are the other words that may follow a table without being its alias.
	afterTable = scan.Words(`ON USING JOIN STRAIGHT_JOIN INNER LEFT RIGHT FULL CROSS NATURAL FOR LOCK USE FORCE IGNORE
		PARTITION TABLESAMPLE WITH`)
)

// source is a table in a list of tables.
type source struct{ name, alias string }

// addTables adds the tables that the statement names, and the verbs that write them.
func (r *reading) addTables() {
	hasVerb := []bool{!r.verb.is("COPY")} // one of fromVerbs: outside all parentheses, and in each open one
	for i, t := range r.tokens {
		level := len(hasVerb) - 1
		hasVerb[level] = hasVerb[level] || r.isOneOf(i, fromVerbs)
		switch {
		case t.is("("):
			hasVerb = append(hasVerb, false)
		case t.is(")"):
			hasVerb = hasVerb[:max(1, level)]
		case t.kind != word || r.at(i-1).is("."):
		case r.beginsWrite(i):
			r.facts.Does |= scan.LookUp(verbs, t.text)
			r.addTargets(i)
		case t.is("FROM") && hasVerb[level] && !r.at(i-1).is("DISTINCT"):
			r.add(r.list(i+1), false)
		case r.isJoin(i):
			r.add(r.item(i+1), false)
		case r.isOneOf(i, tableNouns):
			r.addAfterNoun(i)
		case t.is("INTO") && r.verb.is("SELECT") && r.dialect == PostgreSQL:
			r.facts.Does |= scan.LookUp(verbs, []byte("CREATE"))
			r.add(r.target(i+1), true)
		case t.is("INTO") && !r.verb.is("SELECT"):
			r.add(r.target(i+1), r.facts.Does.Any(fact.Writes))
		}
	}
}

func (r *reading) add(sources []source, written bool) {
	for _, s := range sources {
		r.facts.Add(s.name, written)
	}
}

// isJoin reports whether a table follows a token. None follows in "USE INDEX FOR JOIN" or "SELECT STRAIGHT_JOIN".
func (r *reading) isJoin(i int) bool {
	before := r.at(i - 1)
	isHint := before.is("FOR") || before.is("SELECT") || before.is("DISTINCT")
	return r.isOneOf(i, joins) && !isHint
}

// addAfterNoun adds the tables after the word TABLE, as in "DROP TABLE a, b" or "INSERT INTO a TABLE b".
func (r *reading) addAfterNoun(i int) {
	if dataVerbs.Find(r.verb.text) != "" {
		r.add(r.item(i+1), false)
		return
	}
	r.addNames(i+1, r.facts.Does.Any(fact.Writes))
}

// addNames adds a list of plain names, each of which may have an alias or the mode of a lock.
func (r *reading) addNames(i int, written bool) {
	for {
		r.add(r.target(i), written)
		_, i = r.name(r.skipPrefixes(i))
		for r.at(i).kind == word && !r.verb.is("ALTER") && !r.isOneOf(i, listEnds) {
			i++
		}
		if !r.at(i).is(",") {
			return
		}
		i++
	}
}

// addTargets adds the tables of the verb at an index.
func (r *reading) addTargets(verb int) {
	switch t := r.tokens[verb]; {
	case t.is("UPDATE"):
		r.addUpdated(verb)
	case t.is("DELETE"):
		r.addDeleted(verb)
	case t.is("TRUNCATE"):
		r.addNames(verb+1, true)
	case t.is("COPY"), t.is("INSERT"), t.is("REPLACE"): // MySQL needs no INTO
		r.add(r.target(verb+1), true)
	case t.is("MERGE"):
		r.add(r.target(verb+2), true)
		r.add(r.item(r.find(verb, "USING")+1), false)
	}
}

// addUpdated adds the tables of an UPDATE. In MySQL, it may join several, and writes those whose columns it sets.
func (r *reading) addUpdated(verb int) {
	sources := r.list(verb + 1)
	if len(sources) == 0 { // a query of a WITH clause cannot hide the target
		sources = r.target(verb + 1)
	}
	if len(sources) < 2 {
		r.add(sources, true)
		return
	}
	var owners []string
	for i := r.find(verb, "SET"); i < len(r.tokens) && !r.at(i).is("WHERE"); i = r.next(i) {
		if r.at(i).is("SET") || r.at(i).is(",") {
			_, end := r.name(i + 1)
			owners = append(owners, r.qualifier(end-1))
		}
	}
	r.addChosen(sources, owners)
}

// addDeleted adds the tables of "DELETE FROM a", "DELETE FROM a USING b", and MySQL's "DELETE a FROM a JOIN b".
func (r *reading) addDeleted(verb int) {
	from := r.find(verb, "FROM")
	using := r.find(from, "USING")
	switch {
	case r.dialect == PostgreSQL:
		r.add(r.target(from+1), true)
		r.add(r.list(using+1), false)
	case len(r.chosenBetween(verb, from)) > 0:
		r.addChosen(r.list(from+1), r.chosenBetween(verb, from))
	case using < len(r.tokens):
		r.addChosen(r.list(using+1), r.chosenBetween(from, using))
		for i := from; i < using; i++ {
			r.declared[i+1] = true
		}
	default:
		r.add(r.target(from+1), true)
	}
}

// chosenBetween returns the tables or aliases of a list such as "a.*, shop.b" between two indexes.
func (r *reading) chosenBetween(start, end int) (names []string) {
	for i := start + 1; i < end; i++ {
		isSchema := r.at(i+1).is(".") && r.at(i+2).kind == word
		isOption := r.isOneOf(i, tablePrefixes) || r.at(i).is("QUICK")
		if r.at(i).kind == word && !isSchema && !isOption {
			names = append(names, r.at(i).unquoted())
		}
	}
	return names
}

// addChosen adds sources, of which those with a chosen name or alias are written. If a choice fits none, all may be written.
func (r *reading) addChosen(sources []source, chosen []string) {
	isUnclear := len(chosen) == 0 || slices.ContainsFunc(chosen, func(name string) bool {
		return !slices.ContainsFunc(sources, func(s source) bool { return s.isCalled(name) })
	})
	for _, s := range sources {
		r.facts.Add(s.name, isUnclear || slices.ContainsFunc(chosen, s.isCalled))
	}
}

func (s source) isCalled(name string) bool {
	if s.alias != "" {
		return strings.EqualFold(s.alias, name)
	}
	return strings.EqualFold(s.name, name)
}

// find returns the index of a keyword that follows an index within the same parentheses, or the number of tokens.
func (r *reading) find(i int, keyword string) int {
	for ; i < len(r.tokens) && !r.at(i).is(")"); i = r.next(i) {
		if r.at(i).is(keyword) && !r.at(i-1).is(".") {
			return i
		}
	}
	return len(r.tokens)
}

// list returns the tables of a list such as "a AS x JOIN b ON …, (c JOIN d)". It does not look into subqueries.
func (r *reading) list(i int) []source {
	sources := r.item(i)
	for ; i < len(r.tokens) && !r.endsList(i); i = r.next(i) {
		if r.at(i).is(",") || r.isJoin(i) {
			sources = append(sources, r.item(i+1)...)
		}
	}
	return sources
}

func (r *reading) endsList(i int) bool {
	locksRows := r.at(i).is("FOR") && r.isOneOf(i+1, rowLockModes)
	beginsClause := r.isOneOf(i, listEnds) && !r.at(i-1).is("DISTINCT")
	return r.at(i).is(")") || locksRows || beginsClause
}

// item returns the tables of one item of a list. That is a table, a function, a subquery, or a list in parentheses.
func (r *reading) item(i int) []source {
	i = r.skipPrefixes(i)
	if r.at(i).is("ROWS") && r.at(i+1).is("FROM") {
		return nil
	}
	if r.at(i).is("(") {
		r.alias(r.next(i))
		if r.isOneOf(i+1, subqueries) {
			return nil
		}
		return r.list(i + 1)
	}
	name, end := r.name(i)
	if name == "" || r.declared[i] {
		return nil
	}
	if r.at(end).is("(") {
		r.alias(r.next(end))
		if r.isBuiltIn(end - 1) {
			return nil
		}
		return []source{{name: name}}
	}
	alias := r.alias(end)
	isDual := r.dialect == MySQL && r.at(i).is("DUAL")
	if end == i+1 && (isDual || r.isNamedQuery(i)) {
		return nil
	}
	return []source{{name: name, alias: alias}}
}

// target returns the table at an index where no function or subquery can stand, so that parentheses hold its columns.
func (r *reading) target(i int) []source {
	i = r.skipPrefixes(i)
	name, end := r.name(i)
	if name == "" || r.at(i).is("INTO") {
		return nil
	}
	if r.at(end).is("(") {
		r.declared[end-1] = true
	}
	return []source{{name: name}}
}

// alias returns the alias that begins at an index, or "".
func (r *reading) alias(i int) string {
	if r.at(i).is("WITH") && r.at(i+1).is("ORDINALITY") {
		i += 2
	}
	if r.at(i).is("AS") {
		i++
	} else if r.isOneOf(i, listEnds) || r.isOneOf(i, afterTable) {
		return ""
	}
	if r.at(i).kind != word {
		return ""
	}
	r.declared[i] = true
	return r.at(i).unquoted()
}

func (r *reading) skipPrefixes(i int) int {
	for r.isOneOf(i, tablePrefixes) {
		i++
	}
	return i
}

// name returns the last part of the name that begins at an index, such as public.locks, and the index after that name.
func (r *reading) name(i int) (last string, end int) {
	if r.at(i).kind != word {
		return "", i
	}
	for r.at(i+1).is(".") && r.at(i+2).kind == word {
		i += 2
	}
	return r.at(i).unquoted(), i + 1
}

// qualifier returns the table or schema that stands before the name at an index, or "".
func (r *reading) qualifier(i int) string {
	if !r.at(i - 1).is(".") {
		return ""
	}
	return r.at(i - 2).unquoted()
}
