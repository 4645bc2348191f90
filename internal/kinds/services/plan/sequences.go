package plan

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/scenarios"
)

// sequenceStories returns the stories in which B sends its whole sequence after A's check. In the first, A is held back
// before its last step touches any data. The others hold A within that step, which may check again without a lock.
// The clients send the same steps, so they need not change places.
func sequenceStories(p *Plan) []Story {
	first := p.Requests[0]
	if first.LastStep == 0 { // the last step makes no call that can be held back
		return nil
	}
	call := first.Steps[first.LastStep].Call
	between := Story{
		Theme:   Overtake,
		Pair:    [2]int{0, 1},
		Step:    first.LastStep,
		Summary: fmt.Sprintf("A held back between its requests, at [%s]", call.Name),
		Moves:   []scenarios.Move{move.Holding(requestTo(a, 0), call), requestTo(b, 1)},
	}
	within := slices.DeleteFunc(p.Stories(), func(s Story) bool {
		return s.Theme != Overtake || s.Pair != between.Pair || s.Step <= between.Step
	})
	return append([]Story{between}, within...)
}
