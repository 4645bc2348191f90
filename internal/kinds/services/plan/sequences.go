package plan

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// sequenceStories returns the stories in which B sends its whole sequence after A's check. A is held back before its
// last step touches any data. It is also held back at that step's first write to table, because the step may check
// again without a lock. The clients send the same steps, so they need not change places.
func sequenceStories(p *Plan, table string) (all []Story) {
	first := p.Requests[0]
	add := func(step int, summary string) {
		call := first.Steps[step].Call
		all = append(all, Story{
			Theme:   Overtake,
			Pair:    [2]int{0, 1},
			Step:    step,
			Summary: fmt.Sprintf("%s [%s]", summary, call.Name),
			Moves:   []scenarios.Move{move.Holding(requestTo(a, 0), call), requestTo(b, 1)},
		})
	}
	if first.LastStep == 0 { // the last step makes no call that can be held back
		return nil
	}
	add(first.LastStep, "A delayed between its requests, at")
	for step := first.LastStep + 1; step < len(first.Steps); step++ {
		if c := first.Steps[step]; c.Role == servicelog.Writes && c.Uses(table) {
			add(step, "A delayed at")
			break
		}
	}
	return all
}
