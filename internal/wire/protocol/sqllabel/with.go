package sqllabel

import "strings"

// namedQuery is a query of a WITH clause. Between the tokens from and until, its name hides a table with that name.
type namedQuery struct {
	name        string
	from, until int
}

// findNamedQueries notes the queries of all WITH clauses.
func (r *reading) findNamedQueries() {
	for i, t := range r.tokens {
		if t.is("WITH") {
			r.addNamedQueries(i)
		}
	}
}

// addNamedQueries notes the queries of a clause such as "WITH RECURSIVE a (n) AS NOT MATERIALIZED (…), b AS (…)".
func (r *reading) addNamedQueries(with int) {
	name := with + 1
	isRecursive := r.at(name).is("RECURSIVE")
	if isRecursive {
		name++
	}
	for body := r.bodyOf(name); body > 0; body = r.bodyOf(name) {
		end := r.next(body)
		query := namedQuery{name: r.at(name).unquoted(), from: end, until: r.endOfParentheses(end)}
		if isRecursive {
			query.from = with
		}
		r.queries = append(r.queries, query)
		r.declared[name] = true
		if !r.at(end).is(",") {
			return
		}
		name = end + 1
	}
}

// bodyOf takes the index of name in "name AS (query)", and returns the index of the parenthesis before the query.
// It returns 0 if the tokens have another form.
func (r *reading) bodyOf(name int) int {
	i := name + 1
	if r.at(i).is("(") {
		i = r.next(i)
	}
	if r.at(name).kind != word || !r.at(i).is("AS") {
		return 0
	}
	for r.at(i).is("AS") || r.at(i).is("NOT") || r.at(i).is("MATERIALIZED") {
		i++
	}
	if !r.at(i).is("(") {
		return 0
	}
	return i
}

// endOfParentheses returns the index at which the parentheses around an index close, or the number of tokens.
func (r *reading) endOfParentheses(i int) int {
	for i < len(r.tokens) && !r.at(i).is(")") {
		i = r.next(i)
	}
	return i
}

// isNamedQuery reports whether the name at an index stands for a query of a WITH clause.
func (r *reading) isNamedQuery(i int) bool {
	name := r.at(i).unquoted()
	for _, query := range r.queries {
		if query.from <= i && i < query.until && strings.EqualFold(query.name, name) {
			return true
		}
	}
	return false
}
