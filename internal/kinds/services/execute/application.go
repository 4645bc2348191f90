package execute

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
)

// Application holds the recording of an application's tests, and the routes and race candidates found in it.
type Application struct {
	Recording  recorder.Recording
	Catalog    *routes.Catalog
	Candidates []candidate.Candidate // for the routes that --only and --skip leave
	Notes      learn.Notes           // what was not compared when the recorded requests were sent again
	Unread     []string              // see learn.Knowledge
}

// Period says when the recording of the tests began and ended. A time is zero until it has come.
type Period struct{ Began, Ended time.Time }

// candidate returns the candidate to which a story refers.
func (app *Application) candidate(name string) (candidate.Candidate, error) {
	i := slices.IndexFunc(app.Candidates, func(c candidate.Candidate) bool { return c.Name == name })
	if i < 0 {
		i = slices.IndexFunc(app.Candidates, func(c candidate.Candidate) bool { return c.HadName(name) })
	}
	if i < 0 {
		return candidate.Candidate{}, fmt.Errorf("the requests of this story (%s) were not among the recorded ones", name)
	}
	return app.Candidates[i], nil
}

// FindCandidates surveys the operations that the user has chosen, and sets app.Candidates. See routes.Catalog.Survey for replay.
func (app *Application) FindCandidates(c *program.Config, replay func(*routes.Request, time.Duration) routes.Replay) {
	isLeftOut := func(o *routes.Operation) bool { return !c.ChoosesByNames(app.Catalog.Names(o.Route)) }
	chosen := func() []*routes.Operation { return slices.DeleteFunc(slices.Clone(app.Catalog.Operations), isLeftOut) }
	app.Catalog.Survey(chosen(), c.Lingering(), replay)
	app.Candidates = slices.Concat(candidate.Find(app.Catalog, chosen()), candidate.Derive(app.Catalog, chosen(), app.Recording.Tables))
}

// FilterReplay puts the changes that m compares into replay.Changes, and the others into replay.Filtered.
// It adds the reasons for ignoring those others to app.Notes.
func (app *Application) FilterReplay(m *learn.Model, replay routes.Replay, changes normalize.Changes) routes.Replay {
	replay.Changes = nil
	replay.Filtered = nil
	for _, c := range changes {
		if m.Filter.Counts(c) {
			replay.Changes = append(replay.Changes, c)
		} else {
			replay.Filtered = append(replay.Filtered, c)
		}
	}
	app.Notes = app.Notes.Merge(m.Notes())
	return replay
}
