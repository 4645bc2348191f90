package copies

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// planOf returns the plan for a program that sends the same request n times, and has a server if n > 0.
func planOf(c program.Config, n int) Plan {
	c.Command = []string{"job"}
	return Plan{Config: &c, HasServer: n > 0, Requests: slices.Repeat([]worklog.Request{{Name: "GET k"}}, n)}
}

// outline returns the moves of stories. A move at a request is shown as "what happens@index".
func outline(stories []Story) string {
	var all []string
	for _, s := range stories {
		var moves []string
		for i, m := range s.Moves {
			if i == 0 && s.At >= 0 {
				m.Name = fmt.Sprintf("%s%s@%d", m.At.Fault, m.At.Doing, s.At)
			}
			moves = append(moves, m.Name)
		}
		all = append(all, strings.Join(moves, " "))
	}
	return strings.Join(all, ", ")
}

func TestTheDescriptionDecidesWhichStoriesExist(t *testing.T) {
	type config = program.Config
	some := []string{"cut", "kill"}
	for name, c := range map[string]struct {
		plan Plan
		want string // Control | DuringWork | Overtakings | the likeliest of AtRequests
	}{
		"daemon":        {planOf(config{Work: "x", Faults: some}, 1), "start start linger | start start cut outlast, start start die outlast |  | "},
		"no server":     {planOf(config{Work: "x", Faults: some, TTL: time.Second}, 0), "start start linger | start start outlast, start start die outlast |  | "},
		"silent job":    {planOf(config{Once: true, Faults: []string{"overtake", "kill"}}, 1), "race |  | visit@0 | kill@0 start outlast"},
		"job with logs": {planOf(config{Once: true, Work: "x", Faults: []string{"kill"}}, 1), "race | start die start outlast |  | kill@0 start outlast"},
		"invariant":     {planOf(config{Once: true, Work: "x", Invariant: "true", Faults: []string{"overtake", "kill"}}, 1), "race | start die start outlast | start@0, visit@0 | kill@0 visit outlast"},
		"payload":       {planOf(config{Once: true, Env: []string{"RUN={payload}"}, Faults: []string{"overtake", "kill"}}, 1), "start start linger | start start die outlast | start@0 | "},
	} {
		overtakings, _ := c.plan.Overtakings()
		likeliest, _ := c.plan.AtRequests(nil)
		if got := strings.Join([]string{outline([]Story{c.plan.Control()}), outline(c.plan.DuringWork()), outline(overtakings), outline(likeliest)}, " | "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestTheLikeliestFaultsHitWhileTheLockIsHeld(t *testing.T) {
	for _, c := range []struct {
		fault         string
		ttl           time.Duration
		guarded, want []int
	}{
		{"kill", 0, nil, []int{0, 4, 8}},
		{"kill", 0, []int{6, 2, 3}, []int{2, 3, 6}},
		{"kill-main", time.Second, nil, []int{4}},
		{"freeze", 0, nil, []int{4}},
		{"freeze", time.Second, nil, []int{0, 4, 8}},
	} {
		likeliest, more := planOf(program.Config{Once: true, TTL: c.ttl, Faults: []string{c.fault}}, 9).AtRequests(c.guarded)
		if !slices.EqualFunc(likeliest, c.want, func(s Story, at int) bool { return s.At == at }) || len(likeliest)+len(more) != 9 {
			t.Errorf("%+v: %s, and %d more", c, outline(likeliest), len(more))
		}
	}
}

func TestOfManyEqualRequestsOnlyTheOuterOnesAreOvertaken(t *testing.T) {
	if all, left := planOf(program.Config{Once: true}, 100).Overtakings(); len(all) != 100 || left != 0 {
		t.Errorf("of 100 requests, %d are overtaken and %d left", len(all), left)
	}
	if all, left := planOf(program.Config{Once: true}, 101).Overtakings(); outline(all) != "visit@0, visit@1, visit@100" || left != 98 {
		t.Errorf("of 101 requests: %s, and %d left", outline(all), left)
	}
}

func TestMissed(t *testing.T) {
	type runs = []worklog.Execution
	atRequest, duringWork := Story{Kind: worklog.Kill, At: 0}, Story{Kind: worklog.Kill, At: -1}
	for name, c := range map[string]struct {
		story Story
		log   *worklog.Log
		want  bool
	}{
		"no history":        {atRequest, nil, false},
		"request not sent":  {atRequest, &worklog.Log{Executions: runs{{Failure: "status 1"}}}, true},
		"fault took effect": {atRequest, &worklog.Log{Executions: runs{{}}, Fault: &worklog.Fault{}}, false},
		"B had started":     {atRequest, &worklog.Log{Executions: runs{{}, {}}}, false},
		"job ended first":   {duringWork, &worklog.Log{Executions: runs{{}}}, true},
		"job failed first":  {duringWork, &worklog.Log{Executions: runs{{Failure: "status 1"}}}, false},
		"no fault planned":  {Story{At: -1}, &worklog.Log{Executions: runs{{}}}, false},
	} {
		if got := Missed(c.story, c.log); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

var refusalOfB = worklog.Request{Copy: second, Time: 6, Name: "SETNX k", Answer: "0"}

func TestGuarded(t *testing.T) {
	// A's request is held back until 10. B runs from 5 to 8, and succeeds.
	for name, c := range map[string]struct {
		change func(*worklog.Log)
		want   bool
	}{
		"B did the job":   {func(*worklog.Log) {}, false},
		"B never started": {func(l *worklog.Log) { l.Executions = nil }, false},
		"B failed":        {func(l *worklog.Log) { l.Executions[0].Failure = "status 1" }, true},
		"B waited":        {func(l *worklog.Log) { l.Executions[0].To = 11 }, true},
		"B was refused":   {func(l *worklog.Log) { l.Requests = []worklog.Request{refusalOfB} }, true},
		"B worked":        {func(l *worklog.Log) { l.Evidence = worklog.ByLog }, false},
		"B worked later":  {func(l *worklog.Log) { l.Evidence, l.Executions[0].To, l.Stretches[0].First = worklog.ByLog, 12, 11 }, true},
	} {
		l := &worklog.Log{Fault: &worklog.Fault{To: 10}, Executions: []worklog.Execution{{Copy: second, From: 5, To: 8}}, Stretches: []worklog.Stretch{{Copy: second, First: 6}}}
		if c.change(l); Guarded(l) != c.want {
			t.Errorf("%s: %t", name, !c.want)
		}
	}
}

func TestLearn(t *testing.T) {
	type runs = []worklog.Execution
	job, ofA := worklog.Program{Once: true}, worklog.Request{Copy: first, Time: 2, Name: "SETNX k", Answer: "1"}
	twice := runs{{Copy: first, From: 1, To: 4}, {Copy: second, From: 5, To: 8}}
	for name, c := range map[string]struct {
		log  worklog.Log
		want program.Learnt
		ends bool
	}{
		"job works again": {worklog.Log{Program: job, Executions: twice, Stretches: []worklog.Stretch{{Copy: second, First: 6}}}, program.Learnt{Takes: 3, WorksAgain: true, LocksAgain: true}, true},
		"job keeps lock":  {worklog.Log{Program: job, Executions: twice, Requests: []worklog.Request{refusalOfB}}, program.Learnt{Takes: 3}, true},
		"daemon":          {worklog.Log{Executions: runs{{Copy: first, From: 1, To: history.Never}}, Stretches: []worklog.Stretch{{Copy: first, First: 3}}}, program.Learnt{Takes: 2, LocksAgain: true}, false},
	} {
		c.log.End, c.log.Requests = 9, append(c.log.Requests, ofA)
		if got, requests, ends := Learn(&c.log); got != c.want || ends != c.ends || !slices.Equal(requests, []worklog.Request{ofA}) {
			t.Errorf("%s: %+v, %v, ends: %t", name, got, requests, ends)
		}
	}
}
