package execute

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// injectIntoAPI makes the outside API fail the call at which A is held back.
func (f *faults) injectIntoAPI(ctx context.Context, m scenarios.Move) error {
	held := f.env.traffic.Held(a)
	if len(held) == 0 || held[0].Server != servicelog.API {
		return oracle.Missed("%s is not delayed at a call to the API", a)
	}
	f.interrupt(m.Name)
	switch m.Name {
	case move.APIError:
		return f.failCall(ctx, held[0])
	case move.APITimeout:
		return f.withholdAnswer(ctx, held[0])
	}
	return f.prolongCall(ctx, held[0], m.At.Message() != scenarios.Message{})
}

// failCall answers a call with 500. Until the request has its answer, repeats of the call fail too.
// Otherwise the retries of a client library would hide the error from the program.
func (f *faults) failCall(ctx context.Context, c *traffic.Call) error {
	e := f.env
	first := f.story.first()
	heal := e.api.Fail(!first.hasEnded())
	defer heal()
	if err := f.resume(); err != nil {
		return err
	}
	e.watch.Await(ctx, longestDelay, func() bool { return e.traffic.Read(c).Answered != 0 && first.hasEnded() })
	return nil
}

// withholdAnswer holds back the answer to a call until A gives up, and then ends the connection.
func (f *faults) withholdAnswer(ctx context.Context, c *traffic.Call) error {
	const longestTimeout = 10500 * time.Millisecond
	e := f.env
	s := f.story
	clientWaits := !s.first().hasEnded()
	faultTime := s.incidents().FaultTime()
	showsTimeout := func(later *servicelog.Call) bool {
		goesOn := !clientWaits && s.profile().Has(later)
		return later.Sent > faultTime && (later.Server == servicelog.API || goesOn)
	}
	gaveUp := e.watch.Await(ctx, longestTimeout, func() bool {
		return (clientWaits && s.first().hasEnded()) || slices.ContainsFunc(e.calls(), showsTimeout)
	})
	if !gaveUp {
		s.remark("a replica waited for more than 10 s for the API, and lockcheck then ended the connection. " +
			"To test the replica's own timeout, shorten it")
	}
	return e.traffic.Reset(c)
}

// prolongCall keeps a call in progress in the API until A is resumed. With hangUp, A also loses the connection.
// A then retries or releases its locks, so that even a program with a lock repeats the call.
func (f *faults) prolongCall(ctx context.Context, c *traffic.Call, hangUp bool) error {
	e := f.env
	e.api.Prolong()
	f.story.observed.Interrupted = hangUp
	if !hangUp {
		return nil
	}
	if err := e.traffic.Reset(c); err != nil {
		return err
	}
	e.watch.Await(ctx, longestDelay, f.story.first().hasEnded)
	return nil
}
