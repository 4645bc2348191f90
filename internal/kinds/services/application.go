package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// application is the search of a service whose requests are recorded. It visits one meeting after another, and
// gives each the agenda of a small service. So an obstacle ends only its own visit.
type application struct {
	*search
	replicas.Itinerary
	routes routes
	visits []visit // those that have not begun
	later  []visit // they have the stories beyond the usual plan, and take a budget
	visit  visit   // the current one
	began  time.Time
	spent  int // the sum of the costs of the visits so far

	damaged      bool
	gaps, unread []string // Knowledge.Untested and Knowledge.Unread of all meetings
}

// visit is the races of a meeting, or its stories with faults.
type visit struct {
	tour.Meeting
	faults bool
	extra  []story // they take the place of the usual plan, unless this is nil
}

func (v visit) name() string {
	if v.faults {
		return v.Name + replicas.WithFaults
	}
	return v.Name
}

// cost is a guess at how long a visit takes. Most pairs and last units turn out to need no story.
func (v visit) cost() int {
	if v.Stage == tour.Itself || v.faults || v.extra != nil {
		return 4
	}
	return 1
}

// runApplication records the requests, and then races them.
func (s *search) runApplication(ctx context.Context) error {
	s.showStep("starting the copies, and recording requests", 0)
	played, result, err := s.theatre.play(s.caseOf(story{summary: "its tests"}), s.pace(ctx, false))
	if err != nil {
		return err
	}
	if result.Unlearnt != nil {
		return s.reportUnlearnt(ctx, played, result)
	}
	app := &application{search: s, Itinerary: result.Itinerary, began: time.Now()}
	app.routes = newRoutes(s.spec.Program, app.Tour)
	if err := errors.Join(played.Discard(), app.choose(result.Logs)); err != nil {
		return err
	}
	kind := s.kind()
	kind.Next = func(explore.Moment) (explore.Case, bool) { return app.next(ctx) }
	kind.Assess, kind.Explain, kind.Learn, kind.Conclude = app.assess, app.explain, app.learn, app.conclude
	o, err := s.test.Search(ctx, kind)
	if o.Stories == 0 && ctx.Err() == nil {
		s.test.Result.Doubts = append(s.test.Result.Doubts, app.routes.whyNone(app.Recording, result.Unread))
	}
	return err
}

// reportUnlearnt reports the run in which the copies have not started, or the tests have sent nothing.
func (s *search) reportUnlearnt(ctx context.Context, played *run.Played, result replicas.Result) error {
	if s.test.Result.Cut = true; ctx.Err() != nil {
		s.keepLogs(result.Logs)
		return played.Discard()
	}
	if hasLog(result.Unlearnt) {
		return errors.Join(result.Unlearnt, played.Discard())
	}
	_, err := s.test.Search(ctx, explore.Kind{Next: explore.Each(s.caseOf(story{summary: "its tests"})), Play: func(context.Context, *explore.Trial) (*run.Played, error) { return played, nil }})
	return err
}

// choose tells the user what was recorded, and chooses the visits of this shard.
func (app *application) choose(logs replicas.Logs) error {
	c, result := app.spec.Program, &app.test.Result
	for _, pattern := range c.Only {
		if err := app.routes.check(pattern); err != nil {
			return fmt.Errorf("%s: %w", c.Place("only"), err)
		}
	}
	for _, pattern := range c.Skip {
		if app.routes.check(pattern) != nil {
			result.Notes = append(result.Notes, fmt.Sprintf("--skip %s matched no route", pattern))
		}
	}
	for _, m := range app.Meetings {
		if app.routes.owns(m.Routes()[0]) {
			app.visits = append(app.visits, visit{Meeting: m})
		}
	}
	app.tell(fmt.Sprintf("recorded %s in %v: %d of %s changed data", reports.Counted(app.Requests, "request"), app.Took.Round(time.Second/10), app.routes.changing, reports.Counted(len(app.routes.all), "route")))
	if app.Failure != "" {
		note := fmt.Sprintf("the tests failed (%s), and the requests that they sent were used", app.Failure)
		name := replicas.TestsLog + ".log"
		if errors.Join(os.MkdirAll(app.test.Out, 0o700), replicas.Logs{name: logs[name]}.Save(app.test.Out)) == nil {
			note += ": see " + filepath.Join(app.test.Out, name)
		}
		app.tell(note)
		result.Notes = append(result.Notes, note)
	}
	if app.Skipped > 0 {
		result.Untested = append(result.Untested, fmt.Sprintf("the last %s, which did not fit into the recording", reports.Counted(app.Skipped, "request")))
	}
	if app.HasWebSockets() {
		result.Untested = append(result.Untested, "the messages in WebSockets")
	}
	return nil
}

