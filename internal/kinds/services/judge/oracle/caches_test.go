package oracle

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// withKeys returns a run of n debits that has added expiring keys. Each key is "NAME=VALUE", or "NAME/MEMBER=VALUE".
func withKeys(n int, keys string) learn.Run {
	run := debit(n, fact.Positive, make([]string, n)...)
	for key := range strings.FieldsSeq(keys) {
		name, value, _ := strings.Cut(key, "=")
		name, member, isMember := strings.Cut(name, "/")
		row := contents.Row{"key": name, "value": value}
		if isMember {
			row["member"] = member
		}
		run.Changes = append(run.Changes, contents.Change{
			Table: contents.Pattern(name), Key: []string{"key", "member"}, New: row, Expires: true, Left: time.Hour,
		})
	}
	return run
}

func TestAStoryMayHaveTheKeysOfAnyEqualRun(t *testing.T) {
	for name, c := range map[string]struct {
		once                  []string // the serial runs of one request
		twice, passes, damage []string // the serial runs and the stories of two requests
	}{
		"a cached key beside generated keys": {
			twice:  []string{"m:1=x m:11=x m:12=x", "m:13=x m:14=x", "m:15=x m:16=x"},
			passes: []string{"m:21=x m:22=x", "m:1=x m:21=x m:22=x"},
			damage: []string{"m:21=x m:22=y", "m:1=x m:21=x m:22=x m:23=x"},
		},
		"entries that end at different times": {
			twice:  []string{"rates=x", "flags=y", ""},
			passes: []string{"", "rates=x flags=y"},
			damage: []string{"rates=y"},
		},
		"an entry with a generated value": {
			twice:  []string{"", "rates=x,71", "rates=x,72"},
			passes: []string{"rates=x,73"},
			damage: []string{"rates=y,73"},
		},
		"a lost update of a counter with the pattern of the cache": {
			once:   []string{"k:2=1", "k:1=x k:2=1"},
			twice:  []string{"k:2=2", "k:1=x k:2=2"},
			passes: []string{"k:1=x k:2=2"},
			damage: []string{"k:2=1", "k:1=x k:2=1"},
		},
		"a lock or an idempotency key stays": {
			twice:  []string{"", "k:1=x"},
			damage: []string{"k:2=x", "k:1=pending", "lock=x"},
		},
		"a stale fill follows the invalidation": {
			once:   []string{"", "balance=100"},
			twice:  []string{""},
			damage: []string{"balance=100"},
		},
		"a stale fill replaces the new value": {
			once:   []string{"", "balance=100"},
			twice:  []string{"", "balance=30"},
			passes: []string{"balance=30"},
			damage: []string{"balance=100"},
		},
		"a hash loses a member": {
			twice:  []string{"", "h/a=x h/b=y"},
			passes: []string{"h/a=x h/b=y"},
			damage: []string{"h/a=x"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var runs []learn.Run
			if c.once == nil {
				c.once = []string{""}
			}
			for n, all := range [][]string{c.once, c.twice} {
				for _, keys := range all {
					runs = append(runs, withKeys(n+1, keys))
				}
			}
			m := modelOf(t, learn.Profile{}, runs...)
			for _, keys := range slices.Concat(c.passes, c.damage) {
				got := New(m).Log(&Story{Run: withKeys(2, keys)}).Explained()
				if got != slices.Contains(c.passes, keys) {
					t.Errorf("%q: explained is %v", keys, got)
				}
			}
			if notes := strings.Join(m.Notes().Lines(), "\n"); !strings.Contains(notes, "not compared: which expiring keys of") {
				t.Errorf("the notes are %q", notes)
			}
		})
	}
}

func TestExpiringKeysAreNoCacheWithoutOtherData(t *testing.T) {
	onlyKeys := func(keys string) learn.Run {
		run := withKeys(1, keys)
		run.Changes = run.Changes[1:]
		return run
	}
	m := modelOf(t, learn.Profile{}, onlyKeys("m:1=x m:11=x"))
	if err := m.Learn(learn.Repeat{Run: onlyKeys("m:12=x")}); learn.DifferenceIn(err) == "" {
		t.Errorf("the error is %v", err)
	}
}

func TestARowDoesNotDependOnTheKeyThatCachesIt(t *testing.T) {
	run := func(id, keys string) learn.Run {
		run := withKeys(1, keys)
		run.Changes[0] = contents.Change{Table: "debits", Key: []string{"id"}, New: contents.Row{"id": id}}
		return run
	}
	o := New(modelOf(t, learn.Profile{}, run("11", "cache:11=x"), run("12", "cache:12=x")))
	for keys, want := range map[string]bool{"cache:13=x": true, "": true, "cache:14=x": false} {
		if got := o.Log(&Story{Run: run("13", keys)}).Explained(); got != want {
			t.Errorf("%q: explained is %v", keys, got)
		}
	}
}

func TestNewCopiesDecideAboutASurplusKey(t *testing.T) {
	for onNewCopies, want := range map[string]bool{"rates=x": true, "rates=y": false, "": false} {
		m := modelOf(t, learn.Profile{}, withKeys(1, ""), withKeys(2, ""))
		o := New(m)
		story := &Story{Run: withKeys(2, "rates=x")}
		for runs := 0; m.Serials.OrderForNewCopies(o.Log(story)) != nil; runs++ {
			err := m.Learn(learn.Repeat{Run: withKeys(2, onNewCopies), OnNewCopies: true})
			if err != nil || runs == 2 {
				t.Fatalf("%q: run %d has the error %v", onNewCopies, runs+1, err)
			}
		}
		if got := o.Log(story).Explained(); got != want {
			t.Errorf("%q: explained is %v", onNewCopies, got)
		}
	}
}
