package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// Routes adds up the rounds of an application by route. The zero value has no routes.
type Routes struct {
	all        []*route
	operations map[*routes.Operation]*operation
	met        map[meeting]bool
	changing   int // the number of routes that change data
	idle       int // the number of reads that made no call, and so belong to no route

	// These count only the rounds of the usual plan.
	interrupted int // the rounds during which the test ended
	lost        int // the pairs, last units and faults that an obstacle has ended

	lostLines []string // describes the lost rounds, including those beyond the usual plan
}

type route struct {
	reports.Route
	names      []string // including the former ones
	operations []*operation
	open       int    // the number of its main rounds that have not ended
	owned      bool   // the route belongs to this shard, and the user has not left it out
	modelled   bool   // a main round has made a model
	lostRound  bool   // an obstacle has ended a round other than a main one
	uncompared string // says that an operation changes only data that is not compared, or is ""
}

// operation holds the results of the rounds of one operation.
type operation struct {
	*routes.Operation
	raced      bool // its main round has ended without an obstacle
	uncompared bool // it changes only data that is not compared
	stories    int  // the stories of its main round that came to a verdict
	damaged    bool // a race with itself has damaged data
	untestable bool // its main round had an obstacle, or nothing to compare
}

// NewRoutes returns the routes of a catalog before any round.
func NewRoutes(c *program.Config, catalog *routes.Catalog) Routes {
	rs := Routes{operations: map[*routes.Operation]*operation{}, met: map[meeting]bool{}}
	rs.idle = len(catalog.Requests)
	byRoute := map[string][]*operation{}
	for _, o := range catalog.Operations {
		rs.operations[o] = &operation{Operation: o, uncompared: o.Uncompared != nil}
		rs.idle -= len(o.Requests)
		byRoute[o.Route] = append(byRoute[o.Route], rs.operations[o])
	}
	for _, name := range catalog.Routes() {
		r := newRoute(name, byRoute[name])
		r.names = catalog.Names(name)
		r.owned = c.ChoosesByNames(r.names) && c.Owns(name)
		if r.open > 0 || r.uncompared != "" {
			rs.changing++
		}
		rs.all = append(rs.all, r)
	}
	// A shard without a route could not pass, so it repeats a route of another shard.
	if !slices.ContainsFunc(rs.all, func(r *route) bool { return r.owned && r.open > 0 }) {
		if i := slices.IndexFunc(rs.all, func(r *route) bool { return c.ChoosesByNames(r.names) && r.open > 0 }); i >= 0 {
			rs.all[i].owned = true
		}
	}
	return rs
}

func newRoute(name string, operations []*operation) *route {
	r := &route{Route: reports.Route{Name: name}, operations: operations}
	var refusals []string
	var uncompared []string
	for _, o := range operations {
		if o.Changed {
			r.open++
		}
		if o.Refused() && o.MayChange() {
			refusals = append(refusals, strconv.Itoa(o.Requests[0].Status))
		} else if o.Unanswered() && o.MayChange() {
			refusals = append(refusals, "no response")
		}
		uncompared = appendNew(uncompared, o.Uncompared...)
	}
	if r.open == 0 && len(refusals) == len(operations) {
		r.Reason = "each of its requests in the tests was refused, or failed (" + strings.Join(appendNew(nil, refusals...), ", ") + ")"
	}
	if r.open == 0 && slices.ContainsFunc(operations, (*operation).Unreached) {
		r.Reason = cmp.Or(r.Reason, "a test of it failed (424), and its other requests changed no data")
	}
	if uncompared != nil {
		r.uncompared = "it changes only data that is not compared, in " + strings.Join(uncompared, ", ")
	}
	return r
}

