package oracle

import (
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestWhichStoriesEndCleanly(t *testing.T) {
	roles := map[string]servicelog.Role{
		"begin": servicelog.Begins, "commit": servicelog.Commits, "lock": servicelog.Locks, "rowlock": servicelog.Locks, "unlock": servicelog.Unlocks,
	}
	for story, want := range map[string]bool{
		"A lock, A unlock, B lock, B unlock": true,
		"A begin, A rowlock, A commit":       true,
		"A lock":                             false,
		"A lock, B unlock":                   false,
		"A begin, B begin, B commit":         false,
		"A lock, A unlock, A kill":           false,
	} {
		var log servicelog.Log
		for step := range strings.SplitSeq(story, ", ") {
			name, action, _ := strings.Cut(step, " ")
			if action == "kill" {
				log.Incidents = []servicelog.Incident{{Copy: name, Kind: action}}
				continue
			}
			c := &servicelog.Call{Copy: name, Connection: int(name[0]), Role: roles[action], UntilCommit: action == "rowlock"}
			c.InTransaction = action == "begin" || action == "rowlock"
			log.Calls = append(log.Calls, c)
		}
		if got := EndedCleanly(&log); got != want {
			t.Errorf("%s: got %v, want %v", story, got, want)
		}
	}
}

func TestHowLongAProgramGetsToRecover(t *testing.T) {
	for name, c := range map[string]struct {
		leftover  Leftover
		succeeded bool
		ttl, want time.Duration
	}{
		"no sign of a lease":              {},
		"a lease in a row":                {leftover: Leftover{Lease: time.Second, Swept: true}, want: time.Second},
		"a stated lease":                  {leftover: Leftover{StampedLock: true}, ttl: 2 * time.Second, want: 3 * time.Second},
		"a timestamp":                     {leftover: Leftover{StampedRow: true}, want: time.Minute},
		"a timestamp that blocks nothing": {leftover: Leftover{StampedRow: true}, succeeded: true},
		"a sweeper":                       {leftover: Leftover{Swept: true}, succeeded: true, want: time.Minute},
	} {
		if got := c.leftover.RecoveryTime(&program.Config{TTL: c.ttl, Timeout: time.Minute}, c.succeeded); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
