package sqllabel

import (
	"strings"
	"testing"
)

func TestTextShowsConditionsWithoutValues(t *testing.T) {
	for sql, want := range map[string]string{
		"DELETE FROM locks\n\tWHERE name = 'job' -- why":       "DELETE FROM locks WHERE name = …",
		`update "locks" set ends=now()+$2 where id in (1, 2)`:  "update locks set ends=now()+$2 where id in (…, …)",
		"BEGIN; DELETE FROM l WHERE a='x'":                     "BEGIN; DELETE FROM l WHERE a=…",
		`DELETE FROM l WHERE a = 'x\' AND owner = 'y'`:         "", // the rest may be a condition
		"DELETE FROM l WHERE a" + strings.Repeat(" OR a", 300): "",
		"ALTER ROLE a PASSWORD x":                              "",
	} {
		if got := PostgreSQL.Label([]byte(sql)).Text; got != want {
			t.Errorf("%.50s: %q, want %q", sql, got, want)
		}
	}
}
