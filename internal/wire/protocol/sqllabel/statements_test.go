package sqllabel

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

func TestStatementsInUseAreRemembered(t *testing.T) {
	var s Statements
	commit := label.Plain(label.Work, "COMMIT")
	s.Put(0, commit)
	for id := label.Hash(1); id < 5*maxStatements; id++ {
		if s.Put(id, label.Plain(label.Work, "BEGIN")); id%maxStatements == 0 && s.Get(0) != commit {
			t.Fatalf("the statement is forgotten after %d others", id)
		}
	}
	if a, b := s.Get(1), s.Get(2); a.Name != "prepared statement" || a.Shape == b.Shape {
		t.Errorf("unused statements are %+v and %+v, want a general name and two shapes", a, b)
	}
}
