package plan

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
)

func TestRoundsWaitForEarlierOnesOfTheirRoutes(t *testing.T) {
	var s Schedule
	add := func(name string, kind candidate.Type, routeNames ...string) {
		c := candidate.Candidate{Name: name, Type: kind}
		for _, route := range routeNames {
			c.Operations = append(c.Operations, &routes.Operation{Route: route})
		}
		s.Add(c, false)
	}
	add("a", candidate.Self, "a")
	add("a.2", candidate.Self, "a")
	add("b", candidate.Self, "b")
	add("last-a", candidate.LastUnit, "a")
	add("last-b", candidate.LastUnit, "b")
	add("a+b", candidate.Pair, "a", "b")
	add("a+c", candidate.Pair, "a", "c")
	add("c+d", candidate.Pair, "c", "d")

	for _, want := range []string{"a a.2 b c+d", "last-a last-b", "a+b a+c", ""} {
		var open []Round
		var names []string
		for {
			r, ok := s.Take(false, open, func(Round) bool { return true })
			if !ok {
				break
			}
			open = append(open, r)
			names = append(names, r.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%q are open at once, want %q", got, want)
		}
	}
}
