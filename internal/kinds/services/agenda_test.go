package services

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// takeAll returns the stories of a service that starts slowly, and whose two requests call the API four times.
func takeAll(budget time.Duration, found ...damage) (all []story, g agenda) {
	var profile learn.Profile
	for n := range 4 {
		profile.Steps = append(profile.Steps, learn.Step{Call: &servicelog.Call{Server: servicelog.API, Role: servicelog.Writes, Number: n + 1}})
	}
	p := plan{Knowledge: learn.Knowledge{Requests: []learn.Profile{profile, profile}, Start: 10 * time.Second}, config: &program.Config{Service: program.Service{Requests: []string{"POST /"}}}}
	g = newAgenda(&explore.Test{Subjects: []run.Spec{{}}, Budget: budget}, p, reports.Grid{})
	g.add(p.stories())
	g.damage = found
	for next, ok := g.take(); ok; next, ok = g.take() {
		all = append(all, next)
		g.playing[next.theme]--
	}
	return all, g
}

func TestABudgetPlaysTheUsualPlanFirst(t *testing.T) {
	usual, without := takeAll(0)
	all, with := takeAll(time.Hour)
	if len(all) != len(with.plan.stories()) || len(usual) >= len(all) || !reflect.DeepEqual(all[:len(usual)], usual) {
		t.Errorf("the %d stories with a budget must be all, and must begin with the %d usual ones", len(all), len(usual))
	}
	if !reflect.DeepEqual(with.counts, without.counts) || len(with.unplayed()) > 0 || len(untested(without.test, servicelog.Service, without.unplayed())) != 2 {
		t.Errorf("with a budget: %v %v; without: %v %v", with.counts, with.unplayed(), without.counts, without.unplayed())
	}
}

func TestEachRequestGetsItsShareOfALimitedTheme(t *testing.T) {
	all, _ := takeAll(0)
	kills := map[int]int{}
	for _, s := range all {
		if s.theme == replicas.Kill {
			kills[s.pair[0]]++
		}
	}
	if kills[0] != 2 || kills[1] != 2 {
		t.Errorf("the kills by request are %v", kills)
	}
}

func TestDamageEndsOnlyTheTestOfItsOwnRequests(t *testing.T) {
	ofOthers := func(all []story) int {
		return len(slices.DeleteFunc(slices.Clone(all), func(s story) bool { return s.pair == [2]int{} }))
	}
	all, _ := takeAll(time.Hour)
	left, _ := takeAll(time.Hour, damage{story{theme: overtake}, true})
	if ofOthers(left) != ofOthers(all) || len(left)-ofOthers(left) != 4 {
		t.Errorf("the other requests keep %d of %d stories, and the damaging one %d", ofOthers(left), ofOthers(all), len(left)-ofOthers(left))
	}
}
