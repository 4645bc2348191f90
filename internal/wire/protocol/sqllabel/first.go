package sqllabel

// First returns the first n statements in sql, each with its semicolon. Empty statements do not count.
func (d Dialect) First(sql []byte, n int) []byte {
	end := 0
	tokens := d.tokens(sql)
	for i, t := range tokens {
		endsStatement := t.is(";") && i > 0 && !tokens[i-1].is(";")
		if endsStatement && n > 0 {
			n--
			end = cap(sql) - cap(t.text) + 1 // the text of a token is a slice of sql
		}
	}
	return sql[:end]
}
