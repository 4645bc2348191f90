package execute

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/recorder"
)

// Application is what the tests of an application have shown.
type Application struct {
	Recording  recorder.Recording
	Catalog    *routes.Catalog
	Candidates []candidate.Candidate // for the routes that --only and --skip leave
	Notes      learn.Notes           // what was not compared when the recorded requests were sent again
	Unread     []string              // see learn.Knowledge
}

// FindCandidates surveys the operations that the user has chosen, and sets app.Candidates. See routes.Catalog.Survey for replay.
func (app *Application) FindCandidates(c *program.Config, replay func(*routes.Request, time.Duration) routes.Replay) {
	chosen := slices.DeleteFunc(slices.Clone(app.Catalog.Operations), func(o *routes.Operation) bool { return !c.Chooses(o.Route) })
	app.Catalog.Survey(chosen, c.Lingering(), replay)
	app.Candidates = candidate.Find(app.Catalog, chosen)
}

// FilterReplay returns replay with changes, split into those that m compares and the others. app.Notes gets the reasons.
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
