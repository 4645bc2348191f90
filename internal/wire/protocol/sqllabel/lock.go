package sqllabel

import (
	"bytes"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

var lockingFunctions = scan.Words("GET_LOCK PG_ADVISORY_LOCK PG_TRY_ADVISORY_LOCK")

// lockOf returns the exclusive lock that a statement takes for its session.
func lockOf(t []token) (all label.Lock) {
	for i := 0; i+1 < len(t); i++ {
		function := lockingFunctions.Find(t[i].text)
		if function == "" || !t[i+1].is("(") {
			continue
		}
		name := t[i+2 : i+1+outside(t[i+1:], ")")]
		if function == "GET_LOCK" { // a timeout follows
			name = name[:outside(name, ",")]
		}
		all = all.And(lockNamed(name, placeholders(t[:i])))
		i += len(name)
	}
	if all.Parameters != 0 {
		all.Placeholders = placeholders(t)
	}
	return all
}

// lockNamed returns the lock that some tokens name. next is the number of placeholders before them.
func lockNamed(name []token, next int) (l label.Lock) {
	for _, t := range name {
		switch {
		case t.kind == literal:
			l = l.Value(bytes.Trim(t.text, `'"`))
		case t.is("?"):
			l, next = l.Parameter(next), next+1
		case t.text[0] == '$':
			n, _ := strconv.Atoi(string(t.text[1:]))
			l = l.Parameter(n - 1)
		}
	}
	return l
}

// placeholders counts MySQL's parameters.
func placeholders(tokens []token) (n int) {
	for _, t := range tokens {
		if t.is("?") {
			n++
		}
	}
	return n
}
