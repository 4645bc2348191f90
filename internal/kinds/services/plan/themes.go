package plan

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// A theme is a category of stories, and a row in the report's coverage. The other themes have the names of their faults.
const (
	InTurn      = "one after another"
	QueuedWork  = "queued work"
	Overtake    = "overtake"
	Halfway     = "halfway"
	OneCopy     = "one copy"
	TwoItems    = "two items"
	Burst       = "burst"
	LostAnswer  = servicelog.LostAnswer
	LateHalfway = "halfway after a cut"
)

var meanings = map[string]string{
	QueuedWork:       "the work that a request has queued overlaps with a request, or with other work",
	Overtake:         "A is delayed at a message while B runs",
	Halfway:          "A goes on while B is delayed too",
	OneCopy:          "both requests go to A",
	TwoItems:         "A is delayed with one item while B gets another",
	move.Delay:       "A is delayed until B gives up its wait",
	Burst:            "several requests begin at the same moment",
	LostAnswer:       "A does not get the response to a message",
	move.Reset:       "one connection of A ends",
	move.Cut:         "A is partitioned until its leases have ended",
	move.Freeze:      "A does not run until its leases have ended",
	LateHalfway:      "after its leases have ended, A goes on while B is delayed",
	move.Terminate:   "A gets SIGTERM, and B takes over",
	move.Kill:        "A is killed, and B takes over",
	move.KillMain:    "the main process of A is killed, but not its children",
	move.APIError:    "the outside API answers with 500",
	move.APITimeout:  "the outside API carries out a call, and never answers",
	move.APIConflict: "the outside API still works on a call, and answers its repeats with 409",
	move.Restart:     "the lock's server restarts while A holds the lock",
	move.Failover:    "the lock's server fails over while A holds the lock",
}

// Themes returns the themes of a program, in the order in which they are played.
func Themes(c *program.Config) (all []explore.Term) {
	last := []string{move.APIError, move.APITimeout, move.APIConflict, move.Restart, move.Failover}
	for _, name := range slices.Concat(rulesOf(c).themes, last) {
		all = append(all, explore.Term{Name: name, Meaning: c.Kind.Reword(meanings[name])})
	}
	return all
}

func isRace(theme string) bool {
	return slices.Contains([]string{InTurn, QueuedWork, Overtake, Halfway, OneCopy, TwoItems, Burst}, theme)
}
