package routes

import (
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
)

// surveyed returns a catalog whose request i has sent the calls in replays[i] when it was repeated.
func surveyed(lines []string, replays ...string) *Catalog {
	catalog := catalogOf(lines...)
	catalog.Survey(catalog.Operations, 0, func(r *Request, _ time.Duration) Replay {
		replay := Replay{Status: r.Status}
		replay.Calls, replay.Changes = routestest.Calls(replays[r.Index])
		return replay
	})
	return catalog
}

func TestOperationsDifferByTheStatementsThatTheyRepeat(t *testing.T) {
	lines := []string{"- POST /rpc | 200 | limits ~accounts:1", "- POST /rpc | 200 | ~accounts:1"}
	apart := surveyed(lines, "limits ~accounts:1", "~accounts:1").Operations
	if len(apart) != 2 || apart[0].Name == apart[1].Name {
		t.Fatalf("a request with a check of its own has no operation of its own: %+v", apart)
	}
	merged := surveyed(lines, "~accounts:1", "~accounts:1").Operations
	if len(merged) != 1 || len(merged[0].Requests) != 2 || merged[0].Digest() != apart[1].Digest() {
		t.Errorf("a query that is sent only once has changed the operations: %+v", merged)
	}
}

func TestWhichWritesARepeatMayLack(t *testing.T) {
	for _, c := range []struct {
		recorded, repeated, lacks string
	}{
		{recorded: "- POST /sell | 200 | greet() ~stock:1", repeated: "~stock:1"},
		{recorded: "- POST /sell | 200 | !price:1 ~stock:1", repeated: "~stock:1"},
		{recorded: "- GET /price | 200 | !price:1"},

		// The copy remembers these requests, and leaves out their work.
		{recorded: "- POST /sell | 200 | *stock:1 +log:1", repeated: "+log:1", lacks: "SET stock:*"},
		{recorded: "- POST /code | 200 | !code:1", lacks: "SET code:*"},
		{recorded: "- POST /sell | 200 | sell() ~stock:1 +log:1", repeated: "+log:1", lacks: "SELECT sell()"},
	} {
		calls, _ := routestest.Calls(c.repeated)
		if got := surveyed([]string{c.recorded}, c.repeated).Operations[0].Lacks(calls); got != c.lacks {
			t.Errorf("%s: the repeat lacks %q, want %q", c.recorded, got, c.lacks)
		}
	}
}

func TestRemovingATransactionChangesTheDigest(t *testing.T) {
	exchanges := routestest.Exchanges("- POST /sell | 200 | ~stock:1")
	without := New(exchanges, strings.Clone).Operations[0].Digest()
	exchanges[0].Calls[0].InTransaction = true
	if New(exchanges, strings.Clone).Operations[0].Digest() == without {
		t.Error("the digests are equal")
	}
}
