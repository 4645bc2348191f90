package execute

import (
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain/callsite"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file lets calls of other routes fail, because their stack traces show which frames all routes share.

// mostStrangers is the number of routes that a call is compared with. One is too few, because the first route of an
// application often comes from a library, and lacks the application's wrappers.
const mostStrangers = 2

// FailStrangers takes the first routes that have a stranger. So most findings need the same runs, which are made only once.
func (r failingRequest) FailStrangers(call *servicelog.Call) (outputs []string) {
	if r.tools.recorded == nil {
		for i := range r.env.model.Requests {
			other := failingRequest{locator: r.locator, index: i}
			if stranger := callsite.Stranger(call, r.Calls(), other.Calls()); stranger != nil && len(outputs) < mostStrangers {
				outputs = append(outputs, other.Fail(stranger))
			}
		}
		return outputs
	}
	if servicelog.IsCompanion(call.Copy) { // only the calls of A can be held in the data of another route
		return nil
	}
	for _, other := range r.otherRoutes() {
		if stranger := callsite.Stranger(call, r.Calls(), other.Calls); stranger != nil && len(outputs) < mostStrangers {
			outputs = append(outputs, r.failRecorded(other, stranger))
		}
	}
	return outputs
}

// otherRoutes returns one recorded request for each other route that changes data, unless the user has left out the route.
func (r failingRequest) otherRoutes() (others []*routes.Request) {
	catalog := r.tools.recorded.app.Catalog
	for _, o := range catalog.Operations {
		first := o.Requests[0]
		isKnown := slices.ContainsFunc(others, func(other *routes.Request) bool { return other.Route == o.Route })
		isOther := !isKnown && o.Route != r.env.model.Requests[r.index].Title
		maySend := first.Obstacle == "" && r.env.config.ChoosesByNames(catalog.Names(o.Route))
		if isOther && maySend && o.Changed {
			others = append(others, first)
		}
	}
	return others
}

// failRecorded lets a call of a recorded request fail, in the data that the request had in the tests.
// The data of the round comes back afterwards, so the round keeps its model.
func (l *locator) failRecorded(recorded *routes.Request, call *servicelog.Call) string {
	return l.outputOf(recorded.Route, Blamed{Call: call}, func(s *story) (string, error) {
		output, err := l.failInOwnData(s, recorded, call)
		l.env.releaseAll()
		s.abandonAll()
		return output, errors.Join(err, l.tools.recorded.resume(l.ctx))
	})
}

func (l *locator) failInOwnData(s *story, recorded *routes.Request, call *servicelog.Call) (string, error) {
	e := l.env
	source := l.tools.recorded
	own := fixture{requests: []*routes.Request{recorded}, data: source.points[recorded.Index]}
	if err := source.restore(l.ctx, own); err != nil {
		return "", err
	}
	e.traffic.Hold(a, func(c *traffic.Call, reply bool) bool {
		return !reply && c.Server == call.Server && c.Form == call.Form
	})
	x := addAttempt(l.ctx, s, 0, a)
	e.watch.Await(l.ctx, e.model.Bound(), func() bool { return e.watch.Holds(a) || x.hasEnded() })
	return l.failHeldCall(s, a)
}