func (s *search) tell(line string) {
	if s.test.OnNews != nil {
		s.test.OnNews(line)
	}
}

func (s *search) showStep(words string, left time.Duration) {
	if s.test.OnStep != nil {
		s.test.OnStep(words, left)
	}
}

// next returns the next story. The test has one lane, so the earlier stories have all been counted.
func (app *application) next(ctx context.Context) (explore.Case, bool) {
	for ctx.Err() == nil {
		if app.visit.Name != "" {
			if story, ok := app.take(); ok {
				return app.caseOf(story), true
			}
			app.leave()
		}
		if len(app.visits) == 0 && app.test.Budget > 0 && len(app.later) > 0 {
			app.visits, app.later = []visit{app.later[0]}, app.later[1:]
		}
		if len(app.visits) == 0 || app.test.Budget > 0 && app.test.Left() <= 1 {
			break
		}
		v := app.visits[0]
		app.showProgress(v)
		app.visits, app.spent = app.visits[1:], app.spent+v.cost()
		app.enter(ctx, v)
	}
	return explore.Case{}, false
}

func (app *application) showProgress(v visit) {
	stage := map[tour.Stage]string{tour.LastUnit: ", now their last units", tour.Pair: ", now in pairs"}[v.Stage]
	if v.faults {
		stage = ", now with faults"
	}
	var left time.Duration
	for _, waiting := range app.visits {
		left += time.Since(app.began) / time.Duration(max(1, app.spent)) * time.Duration(waiting.cost())
	}
	done, all := app.routes.progress()
	app.showStep(fmt.Sprintf("%d of %s done%s", done, reports.Counted(all, "route"), stage), left)
}

// enter lets the player make the model of a meeting, and plans its stories. It does nothing if the meeting has none.
func (app *application) enter(ctx context.Context, v visit) {
	if v.Obstacle != "" {
		app.routes.hinder(v, v.Obstacle)
		return
	}
	if !v.isMain() && app.routes.needsNoMore(v, app.test.Exhaustive) {
		return
	}
	app.from = v.name()
	_, result, err := app.theatre.play(app.caseOf(story{}), app.pace(ctx, true))
	switch err = cmp.Or(err, result.Failure); {
	case ctx.Err() != nil:
		return
	case errors.Is(err, tour.ErrNoRace):
		app.routes.dismiss(v)
		return
	case err != nil:
		app.routes.hinder(v, err.Error())
		return
	}
	p := plan{Knowledge: result.Knowledge, config: app.spec.Program}
	app.visit, app.agenda, app.doubt = v, newAgenda(app.test, p, app.grid), ""
	app.themes = slices.DeleteFunc(app.themes, func(t explore.Term) bool { return story{theme: t.Name}.isRace() == v.faults })
	app.classes = nil
	clear(app.harms)
	clear(app.probes)
	if app.extends = v.extra != nil; app.extends { // a request may have fewer calls this time
		app.add(slices.DeleteFunc(v.extra, func(x story) bool { return x.step >= len(p.Requests[x.pair[0]].All()) }))
	} else {
		app.add(slices.DeleteFunc(p.stories(), func(x story) bool {
			return v.Stage == tour.Pair && (x.pair[0] == x.pair[1] || v.faults && !x.outlasts())
		}))
	}
	if v.isMain() && !p.isLarge() && len(p.Steps().With(servicelog.Locks)) > 0 { // a refused request may keep its lock without any overlap
		app.urgent = []story{p.strategy().control}
	}
	app.routes.begin(v, p)
	app.gaps, app.unread = withNew(app.gaps, result.Untested...), withNew(app.unread, result.Unread...)
}

