package stage

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

const (
	costlyStart  = 500 * time.Millisecond // of processor time; cheaper clients do not take turns
	startPoll    = 200 * time.Millisecond // between two looks at a client that is starting
	longestStart = 3 * time.Minute        // even for a client that is still waiting for a processor
)

// starts is shared by all stages, as the processors are.
var starts = newStarter(runtime.GOMAXPROCS(0) + 1)

// starter lets costly clients start a few at a time. Otherwise they would run into their own
// timeouts, and delay the stories in progress.
type starter struct {
	// Each has an entry for each client whose turn it is. A restart is part of a story whose
	// leases are running, so it does not wait behind new stages.
	first, again chan struct{}

	costs sync.Map // processor time of the last successful start, by program
}

func newStarter(atOnce int) *starter {
	return &starter{first: make(chan struct{}, atOnce), again: make(chan struct{}, atOnce)}
}

func (s *starter) knownAsCheap(program string) bool {
	cost, known := s.costs.Load(program)
	return known && cost.(time.Duration) < costlyStart
}

// await returns when a client may start. Unless there is an error, the caller must call end.
func (s *starter) await(ctx context.Context, program string, restart bool) (*start, error) {
	one := &start{starter: s, program: program, end: func() {}}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if s.knownAsCheap(program) {
		return one, nil
	}
	turns := s.first
	if restart {
		turns = s.again
	}
	select {
	case turns <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	one.end = sync.OnceFunc(func() { <-turns })
	if s.knownAsCheap(program) { // those before it have shown that
		one.end()
	}
	return one, nil
}

// start is the time from a client's turn to its answer to open.
type start struct {
	starter *starter
	program string
	end     func()       // lets the next client start; it may be called repeatedly
	used    atomic.Int64 // processor time at the last look, in nanoseconds
}

// open calls greet, and returns the processor time that the client has needed. The error is errNoAnswer
// if the client has used up openTimeout.
func (s *start) open(ctx context.Context, effort func() guard.Effort, greet func(context.Context) error) (time.Duration, error) {
	opening, cancel := context.WithCancel(ctx)
	defer cancel()
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		defer cancel()
		s.watch(opening, effort)
	}()
	if err := greet(opening); err != nil {
		if opening.Err() != nil && ctx.Err() == nil {
			return 0, errNoAnswer
		}
		return 0, err
	}
	cost := time.Duration(s.used.Load())
	if cost > 0 { // the last look may be too old for a start of a few tenths of a second
		cancel()
		<-watched
		cost = max(cost, effort().Used)
	}
	s.starter.costs.Store(s.program, cost)
	return cost, nil
}

// watch returns when ctx has ended or the client's time is up. Time in which the client waits for a
// processor is the machine's fault, and does not count.
func (s *start) watch(ctx context.Context, effort func() guard.Effort) {
	ctx, cancel := context.WithTimeout(ctx, longestStart)
	defer cancel()
	for left := openTimeout; left > 0; {
		began := time.Now()
		if !sleep.For(ctx, startPoll) {
			return
		}
		now := effort()
		passed := time.Since(began)
		worked := max(0, now.Used-time.Duration(s.used.Load()))
		s.used.Add(int64(worked))
		if now.Runnable {
			left -= min(worked, passed)
			continue
		}
		left -= passed
		if worked < passed/10 {
			s.end() // it waits for something else, such as servers that are cut off
		}
	}
}
