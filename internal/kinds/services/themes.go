package services

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Themes of stories, as the coverage names them. The others have the names of their faults.
const (
	inTurn     = "one after another"
	queuedWork = "queued work"
	overtake   = "overtake"
	halfway    = "halfway"
	oneCopy    = "one copy"
	twoItems   = "two items"
	burst      = "burst"
	lostAnswer = servicelog.LostAnswer
	lateHalf   = "halfway after a cut"
)

var meanings = map[string]string{
	queuedWork:           "the work that a request has queued overlaps with a request, or with other work",
	overtake:             "A is held back at a message while B runs",
	halfway:              "A goes on while B is held back too",
	oneCopy:              "both requests go to A",
	twoItems:             "A is held back with one item while B gets another",
	replicas.Delay:       "A is held back until B gives up its wait",
	burst:                "several requests begin at the same moment",
	lostAnswer:           "A does not get the answer to a message",
	replicas.Reset:       "one connection of A ends",
	replicas.Cut:         "A is held back until its leases have ended",
	replicas.Freeze:      "A does not run until its leases have ended",
	lateHalf:             "after its leases have ended, A goes on while B is held back",
	replicas.Terminate:   "A gets SIGTERM, and B takes over",
	replicas.Kill:        "A is killed, and B takes over",
	replicas.KillMain:    "the main process of A is killed, but not its children",
	replicas.APIError:    "the outside API answers with 500",
	replicas.APITimeout:  "the outside API carries out a call, and never answers",
	replicas.APIConflict: "the outside API still works on a call, and answers its repeats with 409",
	replicas.Restart:     "the lock's server restarts while A holds the lock",
	replicas.Failover:    "a replica is promoted while A holds the lock",
}

// themesOf returns the themes in the order in which they are played.
func themesOf(kind servicelog.Kind) (all []explore.Term) {
	s := strategyOf(kind)
	for _, name := range slices.Concat(s.races, s.faults, []string{replicas.APIError, replicas.APITimeout, replicas.APIConflict, replicas.Restart, replicas.Failover}) {
		all = append(all, explore.Term{Name: name, Meaning: kind.Reword(meanings[name])})
	}
	return all
}