// leave ends the current visit, and plans its faults for the end.
func (app *application) leave() {
	v, p := app.visit, app.plan
	if app.doubt != "" {
		app.routes.hinder(v, app.doubt)
	}
	if extra := app.unplayed(); len(extra) > 0 {
		app.later = append(app.later, visit{v.Meeting, v.faults, extra})
	}
	app.visit, app.damaged = visit{}, app.damaged || app.damage != nil
	app.routes.end(v)
	// Two requests with a lease can overlap even if each request alone is safe. Other faults need only one request.
	needed := v.Stage == tour.Pair && max(p.Requests[0].Lease(), p.Requests[len(p.Requests)-1].Lease()) > 0 || v.Stage != tour.Pair && !p.isAtomic(0)
	if v.faults || v.extra != nil || !needed || app.damage != nil && !app.test.Exhaustive || !slices.ContainsFunc(p.stories(), func(x story) bool { return !x.isRace() }) {
		return
	}
	// A fault does the most harm at the last unit.
	app.visits = slices.DeleteFunc(app.visits, func(other visit) bool {
		return v.Stage == tour.LastUnit && other.faults && slices.Equal(other.Kinds, v.Kinds)
	})
	app.visits = append(app.visits, visit{Meeting: v.Meeting, faults: true})
}

// assess takes a story without a verdict for an obstacle, which is no finding.
func (app *application) assess(t *explore.Trial) {
	if app.search.assess(t); !t.Run.Status.Conclusive() {
		t.Symptom = ""
	}
	t.Fatal = false
}

// explain leaves out a rare finding of an earlier meeting, whose model is gone.
func (app *application) explain(ctx context.Context, t *explore.Trial) {
	if t.Scenario.Moves[0] == app.fromMove() && app.visit.Name != "" {
		app.search.explain(ctx, t)
	}
}

// fromMove returns the first move of a story. It names the meeting for a replay, as in from-post-orders-id-pay+last-unit.
func (s *search) fromMove() scenarios.Move { return move(replicas.From+"-"+s.from, "") }

func (app *application) learn(t *explore.Trial) {
	app.search.learn(t)
	if t.Fate == explore.Dropped {
		return
	}
	app.routes.count(app.visit, t)
	if !t.Run.Status.Conclusive() && t.Doubts&explore.ProvedLittle == 0 { // the model is no longer true
		app.doubt = cmp.Or(app.doubt, strings.Join(t.Run.Reasons, "; "))
		app.giveUp()
	}
}

func (app *application) conclude(total *explore.Total) {
	c, result := app.spec.Program, &app.test.Result
	if app.visit.Name != "" {
		app.visits = append(app.visits, app.visit)
	}
	var extra []story
	if app.visit.Name != "" {
		extra = app.unplayed()
	}
	for _, v := range app.later {
		extra = append(extra, v.extra...)
	}
	app.visits = slices.DeleteFunc(app.visits, func(v visit) bool { return v.extra != nil })
	if total.Unmet = len(app.visits); total.Unmet > 0 {
		result.Untested = append(result.Untested, fmt.Sprintf("%s of requests, because the test ended early", reports.Counted(total.Unmet, "more meeting")))
	}
	app.doubt = ""
	total.Spec, result.Answers, result.Absent = app.spec, app.answers(app.unread), app.plan.Absent
	result.Notes = slices.Concat(result.Notes, app.notes())
	result.Untested = slices.Concat(app.routes.obstacles(), result.Untested, untested(app.test, c.Kind, extra), app.gaps)
	if c.ServerFaults() != nil {
		result.Untested = append(result.Untested, "a restart and a failover of the servers: test a single request for those, with --request")
	}
	if app.damaged && !app.test.Exhaustive {
		result.Notes = append(result.Notes, afterDamage)
	}
	app.tally.conclude(total, app.spec.Gate, app.unread, app.test.Budget > 0 && app.test.Left() < time.Second)
	total.Routes, total.Requests = app.routes.report(), app.routes.whollyTested(app.visits)
	if tested, _ := total.RoutesTested(); tested == 0 && total.Failed == 0 {
		total.Reasons = append(total.Reasons, "no route was tested to its end")
	}
}

func withNew(all []string, more ...string) []string {
	for _, one := range more {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	return all
}
