package learn

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestCovers(t *testing.T) {
	lost := insert(2)
	lost.Lost = true
	alone := servicelog.Calls{emptyPoll(1), insert(2), insert(3)}
	for name, c := range map[string]struct {
		calls servicelog.Calls
		want  bool
	}{
		"both writes, without the read": {calls: servicelog.Calls{insert(1), insert(2)}, want: true},
		"an extra write":                {calls: servicelog.Calls{insert(1), insert(2), insert(3)}, want: true},
		"one write of two":              {calls: servicelog.Calls{insert(1)}},
		"another command":               {calls: servicelog.Calls{insert(1), work(2)}},
		"a lost reply":                  {calls: servicelog.Calls{insert(1), lost}},
	} {
		if got := Covers(c.calls, alone); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
