package servicelog

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

func newRow(table, column, value string) Row {
	return Row{Table: table, Change: Added, Values: map[string]string{column: value}}
}

// send appends a call on a table to the story.
func (l *Log) send(by string, does fact.Does, table string) *Call {
	at := int64(20 + len(l.Calls))
	c := &Call{Copy: by, Protocol: "PostgreSQL", Objects: []string{table}, Sent: at, Answered: at, Facts: named(does.String() + table)}
	c.Does = does
	c.Says = fact.Positive
	c.Interpret()
	l.Calls = append(l.Calls, c)
	return c
}

// withSurplus returns a sale that has further rows.
func withSurplus(first, second Answer, rows ...Row) *Log {
	l := sale(first, second)
	l.Rows = slices.Concat(l.Rows, rows)
	return l
}

// twoEntries returns a story of two requests that each add a row to entries. A serial run gives the rows the values serial.
func twoEntries(serial, now [2]string) *Log {
	rows := func(values [2]string) []Row {
		return []Row{order, newRow("entries", "n", values[0]), order, newRow("entries", "n", values[1])}
	}
	l := sale(created, created)
	l.Serial[1].Rows = rows(serial)[:2]
	l.Serial[2] = Serial{Order: []int{0, 0}, Answers: []Answer{created, created}, Rows: rows(serial)}
	l.Rows = rows(now)
	l.send("B", fact.Writes, "entries")
	return l
}

func TestIgnorable(t *testing.T) {
	audit := newRow("audit", "status", "409")
	audited := func() *Log { return withSurplus(created, busy, audit) }
	retried := func() *Log { return twoEntries([2]string{"0", "0"}, [2]string{"0", "1"}) }
	twice := func() *Log { return withSurplus(created, created, order) }
	readsAround := func(l *Log) {
		l.send("A", fact.Reads, "accounts")
		l.send("B", fact.Writes, "accounts")
	}
	interrupt := func(l *Log) {
		l.Incidents = []Incident{{Kind: LostAnswer}}
		l.Requests[0].Unfinished = true
	}
	for name, c := range map[string]struct {
		story *Log
		edit  func(*Log)
		want  string
	}{
		"a log of refusals":           {story: audited(), want: "audit"},
		"a log that is read":          {story: audited(), edit: func(l *Log) { l.send("A", fact.Reads, "audit") }},
		"a log that is read locked":   {story: audited(), edit: func(l *Log) { l.send("A", fact.Reads|fact.Locks|fact.RowLock, "audit") }},
		"a log that a write checks":   {story: audited(), edit: func(l *Log) { l.send("A", fact.Writes|fact.Subquery, "audit") }},
		"the order of a refused sale": {story: withSurplus(created, busy, order)},
		"four tables":                 {story: withSurplus(created, busy, audit, newRow("a", "n", "1"), newRow("b", "n", "1"), newRow("c", "n", "1"))},

		"a draft after a fault":         {story: withSurplus(failed, created, newRow("drafts", "n", "1")), edit: interrupt, want: "drafts"},
		"a second order after a fault":  {story: withSurplus(failed, created, order), edit: interrupt},
		"a second charge after a fault": {story: withSurplus(failed, created, charge), edit: interrupt},

		"a POST succeeds twice":   {story: twice()},
		"a DELETE succeeds twice": {story: twice(), edit: func(l *Log) { l.Requests[0].Method = http.MethodDelete }, want: "orders"},
		"a DELETE charges twice":  {story: withSurplus(created, created, charge), edit: func(l *Log) { l.Requests[0].Method = http.MethodDelete }},

		"a count of retries": {story: retried(), want: "entries.n", edit: func(l *Log) {
			readsAround(l)
			l.send("A", fact.Reads, "accounts")
			l.send("A", fact.Writes, "entries")
		}},
		"a value from a stale read": {story: retried(), edit: func(l *Log) {
			readsAround(l)
			l.send("A", fact.Writes, "entries")
		}},
		"a column in a condition": {story: retried(), edit: func(l *Log) { l.send("A", fact.Writes, "entries").Sought = []string{"n"} }},
		"a value in a cache":      {story: retried(), edit: func(l *Log) { l.Calls[0].Protocol = "Redis" }},
		"one number in two rows":  {story: twoEntries([2]string{"1", "2"}, [2]string{"1", "1"})},

		"a lost update of a value in memory": {story: sale(created, created), edit: func(l *Log) {
			l.Serial[2] = Serial{Order: []int{0, 0}, Answers: []Answer{created, created}, Rows: []Row{order, order, stock("-1")}}
			l.Rows = []Row{order, order, stock("0")}
			l.send("A", fact.Writes, "items")
		}},
	} {
		if c.edit != nil {
			c.edit(c.story)
		}
		if c.story.Harm() == nil {
			t.Errorf("%s: the story has no harm", name)
		}
		if got := strings.Join(c.story.Ignorable(), ","); got != c.want {
			t.Errorf("%s: the entries are %q, want %q", name, got, c.want)
		}
	}
}
