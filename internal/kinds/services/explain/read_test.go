package explain

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestWhichReadDecides(t *testing.T) {
	for name, c := range map[string]struct {
		opens     servicelog.Role
		generated bool
		harmless  [4]uint32 // the failed story has the result 1 for each call
		want      int
	}{
		"the opening read":               {opens: servicelog.Reads, harmless: [4]uint32{2, 2, 1, 1}, want: 0},
		"a read in the same snapshot":    {opens: servicelog.Locks, harmless: [4]uint32{1, 1, 2, 1}, want: 2},
		"a read that is sent with it":    {opens: servicelog.Reads, harmless: [4]uint32{1, 2, 2, 1}, want: 1},
		"a generated value may decide":   {opens: servicelog.Reads, generated: true, harmless: [4]uint32{1, 2, 1, 1}, want: 0},
		"a commit opens the window":      {opens: servicelog.Commits, harmless: [4]uint32{1, 2, 1, 1}, want: 0},
		"the change is after the window": {opens: servicelog.Reads, harmless: [4]uint32{1, 1, 1, 2}, want: 0},
		"the results are not known":      {opens: servicelog.Reads, want: 0},
	} {
		var calls servicelog.Calls
		harmless := map[servicelog.Place]uint32{}
		for n, result := range c.harmless {
			call := &servicelog.Call{Number: n + 1, Role: servicelog.Reads, Facts: servicelog.Facts{Result: 1}}
			calls = append(calls, call)
			harmless[call.Place()] = result
		}
		calls[0].Role = c.opens
		calls[0].Generated = c.generated
		window := servicelog.Window{Opens: calls[0].Place(), Closes: calls[2].Place()}
		if got := decidingRead(calls, window, harmless); got != calls[c.want].Place() {
			t.Errorf("%s: got call %d, want %d", name, got.Number-1, c.want)
		}
	}
}
