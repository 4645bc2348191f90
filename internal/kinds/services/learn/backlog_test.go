package learn

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// statement returns an SQL call of the first copy, sent and answered at ms milliseconds.
func statement(ms int, command, table string, facts servicelog.Facts) *servicelog.Call {
	at := int64(ms) * int64(time.Millisecond)
	c := &servicelog.Call{
		Copy: First, Server: "db", Protocol: "PostgreSQL", Command: command, Shape: command,
		Objects: []string{table}, Facts: facts, Sent: at, Answered: at,
	}
	c.Interpret()
	return c
}

func insert(ms int) *servicelog.Call {
	return statement(ms, "INSERT", "jobs", servicelog.Facts{Does: fact.Writes, Says: fact.Positive})
}

func work(ms int) *servicelog.Call {
	return statement(ms, "UPDATE", "orders", servicelog.Facts{Does: fact.Writes, Says: fact.Positive})
}

func emptyPoll(ms int) *servicelog.Call {
	c := statement(ms, "SELECT", "jobs", servicelog.Facts{Does: fact.Reads, Says: fact.Rows | fact.Empty})
	c.Background = true
	return c
}

// hit returns a poll that has found an item.
func hit(ms int) *servicelog.Call {
	c := statement(ms, "SELECT", "jobs", servicelog.Facts{Does: fact.Reads, Says: fact.Rows})
	c.Polled = true
	return c
}

// In this service, a request inserts one job, and a timer polls for jobs once a second.
func TestTheEndOfQueuedWork(t *testing.T) {
	m := newService()
	request := Request{Request: servicelog.Request{Copy: First, Answered: int64(2 * time.Millisecond)}}
	for _, o := range []Observation{
		Idle{Run: Run{Calls: servicelog.Calls{emptyPoll(1000), emptyPoll(2000)}}},
		FirstTry{Run: Run{Requests: []Request{request}, Calls: servicelog.Calls{insert(1), hit(500), work(501)}}},
	} {
		if err := m.Learn(o); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		calls           servicelog.Calls
		due             time.Duration
		served, hasItem bool
	}{
		"a write to another table": {calls: servicelog.Calls{work(1)}, served: true},
		"a poll before the write":  {calls: servicelog.Calls{emptyPoll(1), insert(2)}, due: time.Second},
		"a poll after the write":   {calls: servicelog.Calls{insert(1), emptyPoll(2)}},
		"an item just taken":       {calls: servicelog.Calls{insert(1), hit(2)}, hasItem: true},
		"one item of one":          {calls: servicelog.Calls{insert(1), hit(2), work(3)}, due: time.Second, served: true},
		"one item of two":          {calls: servicelog.Calls{insert(1), insert(2), hit(3), work(4)}, due: time.Second},
		"an empty poll at the end": {calls: servicelog.Calls{insert(1), hit(2), work(3), emptyPoll(4)}, served: true},
	} {
		if got := m.Backlog.Due(c.calls); got != c.due {
			t.Errorf("%s: Due is %v", name, got)
		}
		if got := m.Backlog.IsServed(c.calls); got != c.served {
			t.Errorf("%s: IsServed is %v", name, got)
		}
		if got := m.Backlog.HasItem(c.calls); got != c.hasItem {
			t.Errorf("%s: HasItem is %v", name, got)
		}
	}
}
