package explain

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// scriptedWorkshop ends each story as its script says.
type scriptedWorkshop struct {
	stories []ending
	repeat  error
	repeats int
}

type ending struct {
	log *servicelog.Log
	err error
}

func (w *scriptedWorkshop) PlayRepaired(context.Context, race.Repair, execute.Pace, []scenarios.Move) (*servicelog.Log, error) {
	next := w.stories[0]
	w.stories = w.stories[1:]
	return next.log, next.err
}

func (w *scriptedWorkshop) RepeatRepaired(context.Context, race.Repair, time.Time) (int, error) {
	w.repeats++
	return 3, w.repeat
}

// signups returns a story in which A has added a user. One request after another adds one user too.
func signups(change func(*servicelog.Log)) ending {
	user := servicelog.Row{Table: "users", Change: servicelog.Added, Values: map[string]string{"email": "a"}}
	created := servicelog.Answer{Outcome: servicelog.Done, Status: "201"}
	refused := servicelog.Answer{Outcome: servicelog.Refused, Status: "409"}
	l := &servicelog.Log{Rows: []servicelog.Row{user}, Read: &worklog.Check{}}
	l.Titles = []string{"POST /signup"}
	l.Serial = []servicelog.Serial{
		{},
		{Order: []int{0}, Answers: []servicelog.Answer{created}, Rows: l.Rows},
		{Order: []int{0, 0}, Answers: []servicelog.Answer{created, refused}, Rows: l.Rows},
	}
	l.Requests = []servicelog.Request{
		{Copy: "A", Answer: created, Sent: 1, Answered: 9, Ended: 9},
		{Copy: "B", Answer: refused, Sent: 2, Answered: 8, Ended: 8},
	}
	change(l)
	return ending{log: l}
}

func rejectB(code string) func(*servicelog.Log) {
	return func(l *servicelog.Log) {
		l.Requests[1].Answer = servicelog.Answer{Outcome: servicelog.Unknown, Status: "500"}
		l.Requests[1].Failure = "500"
		insert := &servicelog.Call{Copy: "B", Protocol: "PostgreSQL", Sent: 3, Answered: 4, Failed: true}
		insert.Written = []string{"users"}
		insert.Code = code
		l.Calls = servicelog.Calls{insert}
	}
}

func indexTrials() Trials {
	index := race.Repair{Kind: "index", Index: &schema.Index{Table: "users", Keys: []string{"email"}}}
	return Trials{repairs: []race.Repair{index}, failed: make([]plan.Story, 1), further: make([]plan.Story, 1), checked: &Checked{}}
}

func TestARepairWorksOnlyOnEvidence(t *testing.T) {
	clean := signups(func(*servicelog.Log) {})
	duplicate := signups(func(l *servicelog.Log) { l.Rows = append(l.Rows, l.Rows[0]) })
	stuck := signups(func(l *servicelog.Log) { l.Recovery = &worklog.Check{Failure: "it waits"} })
	unread := signups(func(l *servicelog.Log) { l.Read = nil })
	loser := signups(rejectB("23505"))
	missed := ending{err: oracle.Missed("no hold")}
	for name, c := range map[string]struct {
		workshop scriptedWorkshop
		isError  bool
		isLate   bool
		want     string
	}{
		"all is well":                   {workshop: scriptedWorkshop{stories: []ending{clean, clean}}, want: "works: the harm was gone in 2 stories, and 3 requests"},
		"a further story does not come": {workshop: scriptedWorkshop{stories: []ending{clean, missed}}, want: "works: the harm was gone in 1 story"},
		"the failed story does not":     {workshop: scriptedWorkshop{stories: []ending{missed}}, want: "untried"},
		"the data is not read":          {workshop: scriptedWorkshop{stories: []ending{unread}}, want: "untried"},
		"a further story has the harm":  {workshop: scriptedWorkshop{stories: []ending{clean, duplicate}}, want: "fails: the harm stayed"},
		"a request is stuck":            {workshop: scriptedWorkshop{stories: []ending{stuck}}, want: "fails"},
		"the loser fails":               {workshop: scriptedWorkshop{stories: []ending{loser, clean}}, want: "before. The loser now fails"},
		"an error stays an error":       {workshop: scriptedWorkshop{stories: []ending{loser}}, isError: true, want: "fails: a request failed"},
		"a deadlock is new":             {workshop: scriptedWorkshop{stories: []ending{signups(rejectB("40P01"))}}, want: "fails: a request failed"},
		"another request is refused":    {workshop: scriptedWorkshop{stories: []ending{clean, clean}, repeat: execute.Refutation("no")}, want: "fails: no"},
		"the requests cannot be sent":   {workshop: scriptedWorkshop{stories: []ending{clean, clean}, repeat: errors.New("no")}, want: "untried: no"},
		"no time is left":               {isLate: true, want: "untried: the time"},
	} {
		trials := indexTrials()
		trials.isError = c.isError
		deadline := time.Now().Add(time.Hour)
		if c.isLate {
			deadline = time.Time{}
		}
		made := trials.Make(t.Context(), &c.workshop, execute.Pace{}, deadline)
		if got := fmt.Sprintf("%s: %s", made[0].Result, made[0].Outcome); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheRequestsAreRepeatedOnceForEachRepair(t *testing.T) {
	clean := signups(func(*servicelog.Log) {})
	w := &scriptedWorkshop{stories: []ending{clean, clean, clean, clean}}
	trials := indexTrials()
	for range 2 {
		if made := trials.Make(t.Context(), w, execute.Pace{}, time.Now().Add(time.Hour)); made[0].Result != servicelog.RepairWorks {
			t.Fatal(made)
		}
	}
	if w.repeats != 1 {
		t.Errorf("the requests were repeated %d times", w.repeats)
	}
}
