package effect

import (
	"regexp"
	"strings"
)

var (
	sqlVerbs = words(map[string]Does{
		"SELECT": Reads, "INSERT": Takes | Guarded, "REPLACE": Takes, "UPDATE": Updates | Guarded, "DELETE": Deletes | Guarded,
		"BEGIN START": Begins, "SET CREATE PREPARE DEALLOCATE CLOSE SYNC PING DESCRIBE CANCEL": 0,
	})
	sqlLocks   = regexp.MustCompile(`\b(PG_(TRY_)?ADVISORY_(XACT_)?LOCK(_SHARED)?|GET_LOCK)\(`)
	sqlUnlocks = regexp.MustCompile(`\b(PG_ADVISORY_UNLOCK(_SHARED)?|RELEASE_LOCK)\(`)
	// ending matches the statements that certainly end a transaction. Its group shows that the next one begins.
	ending = regexp.MustCompile(`^(?:COMMIT|END|ROLLBACK)(?: WORK| TRANSACTION)?(?: AND NO CHAIN|( AND CHAIN))?$`)
	// reworded matches a statement that may turn the yes of a locking function into a no.
	reworded = regexp.MustCompile(`^SELECT (NOT|CASE|IF|!)|_(UN)?LOCK(_SHARED)?\((?:[^()]|\([^()]*\))*\) ?([=<>!]|IS )`)
	// byOneColumn matches the end of a statement whose only condition compares a column with a value.
	byOneColumn = regexp.MustCompile(` WHERE \(?([\w.]+) ?= ?(…|\?|\$\d+)\)?$`)
	byValue     = regexp.MustCompile(`([\w.]+) ?(?:=| IN ?\(| LIKE ) ?(?:…|\?|\$\d+)`)
	// ownerColumn matches the names of columns that tell the holders apart.
	ownerColumn = regexp.MustCompile(`TOKEN|OWNER|HOLDER|UUID|VALUE|SESSION|CLIENT|WORKER|_BY$`)
	upsert      = regexp.MustCompile(`(DO UPDATE|DUPLICATE KEY UPDATE) (.*)`)
	condition   = regexp.MustCompile(`\b(WHERE|CASE|IF|IFNULL|COALESCE|RETURNING)\b|^…$`)
	choice      = regexp.MustCompile(`\b(CASE |IF ?\()`)
	changedRows = regexp.MustCompile(`^(?:(?:INSERT 0|UPDATE|DELETE|MERGE) (\d+)|OK|OK, (\d+) rows?( .*unchanged)?)$`)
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
	case len(statements) > 1, e.Any(Session) && reworded.MatchString(statements[0]):
	case rows != nil && rows[3] == " unchanged" && choice.MatchString(statements[0]):
		e.Does, e.Outcome = e.Does|Recounts, No
	case rows != nil && rows[3] == " added or unchanged" && e.Any(Guarded):
		e.Does |= Recounts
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
	if end := ending.FindStringSubmatch(s); end != nil && end[1] != "" {
		return Ends | Begins
	} else if end != nil {
		return Ends
	}
	verb, _, _ := strings.Cut(s, " ")
	does := lookUp(sqlVerbs, verb)
	_, conditions, _ := strings.Cut(s, " WHERE ")
	if compared := byValue.FindAllStringSubmatch(conditions, -1); does.Any(Updates|Deletes) && len(compared) == 1 && !ownerColumn.MatchString(compared[0][1]) && !choice.MatchString(s) {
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
	case does.Any(Takes) && update != nil && !condition.MatchString(update[2]) && !keepsRow(update[2]):
		return Takes
	}
	return does
}

// keepsRow reports whether a list of assignments only gives columns their own values.
func keepsRow(assignments string) bool {
	for assignment := range strings.SplitSeq(strings.ReplaceAll(assignments, " ", ""), ",") {
		column, value, _ := strings.Cut(assignment, "=")
		if value != column {
			return false
		}
	}
	return true
}
