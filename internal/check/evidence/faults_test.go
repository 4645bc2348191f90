package evidence

import (
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

// A run also heals a fault that failed. Only elsewhere may an end with other targets mean the open fault.
func TestTheEndOfAFailedFaultEndsNoOtherInARun(t *testing.T) {
	nemesis := func(at int64, typ history.Type, on string) history.Event {
		return history.Event{Time: at, Process: history.Nemesis, Type: typ, F: "pause", Value: []byte(`{"on":"` + on + `"}`)}
	}
	h := &history.History{Processes: []string{"A", "B"}, Other: []history.Event{
		nemesis(1, history.Invoke, "A"), nemesis(2, history.OK, "A"),
		nemesis(3, history.Invoke, "B"), nemesis(4, history.Fail, "B"), nemesis(5, history.Info, "B"),
	}}
	for _, capabilities := range []map[string][]string{nil, {"A": nil, "B": nil}} {
		d := readDisturbances(h, capabilities)
		if d.Frozen(0, 6, 7) != (capabilities != nil) {
			t.Errorf("with the clients %v, A's faults are %+v", capabilities, d.FaultsOf(0))
		}
	}
}
