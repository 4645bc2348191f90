package learn

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

func newService() *Model { return New(&program.Config{}, strings.Clone) }

func TestBeginResetsTheModelInPlace(t *testing.T) {
	m := newService()
	withRole := m.WithRole
	m.roles.learn(nil, insert(1), servicelog.Locks, 0)
	if got := withRole(*insert(1)).Role; got != servicelog.Locks {
		t.Errorf("the learnt role is %q", got)
	}
	if err := m.Learn(Begin{Titles: []string{"buy"}}); err != nil {
		t.Fatal(err)
	}
	if got := withRole(*insert(1)).Role; got != servicelog.Writes {
		t.Errorf("the role after Begin is %q", got)
	}
}

func TestMergedNotesHaveNoDuplicates(t *testing.T) {
	var all Notes
	all = all.Merge(Notes{lines: []string{"a", "b"}})
	all = all.Merge(Notes{lines: []string{"b", "c"}})
	if got := all.Lines(); !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("the lines are %q", got)
	}
}

func TestUnreleasedIgnoresTheCaseOfTablesButNotOfKeys(t *testing.T) {
	for protocol, want := range map[string]bool{"PostgreSQL": true, "Redis": false} {
		lock := insert(1)
		lock.Protocol = protocol
		lock.Does = fact.Locks
		unreleased := newService().Unreleased(servicelog.Calls{lock})
		if got := unreleased(contents.Change{Table: "Jobs", Left: time.Second}); got != want {
			t.Errorf("%s: got %v", protocol, got)
		}
	}
}
