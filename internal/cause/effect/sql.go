package effect

import (
	"regexp"
	"strings"
)

var (
	sqlVerbs = words(map[string]Does{
		"SELECT": Reads, "INSERT": Takes | Guarded, "REPLACE": Takes, "UPDATE": Updates | Guarded, "DELETE": Deletes | Guarded,
		"BEGIN START": Begins, "COMMIT ROLLBACK END": Ends, "SET CREATE PREPARE DEALLOCATE CLOSE SYNC PING DESCRIBE CANCEL": 0,
	})
	sqlLocks   = regexp.MustCompile(`\b(PG_(TRY_)?ADVISORY_(XACT_)?LOCK(_SHARED)?|GET_LOCK)\(`)
	sqlUnlocks = regexp.MustCompile(`\b(PG_ADVISORY_UNLOCK(_SHARED)?|RELEASE_LOCK)\(`)
	// byOneColumn matches the end of a statement whose only condition compares a column with a value.
	byOneColumn = regexp.MustCompile(` WHERE \(?([\w.]+) ?= ?(…|\?|\$\d+)\)?$`)
	byValue     = regexp.MustCompile(`([\w.]+) ?(?:=| IN ?\(| LIKE ) ?(?:…|\?|\$\d+)`)
	// ownerColumn matches the names of columns that tell the holders apart.
	ownerColumn = regexp.MustCompile(`TOKEN|OWNER|HOLDER|UUID|VALUE|SESSION|CLIENT|WORKER|_BY$`)
	upsert      = regexp.MustCompile(`(DO UPDATE|DUPLICATE KEY UPDATE) (.*)`)
	condition   = regexp.MustCompile(`\b(WHERE|CASE|IF|RETURNING)\b|^…$`)
	changedRows = regexp.MustCompile(`^(?:(?:INSERT 0|UPDATE|DELETE|MERGE) (\d+)|OK|OK, (\d+) rows?)$`)
)

func sql(request, answer string) (e Effect) {
	statements := strings.Split(strings.ToUpper(request), "; ")
	for _, s := range statements {
		e.Does |= statement(s)
	}
	rows := changedRows.FindStringSubmatch(answer)
	switch {
	case strings.HasPrefix(answer, "ERROR"), strings.HasPrefix(answer, "FATAL"):
		e.Outcome = Error
	case len(statements) > 1:
	case rows != nil && strings.Trim(rows[1]+rows[2], "0") != "", answer == "1 row: true", answer == "1 row: 1":
		e.Outcome = Yes
	case rows != nil, answer == "1 row: false", answer == "1 row: 0", answer == "1 row: NULL":
		e.Outcome = No
	case answer == "1 row" && e.Any(Session): // the functions that wait return nothing
		e.Outcome = Yes
	}
	return e
}

func statement(s string) Does {
	verb, _, _ := strings.Cut(s, " ")
	does := lookUp(sqlVerbs, verb)
	_, conditions, _ := strings.Cut(s, " WHERE ")
	if compared := byValue.FindAllStringSubmatch(conditions, -1); does.Any(Updates|Deletes) && len(compared) == 1 && !ownerColumn.MatchString(compared[0][1]) && !strings.Contains(s, "CASE ") && !strings.Contains(s, "IF(") {
		does |= Anonymous
	}
	alone, update := byOneColumn.MatchString(s), upsert.FindStringSubmatch(s)
	switch {
	case does == 0, s == "SELECT 1":
		return 0
	case sqlLocks.MatchString(s) && strings.Contains(s, "_SHARED("):
		return Takes | Guarded | Session | Shared
	case sqlLocks.MatchString(s) && strings.Contains(s, "_XACT_"):
		return Takes | Guarded | Session | UntilCommit
	case sqlLocks.MatchString(s):
		return Takes | Guarded | Session
	case sqlUnlocks.MatchString(s):
		return Deletes | Guarded | Session
	case does == Reads && strings.Contains(s, " FOR "):
		return LocksRows | Opaque
	case does == Reads && !strings.Contains(s, " FROM "): // it calls a function
		return Opaque
	case does.Any(Anonymous) && alone && strings.Count(s, " WHERE ") == 1:
		return does &^ Guarded
	case does.Any(Takes) && update != nil && !condition.MatchString(update[2]):
		return Takes
	}
	return does
}
