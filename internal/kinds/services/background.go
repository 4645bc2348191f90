package services

import (
	"context"
	"sync"
)

// background does slow work beside the search, and lets the search's goroutine use the results. So the state of the
// search needs no lock. Only that goroutine may call the methods.
type background struct {
	ctx     context.Context // ends with stop
	cancel  context.CancelFunc
	working sync.WaitGroup
	results chan func()
	wake    chan struct{} // receives when collect has a result
}

func newBackground(ctx context.Context) *background {
	const mostJobs = mostLanes + 1 // a model on each lane, and one lane that opens
	b := &background{results: make(chan func(), mostJobs), wake: make(chan struct{}, 1)}
	b.ctx, b.cancel = context.WithCancel(ctx)
	return b
}

// start calls work on another goroutine. collect or await calls the function that work returns, unless the work was interrupted.
func (b *background) start(work func(context.Context) (use func())) {
	b.working.Go(func() {
		use := work(b.ctx)
		if b.ctx.Err() != nil {
			return
		}
		b.results <- use
		select {
		case b.wake <- struct{}{}:
		default:
		}
	})
}

// collect uses the results that are there.
func (b *background) collect() {
	for len(b.results) > 0 {
		use := <-b.results
		use()
	}
}

// await waits for one result and uses it, unless an interrupt comes first.
func (b *background) await() {
	select {
	case use := <-b.results:
		use()
	case <-b.ctx.Done():
	}
}

// stop interrupts all work, and waits for its end.
func (b *background) stop() {
	b.cancel()
	b.working.Wait()
}
