package plan

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// takeAll returns the stories of a service that starts slowly, and whose two requests call the API four times.
func takeAll(budget time.Duration, found ...damage) (all []Story, q *Queue) {
	var profile learn.Profile
	for n := range 4 {
		profile.Steps = append(profile.Steps, learn.Step{Call: &servicelog.Call{Server: servicelog.API, Role: servicelog.Writes, Number: n + 1}})
	}
	p := New(&program.Config{Service: program.Service{Requests: []string{"POST /"}}}, learn.Knowledge{Requests: []learn.Profile{profile, profile}, Start: 10 * time.Second})
	q = NewQueue(p, Round{}, Options{HasBudget: budget > 0})
	q.damage = found
	for next, ok := q.Take(); ok; next, ok = q.Take() {
		all = append(all, next)
		q.Done(next)
	}
	return all, q
}

func TestABudgetPlaysTheUsualPlanFirst(t *testing.T) {
	usual, without := takeAll(0)
	all, with := takeAll(time.Hour)
	if len(all) != len(with.Plan.Stories()) || len(usual) >= len(all) || !reflect.DeepEqual(all[:len(usual)], usual) {
		t.Errorf("the %d stories with a budget must be all, and must begin with the %d usual ones", len(all), len(usual))
	}
	if !reflect.DeepEqual(with.Planned, without.Planned) || len(with.Close()) > 0 || len(without.Close()) != len(all)-len(usual) {
		t.Errorf("with a budget: %v %v; without: %v %v", with.Planned, with.Close(), without.Planned, without.Close())
	}
}

func TestATimerThatIsFoundLateGetsItsStories(t *testing.T) {
	write := &servicelog.Call{Copy: a, Server: servicelog.API, Role: servicelog.Writes, Number: 1}
	profile := learn.Profile{Steps: []learn.Step{{Call: write}}}
	known := learn.Knowledge{Requests: []learn.Profile{profile}, Start: time.Second}
	q := NewQueue(New(&program.Config{Service: program.Service{Requests: []string{"POST /"}}}, known), Round{}, Options{})
	first, _ := q.Take()
	q.Done(first)

	profile.Work = servicelog.Calls{{Copy: a, Server: servicelog.API, Role: servicelog.Writes, Number: 2, Polled: true}}
	known.Requests = []learn.Profile{profile}
	known.Backlogs = [][2]int{{0, 0}}
	q.Update(known)
	var themes []string
	for next, ok := q.Take(); ok; next, ok = q.Take() {
		themes = append(themes, next.Theme)
		q.Done(next)
	}
	if !slices.Contains(themes, QueuedWork) {
		t.Errorf("after %s, the themes are %v", first.Theme, themes)
	}
}

func TestEachRequestGetsItsShareOfALimitedTheme(t *testing.T) {
	all, _ := takeAll(0)
	kills := map[int]int{}
	for _, s := range all {
		if s.Theme == move.Kill {
			kills[s.Pair[0]]++
		}
	}
	if kills[0] != 2 || kills[1] != 2 {
		t.Errorf("the kills by request are %v", kills)
	}
}

func TestDamageEndsOnlyTheTestOfItsOwnRequests(t *testing.T) {
	ofOthers := func(all []Story) int {
		return len(slices.DeleteFunc(slices.Clone(all), func(s Story) bool { return s.Pair == [2]int{} }))
	}
	all, _ := takeAll(time.Hour)
	left, _ := takeAll(time.Hour, damage{Story: Story{Theme: Overtake}, withoutFault: true})
	if ofOthers(left) != ofOthers(all) || len(left)-ofOthers(left) != 4 {
		t.Errorf("the other requests keep %d of %d stories, and the damaging one %d", ofOthers(left), ofOthers(all), len(left)-ofOthers(left))
	}
}
