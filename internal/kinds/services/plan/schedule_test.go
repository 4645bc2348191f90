package plan

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
)

func TestUrgentRoundsComeFirst(t *testing.T) {
	var s Schedule
	for _, name := range []string{"old 1", "new 1", "old 2", "new 2"} {
		s.Add(candidate.Candidate{Name: name}, strings.HasPrefix(name, "new"))
	}
	for _, want := range []string{"new 1", "new 2", "old 1", "old 2"} {
		if next, _ := s.Peek(true); next.Name != want {
			t.Errorf("got %s, want %s", next.Name, want)
		}
		s.Pop()
	}
}
