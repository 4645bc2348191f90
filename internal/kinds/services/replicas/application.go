package replicas

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// WithFaults ends the name of a meeting whose stories have faults. Their retries need longer serial runs.
const WithFaults = "+faults"

// Itinerary is what the recording of an application's tests has led to.
type Itinerary struct {
	Recording
	*tour.Tour
	Meetings []tour.Meeting // of the routes that --only and --skip choose
}

// application is the driver of a service whose requests are recorded. Each meeting gets a model of its own.
type application struct {
	service
	Itinerary
	points    []*contents.Point // see recorder
	worked    servicelog.Calls  // what the companions have sent during the recording
	met       string            // the meeting that the model is for, or ""
	found     map[string]found  // by the name of the meeting
	hasMet    bool              // a meeting has begun
	rested    bool              // the survey has waited for the work of its hasty looks
	restarted int               // how many times in a row new copies have not removed an obstacle
}

// found is the requests and the data that have made a meeting possible.
type found struct {
	tour.Cast
	data *contents.Point
}

func (a *application) experiment() {
	r := &recorder{session: a.session}
	a.start()
	a.do(a.watchAtFirst, r.record, r.finish, a.forgetUnasked, a.revive, func() {
		a.Recording, a.points, a.found = r.Recording, r.points, map[string]found{}
		for _, c := range r.sorts {
			if servicelog.IsCompanion(c.Copy) && !a.traffic.IsBackground(c) {
				a.worked = append(a.worked, c)
			}
		}
		if a.Witness != nil {
			a.Witness.Recorded(r.Recording, r.exchanges)
		}
		a.Tour = tour.New(r.exchanges, func(text string) string { return a.rig.Recorded.With(a.rig.Secrets(), text).HideScript(text) })
		a.data.Generalize = a.Generalize
		a.traffic.Generalize(a.Generalize)
		a.fail(a.data.Advance(a.ctx))
		a.site.findBypass(a.a)
	}, a.survey)
}

func (a *application) survey() {
	kinds := slices.DeleteFunc(slices.Clone(a.Kinds), func(k *tour.Kind) bool { return !a.Config.Chooses(k.Route) })
	a.Survey(kinds, a.Config.Lingering(), func(e *tour.Exchange, silence time.Duration) tour.Sighting {
		s := a.look(e, silence)
		if a.Witness != nil {
			a.Witness.Replayed(e.Place(), s)
		}
		return s
	})
	a.Meetings = a.Tour.Meetings(kinds)
}

// look sends a request again in its own data. A failure costs only this sighting, because the meeting will report it.
func (a *application) look(e *tour.Exchange, silence time.Duration) tour.Sighting {
	if silence > 0 && !a.rested { // the hasty looks may have left work behind
		a.rested = true
		a.watch.Settle(a.Config.Lingering())
	}
	if a.enter(found{tour.Cast{Requests: []*tour.Exchange{e}}, a.points[e.Place()]}); a.failed() {
		a.err = nil
		return tour.Sighting{}
	}
	f := a.ask(0, a.a, a.Config.Timeout)
	a.awaitUnknownWork(max(3*moment, silence))
	s := tour.Sighting{Status: f.Reply.Code, Calls: a.calls(), Answered: f.Answered}
	for _, c := range a.changes() {
		if a.model.Filter.Counts(c) {
			s.Changes = append(s.Changes, c)
		} else {
			s.Filtered = append(s.Filtered, c)
		}
	}
	a.err = nil
	return s
}

// unread returns the databases that lockcheck cannot read, until a model has them.
func (a *application) unread() []string {
	if a.hasMet {
		return nil
	}
	return a.seen.Unread
}

// revive starts the copies that have ended.
func (a *application) revive() {
	for _, r := range a.copies {
		if !r.Runs() {
			a.do(func() { a.launch(r) })
		}
	}
}

func (a *application) stopCopies() { a.fail(errors.Join(a.a.Stop(), a.b.Stop())) }

// enter restores the data of some requests, and begins a model for them.
func (a *application) enter(f found) {
	err := a.data.Return(a.ctx, f.data)
	if errors.Is(err, contents.ErrLocked) { // an earlier request has left a transaction open
		a.stopCopies()
		err = a.data.Return(a.ctx, f.data)
	}
	a.fail(err)
	a.revive()
	a.forgetUnasked() // the late work of other requests is unknown to the new model
	begin := learn.Begin{}
	a.sender.requests, a.sender.usual, a.repeated = nil, 0, time.Time{}
	for _, e := range f.Requests {
		a.sender.requests = append(a.sender.requests, e.Request(e.Path))
		a.rig.AddSecrets(secret.Find(request.Credentials(e.Texts()...), nil).With(contents.Remains))
		begin.Titles = append(begin.Titles, e.Route)
	}
	if e := f.Requests[0]; len(f.Requests) == 1 && e.Status/100 == 4 { // it writes all the same, as a wrong password does
		a.sender.usual = e.Status
	}
	a.learn(begin)
	a.learn(a.idle)
	a.restore(everything)
}

