package learn

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestOvershoots(t *testing.T) {
	balance := func(now string) servicelog.Row {
		return servicelog.Row{
			Table:  "accounts",
			Was:    map[string]string{"balance": "100"},
			Values: map[string]string{"balance": now},
		}
	}
	usual := [][]servicelog.Row{{balance("30")}}
	for name, c := range map[string]struct {
		now    string
		queued []servicelog.Row
		want   bool
	}{
		"as in a serial run":  {now: "30"},
		"within the range":    {now: "50"},
		"below the range":     {now: "-40", want: true},
		"above the start":     {now: "170", want: true},
		"set before the work": {now: "-40", queued: []servicelog.Row{balance("-40")}},
		"not a number":        {now: "closed"},
	} {
		if got := overshoots(balance(c.now), c.queued, usual); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
