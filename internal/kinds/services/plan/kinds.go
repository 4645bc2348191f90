package plan

import (
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/kind"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/scenarios"
)

// kindRules is how planning differs between the kinds of programs.
type kindRules struct {
	control Story    // the story in which nothing overlaps and nothing fails
	themes  []string // in the order in which they are played
	stories func(*Plan) []Story
	// The bursts of two equal and of two different requests. Each letter names the copy that gets a request.
	equalBursts, mixedBursts []string
	// limit returns how many stories of a theme are in the usual plan, given the theme's first story.
	limit func(*Plan, Story) int
	// order sorts the stories of a theme, so that those which most likely fail come first.
	order func(*Plan, []Story)
	// repeats reports whether a story would mostly repeat damage that the same requests have already caused.
	repeats func(*Queue, Story, damage) bool

	reduces        bool // drop equivalent stories; safe only for a service, whose calls name all shared data
	findsTimers    bool // the model can gain a timer during the search
	recorded       bool // the requests and their data come from the application's tests
	findsWork      bool // the copies fetch their work themselves
	holdsFirstCall bool // a halfway story may hold B at its very first call
}

func rulesOf(c *program.Config) kindRules {
	switch kind.Of(c) {
	case kind.Service:
		return serviceRules()
	case kind.Application:
		rules := serviceRules()
		rules.recorded = true
		rules.limit = applicationLimit
		rules.equalBursts = []string{"AB", "AA"} // skip long bursts: a separate candidate tests the last unit
		rules.mixedBursts = []string{"AB"}       // both orders of the pair get this burst
		return rules
	case kind.Job:
		return jobRules()
	case kind.Worker:
		rules := daemonRules(workerStories)
		rules.holdsFirstCall = true
		return rules
	}
	return daemonRules(schedulerStories)
}

func serviceRules() kindRules {
	inTurn := []scenarios.Move{requestTo(a, 0), move.New(move.Finish, ""), requestTo(b, 0)}
	return kindRules{
		control: Story{Theme: InTurn, Summary: "one request after another", Moves: inTurn},
		// Play the delay before the burst. Both can make a request give up waiting for a lock, but only the delay does so reliably.
		themes: []string{
			QueuedWork, Overtake, Halfway, OneCopy, move.Delay, Burst,
			LostAnswer, move.Reset, move.Cut, move.Freeze, LateHalfway, move.Terminate, move.Kill, move.KillMain,
		},
		stories:     serviceStories,
		equalBursts: []string{"AB", "AA", "ABAB", strings.Repeat("AB", learn.Burst/2)},
		mixedBursts: []string{"AB", "BA"},
		limit:       serviceLimit,
		order:       orderWritesFirst,
		repeats:     repeatsInService,
		reduces:     true,
		findsTimers: true,
	}
}

func jobRules() kindRules {
	return kindRules{
		control: Story{Theme: InTurn, Summary: "one run after another", Moves: []scenarios.Move{requestTo(a, 0)}},
		// The kill is the first fault, because it is the plainest way to leave a lock behind.
		themes: []string{
			Overtake, Halfway, move.Delay, Burst,
			move.Kill, move.Terminate, move.KillMain, move.Reset, LostAnswer, move.Cut, move.Freeze, LateHalfway,
		},
		stories:     jobStories,
		equalBursts: []string{"AB"},
		limit:       jobLimit,
		order:       orderSlowStories,
		repeats:     repeatsInJob,
	}
}

func daemonRules(stories func(*Plan) []Story) kindRules {
	return kindRules{
		control: Story{Theme: InTurn, Summary: "one replica", Moves: []scenarios.Move{move.New(move.Alone, a)}},
		// The kill is the first fault, because the time until the takeover measures the lease.
		themes: []string{
			Overtake, TwoItems, Burst, Halfway,
			move.Kill, move.Terminate, LostAnswer, move.Cut, move.Freeze, move.Reset, LateHalfway,
		},
		stories:   stories,
		limit:     daemonLimit,
		order:     orderSlowStories,
		repeats:   repeatsInDaemon,
		findsWork: true,
	}
}

// Control returns the story in which nothing overlaps and nothing fails.
func Control(c *program.Config) Story { return rulesOf(c).control }