// find returns a route, or nil.
func (rs *Routes) find(name string) *route {
	for _, r := range rs.all {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// HasObstacles reports whether a route is known to be untestable.
func (rs *Routes) HasObstacles() bool {
	return slices.ContainsFunc(rs.all, func(r *route) bool { return r.owned && r.Reason != "" })
}

// Owns reports whether this shard tests a candidate.
func (rs *Routes) Owns(c candidate.Candidate) bool { return rs.find(c.Routes()[0]).owned }

// Changing returns how many routes change data, and the number of all routes.
func (rs *Routes) Changing() (changing, all int) { return rs.changing, len(rs.all) }

// CheckPattern returns an error unless an entry of --only or --skip matches a route.
func (rs *Routes) CheckPattern(pattern string) error {
	var changing []string
	for _, r := range rs.all {
		if program.MatchesRoute(pattern, r.names...) {
			return nil
		}
		if r.open > 0 {
			changing = append(changing, r.Name)
		}
	}
	return fmt.Errorf("%q matches no route. These routes change data: %s", pattern, strings.Join(changing, ", "))
}

// IsRedundant reports whether a round would only repeat the obstacle or the damage of an earlier round.
// The races of a recorded pair are never redundant, because they begin in other data. Those of an aimed pair are
// redundant if the recorded pair has met in one row already.
func (rs *Routes) IsRedundant(round plan.Round, exhaustive bool) bool {
	if round.Type == candidate.Aimed && round.Phase == plan.Races {
		return rs.met[meetingOf(round, round.Table)]
	}
	beginsInOtherData := round.Type == candidate.Pair || round.Type == candidate.Sequence
	if round.IsMain() || (beginsInOtherData && round.Phase == plan.Races) {
		return false
	}
	return slices.ContainsFunc(round.Operations, func(o *routes.Operation) bool {
		return rs.operations[o].untestable || (rs.operations[o].damaged && !exhaustive)
	})
}

// Begin notes that a main round has its model. protection lists the locks, indexes and conditions of its request.
func (rs *Routes) Begin(round plan.Round, protection []string) {
	r := rs.find(round.Routes()[0])
	r.modelled = true
	r.Protection = appendNew(r.Protection, protection...)
}

// NoteUncompared ends a main round whose request changes nothing that is compared.
func (rs *Routes) NoteUncompared(round plan.Round, reason string) {
	r := rs.find(round.Routes()[0])
	r.open--
	r.uncompared = cmp.Or(r.uncompared, reason)
	rs.operations[round.Operations[0]].uncompared = true
	rs.operations[round.Operations[0]].untestable = true
}

// NoteObstacle notes why a round could not be tested.
func (rs *Routes) NoteObstacle(round plan.Round, reason string) {
	r := rs.find(round.Routes()[0])
	if round.IsMain() {
		r.Reason = cmp.Or(r.Reason, reason)
		rs.operations[round.Operations[0]].untestable = true
		return
	}
	r.lostRound = true
	isListedAsUntested := func(name string) bool { return rs.find(name).owned && rs.find(name).Reason != "" }
	if slices.ContainsFunc(round.Routes(), isListedAsUntested) {
		return
	}
	rs.lostLines = appendNew(rs.lostLines, describeRound(round)+": "+reason)
	if round.Extra == nil {
		rs.lost++
	}
}

// How reports describe a race for the last unit, and how baselines have stored that.
const lastUnitWords, storedLastUnitWords = " when only one more can succeed", " at its last unit"

func describeRound(round plan.Round) string {
	text := strings.Join(round.Routes(), " with ")
	switch round.Type {
	case candidate.LastUnit:
		text += lastUnitWords
	case candidate.Varied:
		text += " " + round.Variation
	case candidate.Aimed:
		text += " for one row"
	case candidate.Sequence:
		text = round.Operations[0].Route + " and then " + round.Operations[1].Route + " by two clients"
	}
	if round.Phase == plan.Faults {
		text += " under faults"
	}
	return text
}

// count counts a story with a verdict for the routes of its round.
func (rs *Routes) count(round plan.Round, played *reports.Run, log *servicelog.Log, isExcused func(checker.Harm) bool) {
	if round.IsMain() {
		rs.operations[round.Operations[0]].stories++
	}
	names := round.Routes()
	for _, name := range names {
		rs.find(name).Stories++
	}
	racesItself := round.Phase == plan.Races && !round.Type.IsPair()
	for _, p := range verdict.Flaws(played) {
		accepted := slices.Contains(played.Known, p.Name)
		isNewDamage := !accepted && p.Harm.Kind == servicelog.Damage
		if racesItself && isNewDamage && !log.MayBeHarmless() {
			rs.operations[round.Operations[0]].damaged = true
		}
		for _, name := range names {
			if len(names) == 1 || slices.Contains(p.Harm.Requests, name) {
				rs.find(name).addHarm(p.Harm.Kind, accepted, isExcused(*p.Harm))
			}
		}
	}
}

func (r *route) addHarm(harm string, accepted, excused bool) {
	switch {
	case !accepted:
		r.Harms = appendNew(r.Harms, harm)
	case !excused: // the coverage lists excused harm apart
		r.Accepted = appendNew(r.Accepted, harm)
	}
}

// end records the end of a round whose model was built. doubt says why the round cannot pass, or is "".
func (rs *Routes) end(round plan.Round, doubt string, finished bool) {
	if !finished {
		if round.Extra == nil {
			rs.interrupted++
		}
		return
	}
	if doubt != "" {
		rs.NoteObstacle(round, doubt)
	}
	switch {
	case !round.IsMain():
	case rs.operations[round.Operations[0]].stories == 0:
		rs.NoteObstacle(round, "no story came to a verdict")
	default:
		rs.find(round.Routes()[0]).open--
		rs.operations[round.Operations[0]].raced = doubt == ""
	}
}

// Progress returns how many of the shard's routes have ended their main rounds, and how many have such rounds.
func (rs *Routes) Progress() (done, planned int) {
	for _, r := range rs.all {
		if !r.owned || (r.open == 0 && r.Stories == 0) {
			continue
		}
		planned++
		if r.open == 0 || r.Reason != "" {
			done++
		}
	}
	return done, planned
}
