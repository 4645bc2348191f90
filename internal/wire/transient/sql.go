package transient

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

// statement is one statement of a request to a database.
type statement struct {
	fact.Does
	text    string    // without its values
	earlier fact.Does // in its transaction
}

// statementsOf returns the statements of a request, in order. It reads the decoder's text of the request, because
// the client may have prepared the statements long ago.
func statementsOf(r Request, dialect sqllabel.Dialect) (all []statement) {
	if r.Facts.Does.Any(fact.Plumbing) {
		return nil
	}
	texts := strings.Split(cmp.Or(r.Text, r.Name), "; ")
	for _, text := range texts {
		does := r.Facts.Does
		if len(texts) > 1 {
			does &= dialect.Label([]byte(text)).Facts.Does
		}
		all = append(all, statement{does, text, r.did})
		r.note(does)
	}
	return all
}

// works reports whether the statement uses a table, a lock or a function.
func (s statement) works() bool {
	return s.Any(fact.Reads | fact.Writes | fact.Locks | fact.Unlocks | fact.Counts | fact.Unknown)
}

var impatient = regexp.MustCompile(`(?i)\b(pg_try_advisory|nowait\b|skip locked\b)`)

// waits reports whether the statement may wait for a lock of another session.
func (s statement) waits() bool {
	return s.Any(fact.Writes) || s.Any(fact.Locks) && !impatient.MatchString(s.text)
}

// locksRows reports whether the statement changes or locks rows.
func (s statement) locksRows() bool { return s.Any(fact.Writes|fact.RowLock) && !s.Any(fact.Defines) }

func (s statement) waitsForRows() bool { return s.waits() && s.locksRows() }

func (s statement) commitsWrites() bool { return s.Any(fact.Commits) && s.earlier.Any(fact.Writes) }
