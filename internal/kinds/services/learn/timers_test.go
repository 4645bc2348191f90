package learn

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestLoopOf(t *testing.T) {
	const ms = time.Millisecond
	slowest := newService().Timers.SlowestPoll()
	for name, c := range map[string]struct {
		times           []int // in milliseconds
		digest          uint32
		interval, cycle time.Duration
	}{
		"even gaps":                      {times: []int{100, 300, 500}, interval: 200 * ms},
		"uneven gaps suggest two queues": {times: []int{100, 110, 310}, interval: 200 * ms, cycle: 600 * ms},
		"equal bytes prove one queue":    {times: []int{100, 110, 310}, digest: 7, interval: 200 * ms},
		"the clock restarts":             {times: []int{500, 700, 100, 300}, interval: 200 * ms},
		"a single poll":                  {times: []int{100}, interval: slowest},
		"a very slow timer":              {times: []int{100, 600_000}, interval: slowest},
	} {
		timers := newService().Timers
		for _, at := range c.times {
			poll := emptyPoll(at)
			poll.Digest = c.digest
			timers.add(servicelog.Calls{poll})
		}
		if got := timers.loopOf(timers.Polls[0]); got.interval != c.interval || got.cycle != c.cycle {
			t.Errorf("%s: the interval is %v, and the cycle %v", name, got.interval, got.cycle)
		}
	}
}
