package batch

import (
	"sync"
	"time"
)

// job is a run to make.
type job struct {
	Case
	index  int // number of the case
	repeat int // number of the repeat, from 0
	place  int // position in the plan, from 0
}

// queue hands out the runs of a plan. Its methods may be called concurrently.
type queue struct {
	cases  []Case
	repeat int           // runs per case
	budget time.Duration // replaces repeat, if not 0
	end    time.Time     // when the budget ends

	generate func() (Case, bool) // replaces cases, if not nil

	mu      sync.Mutex
	begun   int             // runs handed out so far
	turn    int             // with a budget: round*len(cases) + index of the next case
	longest []time.Duration // longest run of each case so far
	stopped bool
}

func newQueue(cases []Case, repeat int, budget time.Duration) *queue {
	return &queue{cases: cases, repeat: repeat, budget: budget, end: time.Now().Add(budget), longest: make([]time.Duration, len(cases))}
}

// take returns the next run, and reports whether there is one.
func (q *queue) take() (job, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.stopped {
		return job{}, false
	}
	return q.next()
}

// next implements take. The caller must hold mu.
func (q *queue) next() (job, bool) {
	if q.generate != nil {
		c, ok := q.generate()
		if ok {
			q.begun++
		}
		return job{Case: c, place: q.begun - 1}, ok
	}
	var index, repeat int
	if q.budget == 0 {
		if index, repeat = q.begun/q.repeat, q.begun%q.repeat; index == len(q.cases) {
			return job{}, false
		}
	} else {
		skipped := 0
		for ; q.turn >= len(q.cases) && !q.fits(q.turn%len(q.cases)); q.turn++ {
			if skipped++; skipped == len(q.cases) {
				return job{}, false
			}
		}
		index, repeat = q.turn%len(q.cases), q.turn/len(q.cases)
		q.turn++
	}
	q.begun++
	return job{q.cases[index], index, repeat, q.begun - 1}, true
}

// fits reports whether another run of a case would end within the budget if it took as long
// as the longest run of that case so far.
func (q *queue) fits(index int) bool {
	left := time.Until(q.end)
	return left > 0 && q.longest[index] <= left
}

// recordDuration records how long a run took.
func (q *queue) recordDuration(j job, d time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.generate == nil {
		q.longest[j.index] = max(q.longest[j.index], d)
	}
}

// stop prevents further runs from starting.
func (q *queue) stop() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.stopped = true
}

// cut reports whether stop prevented any runs.
func (q *queue) cut() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.stopped || q.generate != nil { // asking for another case would use it up
		return q.stopped
	}
	q.stopped = false
	_, more := q.next()
	return more
}

// company lets runs that need the machine for themselves wait until no other run is in
// progress. Its methods may be called concurrently.
type company struct{ room sync.RWMutex }

// enter waits until a run may begin. The caller must call leave when it ends.
func (c *company) enter(alone bool) (leave func()) {
	if alone {
		c.room.Lock()
		return c.room.Unlock
	}
	c.room.RLock()
	return c.room.RUnlock
}
