package servicelog

import (
	"fmt"
	"hash/crc32"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

var (
	created = Answer{Outcome: Done, Status: "201"}
	gone    = Answer{Outcome: Refused, Status: "410"}
	busy    = Answer{Outcome: Refused, Status: "409"}
	failed  = Answer{Outcome: Unknown, Status: "500"}

	charge = Row{Table: "POST /charges", Change: Called}
	order  = Row{Table: "orders", Change: Added}
)

func stock(n string) Row {
	return Row{Table: "items", Change: Changed, Values: map[string]string{"id": "1", "stock": n, "sold": "true"}, Was: map[string]string{"stock": "1", "sold": "false"}}
}

// sale returns a story in which A and B sell the last item at the same time. Its data is right.
func sale(first, second Answer) *Log {
	sold := []Row{charge, order, stock("0")}
	l := &Log{
		Model:    Model{Titles: []string{"POST /buy"}, Serial: []Serial{{}, {Order: []int{0}, Answers: []Answer{created}, Rows: sold}, {Order: []int{0, 0}, Answers: []Answer{created, gone}, Rows: sold}}},
		Requests: []Request{{Copy: "A", Answer: first, Sent: 1, Answered: 90, Ended: 99}, {Copy: "B", Answer: second, Sent: 10, Answered: 50, Ended: 99}},
		Rows:     sold, Read: &worklog.Check{},
	}
	for i, r := range l.Requests {
		if r.Answer == failed {
			l.Requests[i].Failure = r.Status
		}
	}
	return l
}

// named returns facts that are equal for equal names.
func named(name string) Facts { return Facts{Form: crc32.ChecksumIEEE([]byte(name))} }

func kindAndData(l *Log) string {
	if h := l.Harm(); h != nil {
		return fmt.Sprint(h.Kind, h.Data)
	}
	return ""
}

func TestKindsOfHarm(t *testing.T) {
	type change func(*Log)
	rows := func(all ...Row) change { return func(l *Log) { l.Rows = all } }
	kind := func(k Kind) change { return func(l *Log) { l.Kind = k } }
	secondGets := func(a Answer) change { return func(l *Log) { l.Serial[2].Answers[1] = a } }
	killed := func(l *Log) { l.Incidents, l.Requests[0].Unfinished = []Incident{{Kind: worklog.Kill}}, true }
	broken := func(l *Log) { l.Invariant = &worklog.Check{Failure: "money is missing"} }
	put := func(l *Log) { l.Requests[0].Method, l.Requests[1].Method = "PUT", "PUT" }
	addsUp := func(l *Log) {
		l.Serial[2] = Serial{Order: []int{0, 0}, Answers: []Answer{created, created}, Rows: []Row{charge, order, order, stock("0")}}
	}
	twoUsers := func(l *Log) {
		l.Titles, l.Requests[1].Index, l.Serial[2].Order = append(l.Titles, l.Titles...), 1, []int{0, 1}
	}
	const answers = "answers[POST /charges items.sold items.stock orders]"
	for name, c := range map[string]struct {
		story   *Log
		changes []change
		want    string
	}{
		"a serial run":                   {sale(created, gone), nil, ""},
		"one column differs":             {sale(created, created), []change{rows(charge, order, stock("-1"))}, "damage[items.stock]"},
		"a new row differs":              {sale(created, gone), []change{rows(charge, Row{Table: "orders", Change: Added, Values: map[string]string{"tries": "2"}}, stock("0"))}, "damage[orders.tries]"},
		"a lost update":                  {sale(created, created), []change{addsUp}, "damage[orders]"},
		"two promises":                   {sale(created, created), nil, answers},
		"equal PUTs":                     {sale(created, created), []change{put}, ""},
		"equal PUTs with wrong data":     {sale(created, created), []change{put, rows(charge, order, order, stock("0"))}, "damage[orders]"},
		"equal PUTs with a precondition": {sale(created, created), []change{put, secondGets(Answer{Outcome: Refused, Status: "412"})}, answers},
		"the PUTs of two users":          {sale(created, created), []change{put, twoUsers}, answers},
		"an error":                       {sale(created, failed), nil, "error[]"},
		"an error with damage":           {sale(created, failed), []change{rows(order)}, "damage[POST /charges items.sold items.stock]"},
		"the error of a serial run":      {sale(created, failed), []change{secondGets(failed)}, ""},
		"one error more than there":      {sale(failed, failed), []change{secondGets(failed), rows()}, "error[]"},
		"an error after a fault":         {sale(failed, created), []change{killed}, ""},
		"a missing row":                  {sale(failed, gone), []change{killed, rows(charge, stock("0"))}, "half-done[orders]"},
		"an orphan row":                  {sale(failed, created), []change{killed, rows(charge, order, order, stock("0"))}, "half-done[orders]"},
		"a second charge":                {sale(failed, created), []change{killed, rows(charge, charge, order, stock("0"))}, "damage[POST /charges]"},
		"an invariant after a fault":     {sale(failed, gone), []change{killed, broken, rows(charge, stock("0"))}, "damage[orders the invariant]"},
		"an invariant without data":      {sale(created, gone), []change{broken, func(l *Log) { l.Read = nil }}, "damage[the invariant]"},
		"a worker skips a step":          {sale(created, created), []change{kind(Worker), killed, rows(charge, stock("0"))}, "half-done[orders]"},
		"a worker repeats a step":        {sale(created, created), []change{kind(Worker), killed, rows(charge, order, stock("-1"))}, "damage[items.stock]"},
		"a migration repeats a step":     {sale(failed, created), []change{kind(Job), killed, rows(charge, order, order, stock("0"))}, "damage[orders]"},
	} {
		for _, change := range c.changes {
			change(c.story)
		}
		if got := kindAndData(c.story); got != c.want {
			t.Errorf("%s: the harm is %q, want %q", name, got, c.want)
		}
	}
}

// A has the lock from 3 to 80, and is held back from 5 to 60. B answers with 500 at 50.
func TestOnlyALockExcusesAnError(t *testing.T) {
	call := func(role Role, text string) *Call { return &Call{Role: role, Facts: named(text), Answered: 1} }
	rejected := func(answer string) *Call {
		return &Call{Role: Writes, Objects: []string{"orders"}, Facts: Facts{Code: answer}, Failed: true, Answered: 1}
	}
	for name, c := range map[string]struct {
		calls Calls
		want  string
	}{
		"the lock is refused":              {Calls{call(Denied, "lock")}, ""},
		"a script is loaded after that":    {Calls{call(Denied, "lock"), rejected("NOSCRIPT")}, ""},
		"NOWAIT":                           {Calls{rejected("55P03"), rejected("25P02")}, ""},
		"SKIP LOCKED":                      {Calls{call(Locks, "lock")}, ""},
		"the server ends the wait":         {Calls{rejected("57014")}, ""},
		"the client ends the wait":         {Calls{{Role: Locks}}, ""},
		"B reads unfinished work":          {Calls{call(Reads, "read")}, "error[]"},
		"B ignores the refusal":            {Calls{call(Denied, "lock"), rejected("23505")}, "error[orders]"},
		"B gets a lock after a refusal":    {Calls{call(Denied, "other"), call(Locks, "other")}, "error[]"},
		"B goes on under a lock, as A has": {Calls{call(Locks, "lock"), call(Writes, "write")}, "error[]"},
		"a deadlock at a lock":             {Calls{{Role: Denied, Facts: Facts{Code: "1213"}, Answered: 1}}, "error[deadlock]"},
	} {
		l := sale(created, failed)
		for i, own := range c.calls {
			own.Copy, own.Connection, own.Sent = "B", 2, int64(20+2*i)
			own.Answered *= own.Sent + 1
		}
		l.Calls = slices.Concat(Calls{
			{Copy: "A", Role: Locks, Facts: named("lock"), Sent: 2, Answered: 3}, {Copy: "A", Role: Writes, Sent: 5, HeldUntil: 60, Answered: 61},
		}, c.calls, Calls{{Copy: "A", Role: Unlocks, Sent: 80, Answered: 81}})
		if got := kindAndData(l); got != c.want {
			t.Errorf("%s: the harm is %q, want %q", name, got, c.want)
		}
	}
}

func TestARefusedLockExcusesNoCrashOfAService(t *testing.T) {
	l := sale(created, failed)
	l.Calls, l.Incidents = Calls{{Copy: "B", Role: Denied, Sent: 20, Answered: 21}}, []Incident{{Time: 95, Copy: "B", Kind: Crashes}}
	if got := kindAndData(l); got != "error[the process]" {
		t.Errorf("the harm is %q", got)
	}
	if l.Kind = Scheduler; l.Harm() != nil {
		t.Errorf("a scheduler that gives way has the harm %v", l.Harm())
	}
}

// A takes a lease of 20 at 3, is held back from 5 to 60, releases its lock at 80, and fails at 90.
func TestOnlyTheEndOfItsLeaseExcusesAFailedRun(t *testing.T) {
	type calls struct{ grant, lock, write, release *Call }
	type change func(*Log, calls)
	lease := func(d time.Duration) change { return func(_ *Log, c calls) { c.lock.Lease = d } }
	slow := func(l *Log, _ calls) { l.Took = 70 }
	unheld := func(_ *Log, c calls) { c.write.HeldUntil = 0 }
	heldAtLock := func(_ *Log, c calls) {
		c.lock.HeldUntil, c.lock.Answered, c.write.Sent, c.write.HeldUntil, c.write.Answered = 70, 71, 72, 0, 73
	}
	etcd := func(_ *Log, c calls) { c.grant.Does = fact.GrantsLease }
	for name, c := range map[string]struct {
		changes []change
		overdue bool
		harm    string
	}{
		"the lease has ended":                 {nil, true, ""},
		"the machine has stalled":             {[]change{unheld}, true, ""},
		"the release is rejected":             {[]change{func(_ *Log, c calls) { c.release.Failed = true }}, true, ""},
		"a write is rejected":                 {[]change{func(_ *Log, c calls) { c.write.Failed = true }}, false, "error[db]"},
		"another release is rejected":         {[]change{func(_ *Log, c calls) { c.write.Role, c.write.Failed = Unlocks, true }}, false, "error[db]"},
		"the lock has no lease":               {[]change{lease(0)}, false, "error[]"},
		"the release comes in time":           {[]change{lease(85)}, false, "error[]"},
		"a long run renews its lease":         {[]change{slow, unheld}, false, "error[]"},
		"a long run cannot renew it":          {[]change{slow}, true, ""},
		"the lease begins after the delay":    {[]change{heldAtLock}, false, "error[]"},
		"etcd has granted it before":          {[]change{heldAtLock, etcd}, true, ""},
		"the data is wrong":                   {[]change{func(l *Log, _ calls) { l.Rows = []Row{charge, order, stock("-1")} }}, true, "damage[items.stock]"},
		"the other run fails within its time": {[]change{func(l *Log, _ calls) { l.Requests[1].Failure = "no such file" }}, true, "error[]"},
	} {
		own := calls{
			&Call{Copy: "A", Sent: 1, Answered: 2},
			&Call{Copy: "A", Role: Locks, Facts: named("lock"), Lease: 20, Sent: 3, Answered: 4},
			&Call{Copy: "A", Role: Writes, Server: "db", Sent: 5, HeldUntil: 60, Answered: 61},
			&Call{Copy: "A", Role: Unlocks, Sent: 80, Answered: 81},
		}
		l := sale(failed, created)
		l.Kind, l.Took, l.Calls = Job, 10, Calls{own.grant, own.lock, own.write, own.release}
		for _, change := range c.changes {
			change(l, own)
		}
		if overdue, harm := l.Overdue() != nil, kindAndData(l); overdue != c.overdue || harm != c.harm {
			t.Errorf("%s: overdue is %t and the harm %q, want %t and %q", name, overdue, harm, c.overdue, c.harm)
		}
	}
}

// A's write is rejected, and A fails at 90 without a release. B gets the lock after A's lease.
func TestALaterGrantExcusesNoEarlierError(t *testing.T) {
	for _, kind := range []Kind{Service, Job, Worker} {
		for granted, want := range map[int64]bool{40: false, 95: true} {
			l := sale(failed, created)
			l.Kind, l.Calls = kind, Calls{
				{Copy: "A", Role: Locks, Facts: named("lock"), Lease: 20, Sent: 3, Answered: 4},
				{Copy: "B", Role: Locks, Facts: named("lock"), Lease: 20, Sent: granted, Answered: granted + 1},
				{Copy: "A", Role: Writes, Failed: true, Sent: 60, Answered: 61},
			}
			if kind == Worker {
				l.Requests[0].Failure, l.Incidents = "", []Incident{{Time: 90, Copy: "A", Kind: Crashes}}
			}
			if counts := l.Failure() != nil; counts != want || l.Outlived() == want {
				t.Errorf("a %s with a grant at %d: the failure counts: %t; the holder has outlived its lease: %t", kind, granted, counts, l.Outlived())
			}
		}
	}
}

func TestARetryMayBeRefusedOnlyIfTheWorkIsDone(t *testing.T) {
	for _, c := range []struct {
		retry           Answer
		done, recovered bool
	}{{created, true, true}, {gone, true, true}, {busy, false, false}, {gone, false, false}, {failed, true, false}, {created, false, false}} {
		l := sale(failed, c.retry)
		if !c.done {
			l.Rows = nil
		}
		if l.TookPlace(1) != c.recovered {
			t.Errorf("%+v: recovered is %t", c, !c.recovered)
		}
	}
}

func TestRequestsWithOneTitleHaveDifferentNames(t *testing.T) {
	l := &Log{Model: Model{Titles: []string{"POST /graphql", "GET /", "POST /graphql"}}, Requests: []Request{{Index: 2}, {}, {Index: 2}}}
	if got := l.Culprits(Damage); !slices.Equal(got, []string{"POST /graphql", "POST /graphql (2)"}) {
		t.Errorf("the names are %q", got)
	}
	if l.Requests[0].Unfinished = true; !slices.Equal(l.Culprits(HalfDone), []string{"POST /graphql (2)"}) {
		t.Errorf("half-done work belongs to %q", l.Culprits(HalfDone))
	}
}
