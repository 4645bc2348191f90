package normalize

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestCutIntoWords(t *testing.T) {
	for _, c := range []struct {
		text  string
		grain int
		shape string // with _ for a hole
	}{
		{text: "order/7 costs 1.50", shape: "_/_ _ _"},
		{text: "payouts/W3MC,70", shape: "_,_"},
		{text: "at 2040-01-31 10:00:00+01", shape: "_ _"},
		{text: "Tue, 31 Jan 2040 10:00:00 GMT", shape: "_"},
		{text: "id:123e4567-e89b-12d3-a456-426614174000", shape: "_:_"},
		{text: "a-1,b2", grain: 0, shape: "_-_,_"},
		{text: "a-1,b2", grain: 1, shape: "_,_"},
		{text: "a-1,b2", grain: 2, shape: "_"},
	} {
		shape, _ := cut(c.text, c.grain)
		if got := strings.ReplaceAll(shape, hole, "_"); got != c.shape {
			t.Errorf("%q at grain %d: got %q, want %q", c.text, c.grain, got, c.shape)
		}
	}
}

func TestSpellingsOfOneTime(t *testing.T) {
	for _, value := range []string{
		"1800000000",
		"1800000000000",
		"2027-01-15T08:00:00Z",
		"2027-01-15 09:00:00+01",
		"2027-01-15 08:00:00",
		"Fri, 15 Jan 2027 08:00:00 GMT",
	} {
		if got, ok := timeOf(value, now); !ok || !got.Equal(now) {
			t.Errorf("%s: got %v, want %v", value, got, now)
		}
	}
}

func TestWhichTablesAnIgnoreEntryCovers(t *testing.T) {
	for table, want := range map[string]bool{"jobs": true, "Jobs": true, "queue.jobs": true, "jobs_done": false} {
		if got := newIgnore("jobs").matches(contents.Change{Table: table}, "state"); got != want {
			t.Errorf("%s: got %v, want %v", table, got, want)
		}
	}
}

func TestCallsAndRowsMaySpellATableDifferently(t *testing.T) {
	u := uses{}
	u.LearnCalls(calls(`UPDATE "Accounts" SET n = n + 1`))
	for table, want := range map[string]bool{"accounts": true, `"Accounts"`: true, `bank."Accounts"`: true, "ledger": false} {
		if got := u.does(contents.Change{Table: table}, "n", moves); got != want {
			t.Errorf("%s: got %v, want %v", table, got, want)
		}
	}
}