// meet makes the model for a meeting. If the copies start quickly, new ones get a try after an obstacle, because a cache or
// a rate limit in their memory may be the cause.
func (a *application) meet(name string) {
	const mostRestarts = 3
	i := slices.IndexFunc(a.Meetings, func(m tour.Meeting) bool { return m.Name == strings.TrimSuffix(name, WithFaults) })
	if a.hasMet = true; a.met == name || a.failed() {
		return
	} else if a.met = ""; i < 0 {
		a.fail(fmt.Errorf("the requests of this story (%s) were not among the recorded ones", name))
		return
	}
	isObstacle := func() bool { return a.failed() && a.ctx.Err() == nil && !errors.Is(a.err, tour.ErrNoRace) }
	if a.tryCasts(a.Meetings[i], name); a.findTimer() || errors.Is(a.err, errUnfollowed) {
		a.err = nil
		a.tryCasts(a.Meetings[i], name)
	}
	if isObstacle() && a.seen.Start < learn.SlowStart && a.restarted < mostRestarts {
		a.err = nil
		a.restarted++
		a.stopCopies()
		a.do(func() { a.tryCasts(a.Meetings[i], name) })
	}
	if !a.failed() {
		a.met, a.restarted = name, 0
	}
}

// tryCasts makes the model with the first cast that allows it.
func (a *application) tryCasts(m tour.Meeting, name string) {
	if f, known := a.found[m.Name]; known {
		a.do(func() { a.enter(f) }, func() { a.studyCast(f, name != m.Name) })
		return
	}
	var first error
	for casts := m.Casts; len(casts) > 0 && a.ctx.Err() == nil; {
		f := found{casts[0], a.points[casts[0].Data.Place()]}
		if a.err = nil; f.Undone {
			f.data = f.data.Without(a.points[f.Requests[0].Place()+1])
		}
		if a.enter(f); m.Stage == tour.LastUnit {
			a.do(func() { f.data = a.findLastUnit(f.Requests[0]) }, func() { a.enter(f) })
		}
		if a.do(func() { a.studyCast(f, name != m.Name) }); !a.failed() {
			a.found[m.Name] = f
			return
		}
		if first == nil || errors.Is(first, tour.ErrNoRace) && !errors.Is(a.err, tour.ErrNoRace) {
			first = a.err
		}
		casts = casts[0].Alternatives(casts[1:], errors.Is(a.err, errIndependent))
	}
	a.err = first
	a.fail(nil)
}

var errIndependent = fmt.Errorf("%w, because neither changes what the other does", tour.ErrNoRace)

// findLastUnit repeats a request until it is refused, and returns the data in which it has last succeeded.
// It fails with tour.ErrNoRace if that is the data in which it began, or if the request is never refused.
func (a *application) findLastUnit(e *tour.Exchange) (last *contents.Point) {
	const fewestRepeats, mostRepeats, allowedCalls, pollInCalls = 5, 250, 750, 50
	var usual map[string]bool // the tables that the last repeat has changed
	for n, calls := 0, 0; n < fewestRepeats || n < mostRepeats && calls < allowedCalls; n++ {
		before, err := a.data.Save(a.ctx)
		a.fail(err)
		a.traffic.Begin()
		a.api.Forget()
		_, run := a.sendAlone(0, e)
		tables := map[string]bool{}
		for _, c := range run.Changes {
			tables[c.Table] = true
		}
		calls += len(run.Calls)
		if slices.ContainsFunc(run.Calls, func(c *servicelog.Call) bool { return c.Polled && !c.Waited() }) {
			calls += pollInCalls
		}
		// The first request may create what the others find.
		doesLess := n > 1 && slices.ContainsFunc(slices.Collect(maps.Keys(usual)), func(table string) bool { return !tables[table] })
		if a.failed() || a.model.Answers.FailsAlone(run.Requests[0]) || len(tables) == 0 || doesLess {
			if n > 1 {
				return last
			}
			break
		}
		last, usual = before, tables
	}
	a.fail(tour.ErrNoRace)
	return nil
}
