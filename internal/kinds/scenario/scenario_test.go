package scenario

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestTheOrderOfRepeats(t *testing.T) {
	for name, c := range map[string]struct {
		within time.Duration
		a, b   time.Duration // how long their runs take
		want   string
	}{
		"one case after the other":     {math.MaxInt64, 1, 1, "a0 a1 a2 b0 b1 b2"},
		"turns while there is time":    {8, 1, 1, "a0 b0 a1 b1 a2 b2 a3"},
		"each once, whatever it takes": {1, 99, 99, "a0 b0"},
		"only what still fits":         {9, 5, 1, "a0 b0 b1 b2"},
	} {
		test := &explore.Test{Repeats: 3, Cases: []explore.Case{{Scenario: &scenarios.Scenario{Name: "a"}}, {Scenario: &scenarios.Scenario{Name: "b"}}}}
		r, m := &rounds{Test: test, timed: c.within < math.MaxInt64, longest: make([]time.Duration, 2)}, explore.Moment{Left: c.within}
		var got []string
		for next, ok := r.next(m); ok; next, ok = r.next(m) {
			i := next.Data.(int)
			r.longest[i] = []time.Duration{c.a, c.b}[i]
			got, m.Left = append(got, fmt.Sprint(next.Scenario.Name, next.Spec.Seed)), m.Left-r.longest[i]
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: the runs and their seeds are %s, want %s", name, got, c.want)
		}
	}
}
