package stories

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// pace limits the number of stories in progress, so that they do not overload the machine. The
// limit rises slowly while stories run on time, and drops by a quarter when one lags.
type pace struct {
	lease   time.Duration
	alone   timing // while no other story is in progress
	stories float64
	slowed  time.Time
}

// timing is how long things took in a story.
type timing struct {
	typical time.Duration // operation
	longest time.Duration // see verdict.LongestDelay
}

func timingOf(h *history.History) timing { return timing{typicalOperation(h), verdict.LongestDelay(h)} }

// tolerance returns by how much other stories may delay the typical operation.
func tolerance(lease time.Duration) time.Duration { return lease / 8 }

// newPace chooses the first limit for the worst case: a client that needs a processor for the whole
// of each operation, as a shell script does.
func newPace(lease time.Duration, alone timing, processors int) *pace {
	perProcessor := 1 + float64(tolerance(lease))/float64(max(alone.typical, 1))
	return &pace{lease: lease, alone: alone, stories: min(float64(processors)*perProcessor, mostLanes)}
}

// limit returns how many stories may be in progress now.
func (p *pace) limit(most int) int { return min(most, int(p.stories)) }

// lags reports whether the machine delayed a story: once for long, or most of its operations.
// lags is safe to call concurrently with other methods.
func (p *pace) lags(lease time.Duration, t timing) bool {
	return t.longest > p.alone.longest+lease/4 || t.typical > p.alone.typical+tolerance(lease)
}

// adapt changes the limit after a story has ended.
func (p *pace) adapt(lagged bool, most int, now time.Time) {
	switch p.stories = min(p.stories, float64(most)); {
	case !lagged:
		p.stories += 1 / p.stories
	case now.Sub(p.slowed) > 5*p.lease: // all stories in progress saw the same stall
		p.stories, p.slowed = max(1, 0.75*p.stories), now
	}
}

// typicalOperation returns the median time that an answer took, or 0 if there was none. Waits and
// faults delay only a few operations.
func typicalOperation(h *history.History) time.Duration {
	var times []time.Duration
	for _, op := range h.Ops {
		if op.Outcome != history.Unknown {
			times = append(times, time.Duration(op.Ret-op.Call))
		}
	}
	if len(times) == 0 {
		return 0
	}
	slices.Sort(times)
	return times[len(times)/2]
}
