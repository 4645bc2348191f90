package services

import (
	"runtime"

	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// strategy is how the search differs between the kinds of programs.
type strategy struct {
	control story // the first story, before which the player makes the serial runs
	// races and faults are the themes in the order in which they are played.
	races, faults []string
	stories       func(plan) []story    // all that need no earlier one
	most          func(plan, story) int // how many stories like one are in the usual plan
	order         func(plan, []story)   // puts first the stories of a theme that are the most likely to fail
	// repeats reports whether a story would mostly repeat the damage that another with the same requests has shown.
	repeats func(agenda, story, damage) bool
	lanes   int // how many stories run at a time
}

func strategyOf(kind servicelog.Kind) strategy {
	const mostLanes = 4
	first, cores := send(replicas.Request, 0, a), runtime.GOMAXPROCS(0)
	switch kind {
	case servicelog.Service:
		return strategy{
			control: story{theme: inTurn, summary: "one request after another", moves: []scenarios.Move{first, move(replicas.Finish, ""), send(replicas.Request, 0, b)}},
			// A slow burst can make a request give up its wait too, but the delay shows that cause more clearly, and every time.
			races:   []string{queuedWork, overtake, halfway, oneCopy, replicas.Delay, burst},
			faults:  []string{lostAnswer, replicas.Reset, replicas.Cut, replicas.Freeze, lateHalf, replicas.Terminate, replicas.Kill, replicas.KillMain},
			stories: plan.requestStories, most: plan.mostOfQuick, order: plan.writesFirst, repeats: agenda.repeatsInService,
			lanes: 1, // its stories are short, and its copies may be large
		}
	case servicelog.Job:
		return strategy{
			control: story{theme: inTurn, summary: "one run after another", moves: []scenarios.Move{first}},
			races:   []string{overtake, halfway, replicas.Delay, burst},
			// A kill is the plainest way to leave a lock behind.
			faults:  []string{replicas.Kill, replicas.Terminate, replicas.KillMain, replicas.Reset, lostAnswer, replicas.Cut, replicas.Freeze, lateHalf},
			stories: plan.requestStories, most: plan.mostOfJob, order: plan.bisect, repeats: agenda.repeatsInJob,
			lanes: min(mostLanes, cores), // a run keeps a processor busy
		}
	}
	return strategy{
		control: story{theme: inTurn, summary: "one copy", moves: []scenarios.Move{move(replicas.Alone, a)}},
		races:   []string{overtake, twoItems, burst, halfway},
		// The takeover after a kill shows the lease.
		faults:  []string{replicas.Kill, replicas.Terminate, lostAnswer, replicas.Cut, replicas.Freeze, replicas.Reset, lateHalf},
		stories: plan.daemonStories, most: plan.mostOfDaemon, order: plan.bisect, repeats: agenda.repeatsInDaemon,
		lanes: min(mostLanes, 2*cores), // its stories mostly wait
	}
}

func (p plan) strategy() strategy { return strategyOf(p.config.Kind) }
