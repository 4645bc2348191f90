package normalize

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

func row(fields string) contents.Row {
	r := contents.Row{}
	for field := range strings.FieldsSeq(fields) {
		name, value, _ := strings.Cut(field, "=")
		r[name] = value
	}
	return r
}

// changes reads a line for each row: "TABLE: NEW", or "TABLE: NEW was OLD".
func changes(format string, args ...any) (all Changes) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		table, rest, _ := strings.Cut(line, ":")
		now, old, updated := strings.Cut(rest, " was ")
		c := contents.Change{Table: table, Key: []string{"id"}, New: row(now)}
		if updated {
			c.Old = row(old)
		}
		all = append(all, c)
	}
	return all
}

// now is the time of all states.
var now = time.Unix(1_800_000_000, 0)

func stateOf(all Changes) State { return State{Changes: all, Time: now, Age: time.Second} }

func differences(f *Filter, serial, story Changes) []servicelog.Difference {
	return servicelog.Compare(f.Rows(stateOf(serial)), f.Rows(stateOf(story)))
}

// calls returns statements that have each changed a row.
func calls(statements ...string) (all servicelog.Calls) {
	for _, text := range statements {
		f := sqllabel.PostgreSQL.Label([]byte(text)).Facts
		all = append(all, &servicelog.Call{Facts: servicelog.Facts{
			Does:    f.Does,
			Written: f.Written.List(),
			Tested:  f.Tested.List(),
			Matched: f.Matched.List(),
			Moved:   f.Moved.List(),
		}})
	}
	return all
}

func TestGeneratedValuesHideNoDamage(t *testing.T) {
	const payment = "accounts: id=%d name=ada\naccounts: id=%d name=bob\npayments: account_id=%d"
	const cart = `carts: doc={"at":%d,"total":%d}`
	const plan = "plans: id=1 until=%d was id=1 until=0"
	const settings = "settings: id=seen value=%d\nsettings: id=credit value=%d"
	const pins = "posts: id=%s\nposts: id=%s\nlists: id=1 text=%s was id=1 text=-"
	const numbers = "invoices: number=%d\ninvoices: number=%d"
	const log = "log: text=order/%d/costs/%d"
	const renewed = "plans: id=1 until=%s was id=1 until=2040-01-01T00:00:00Z"
	const workers = "sent: by=%s\nsent: by=%s\nsent: by=%s n=%d"
	const payout = "payouts: text=payouts/%s,cents:%d"
	const numbered = "invoices: number=INV-%s\ninvoices: number=INV-%s"
	t0 := now.Unix()
	hour := int64(3600)
	for name, c := range map[string]struct{ first, second, same, damaged Changes }{
		"money goes to the wrong new account": {
			first:   changes(payment, 1, 2, 1),
			second:  changes(payment, 3, 4, 3),
			same:    changes(payment, 9, 7, 9),
			damaged: changes(payment, 5, 6, 6),
		},
		"a reference leads nowhere": {
			first:   changes(payment, 1, 2, 1),
			second:  changes(payment, 3, 4, 3),
			same:    changes(payment, 9, 7, 9),
			damaged: changes(payment, 5, 6, 4),
		},
		"a total differs in JSON with a time": {
			first:   changes(cart, t0, 5),
			second:  changes(cart, t0-1, 5),
			same:    changes(cart, t0-9, 5),
			damaged: changes(cart, t0, 6),
		},
		"a minute is added twice": {
			first:   changes(plan, t0+60),
			second:  changes(plan, t0+59),
			same:    changes(plan, t0+61),
			damaged: changes(plan, t0+120),
		},
		"two hours are added twice": {
			first:   changes(plan, t0+2*hour),
			second:  changes(plan, t0+2*hour-1),
			same:    changes(plan, t0+2*hour),
			damaged: changes(plan, t0+4*hour),
		},
		"a fixed time moves twice": {
			second:  changes(renewed, "2040-01-31T00:00:00Z"),
			same:    changes(renewed, "2040-01-31T00:00:00Z"),
			damaged: changes(renewed, "2040-03-01T00:00:00Z"),
		},
		"a column has ids and amounts": {
			first:   changes(settings, 71, 5),
			second:  changes(settings, 72, 5),
			same:    changes(settings, 5, 5),
			damaged: changes(settings, 73, 6),
		},
		"a text loses an id": {
			first:   changes(pins, "1", "2", "1,2,"),
			second:  changes(pins, "3", "4", "3,4,"),
			same:    changes(pins, "6", "5", "5,6,"),
			damaged: changes(pins, "7", "8", "8,"),
		},
		"ids with dashes of their own": {
			first:   changes(pins, "a-1", "b2", "a-1,b2,"),
			second:  changes(pins, "c3", "d4", "c3,d4,"),
			same:    changes(pins, "e5", "f-6", "e5,f-6,"),
			damaged: changes(pins, "g7", "h8", "h8,"),
		},
		"an id has no digit by chance": {
			first:   changes(payout, "W3MC", 70),
			second:  changes(payout, "K7QZ", 70),
			same:    changes(payout, "WMCZFDGV", 70),
			damaged: changes(payout, "WMCZFDGV", 140),
		},
		"an id without a digit is used twice": {
			first:   changes(numbered, "W3MC", "A2BC"),
			second:  changes(numbered, "K7QZ", "D4EF"),
			same:    changes(numbered, "WMCZFDGV", "G5HJ"),
			damaged: changes(numbered, "WMCZFDGV", "WMCZFDGV"),
		},
		"a word replaces an id": {
			first:   changes(payout, "W3MC", 70),
			second:  changes(payout, "K7QZ", 70),
			same:    changes(payout, "WMCZFDGV", 70),
			damaged: changes(payout, "NONE", 70),
		},
		"an amount beside an id in a text": {
			first:   changes(log, 1, 70),
			second:  changes(log, 2, 70),
			same:    changes(log, 70, 70),
			damaged: changes(log, 3, 140),
		},
		"a number is handed out twice": {
			first:   changes(numbers, 1, 2),
			second:  changes(numbers, 3, 4),
			same:    changes(numbers, 9, 7),
			damaged: changes(numbers, 5, 5),
		},
		"the names of copies are no ids": {
			first:   changes(workers, "A", "B", "A", 1),
			second:  changes(workers, "B", "A", "B", 1),
			same:    changes(workers, "A", "A", "A", 1),
			damaged: changes(workers, "A", "B", "A", 2),
		},
		"a masked value differs": {
			second:  changes("users: password=one"),
			same:    changes("users: password=one"),
			damaged: changes("users: password=two"),
		},
		"a column beside an ignored one": {
			second:  changes("jobs: try=1 try_limit=3"),
			same:    changes("jobs: try=2 try_limit=3"),
			damaged: changes("jobs: try=1 try_limit=4"),
		},
	} {
		f := NewFilter([]string{"public.Jobs.try"}, secret.Set{}.Hide)
		f.Learn(stateOf(c.first), stateOf(c.second), false)
		if d := differences(f, c.second, c.same); d != nil {
			t.Errorf("%s: a false alarm: %v", name, d)
		}
		if d := differences(f, c.second, c.damaged); d == nil || strings.Contains(d[0].String(), "two") {
			t.Errorf("%s: the damage is told as %v", name, d)
		}
	}
}

func TestIndependentCountersMayCross(t *testing.T) {
	const counters = "series: id=1 n=%d was id=1 n=0\nseries: id=2 n=%d was id=2 n=0\n"
	const one = counters + "invoices: a=%d b=%d"
	const two = counters + "invoices: a=%d b=%d\ninvoices: a=%d b=%d"
	f := NewFilter(nil, keepText)
	once := stateOf(changes(one, 1, 1, 1, 1))
	f.LearnCalls(calls("UPDATE series SET n = n + 1 WHERE id = $1 RETURNING n"))
	for i, counter := range f.Counters(once) {
		f.LearnCounter(once, stateOf(changes(one, 2-i, 1+i, 2-i, 1+i)), counter)
	}
	serial := changes(two, 2, 2, 1, 1, 2, 2)
	if d := differences(f, serial, changes(two, 2, 2, 1, 2, 2, 1)); d != nil {
		t.Errorf("counters that cross: %v", d)
	}
	if differences(f, serial, changes(two, 2, 2, 2, 1, 2, 2)) == nil || differences(f, serial, changes(two, 3, 2, 1, 1, 3, 2)) == nil {
		t.Error("a number that is used twice or skipped must count")
	}
}

func key(name, value string, left time.Duration) contents.Change {
	return contents.Change{
		Table:   name,
		Key:     []string{contents.KeyColumn},
		New:     contents.Row{contents.KeyColumn: name, contents.ValueColumn: value},
		Expires: left > 0,
		Left:    left,
	}
}

func TestACounterIsExcusedOnlyIfItHandsOutNumbers(t *testing.T) {
	for follower, want := range map[string]bool{
		"orders: id=%d":                          true,
		"orders: id=1 number=%d was id=1":        true,
		"posts: id=1 fence=%d was id=1 fence=0":  true,
		"charges: amount=%d0":                    false,
		"posts: id=1 likes=%d was id=1 likes=0":  false,
		"posts: id=1 seen=yes%.0s was id=1 a=no": false,
	} {
		state := func(n int) State {
			var value any = n
			if strings.Contains(follower, "%.0s") {
				value = ""
			}
			return stateOf(append(changes(follower, value), key("count", fmt.Sprint(n), 0)))
		}
		f := NewFilter(nil, keepText)
		f.LearnCalls(calls("UPDATE posts SET fence = $1 WHERE id = 1 AND fence < $1"))
		f.LearnCounter(state(1), state(2), key("count", "1", 0))
		if f.Counts(key("count", "3", 0)) == want {
			t.Errorf("with %s, the counter is excused: %v", follower, !want)
		}
	}
}

func TestATokenIsKnownByItsUse(t *testing.T) {
	const draw = "UPDATE accounts SET n = n + 1 WHERE id = 1 RETURNING n"
	const account = "accounts: id=1 n=%d was id=1 n=0"
	for _, c := range []struct {
		statements []string
		twice      int
		want       bool
	}{
		{
			statements: []string{draw, "UPDATE accounts SET balance = $1 WHERE id = 1 AND accounts.n = $2"},
			twice:      2,
			want:       true,
		},
		{statements: []string{draw}, twice: 2, want: false},
		{statements: []string{draw, "UPDATE accounts SET blocked = true WHERE n >= 3"}, twice: 2, want: false},
		{ // the second request stops at the limit
			statements: []string{draw, "UPDATE accounts SET blocked = true WHERE n = 1"},
			twice:      1,
			want:       false,
		},
		{statements: []string{"UPDATE accounts SET n = n + 1 WHERE n = $1"}, twice: 2, want: false},
	} {
		f := NewFilter(nil, keepText)
		f.LearnCalls(calls(c.statements...))
		f.LearnTokens(nil, stateOf(changes(account, c.twice)), 2)
		higher := differences(f, changes(account, 2), changes(account, 3))
		lower := differences(f, changes(account, 2), changes(account, 1))
		if (higher == nil) != c.want || lower == nil {
			t.Errorf("%q: a higher number gives %v, and a lower one %v", c.statements, higher, lower)
		}
	}
}

func TestAKeyThatExpiresMayBeAbsentButNotWrong(t *testing.T) {
	price := changes("products: id=1 price=20 was id=1 price=10")[0]
	cached := func(value string, left time.Duration) contents.Change { return key("price", value, left) }
	f := NewFilter(nil, keepText)
	f.Learn(stateOf(Changes{price, cached("20", time.Hour)}), stateOf(Changes{price, cached("20", time.Hour-time.Millisecond)}), false)
	for name, c := range map[string]struct {
		serial, story Changes
		differs       bool
	}{
		"absent": {
			serial:  Changes{price, cached("20", time.Hour)},
			story:   Changes{price},
			differs: false,
		},
		"wrong": {
			serial:  Changes{price, cached("20", time.Hour)},
			story:   Changes{price, cached("10", time.Hour)},
			differs: true,
		},
		"not removed": {
			serial:  Changes{price},
			story:   Changes{price, cached("10", time.Hour)},
			differs: true,
		},
		"without its expiry": {
			serial:  Changes{price, cached("20", time.Hour)},
			story:   Changes{price, cached("20", 0)},
			differs: true,
		},
		"extended twice": {
			serial:  Changes{price, cached("20", time.Hour)},
			story:   Changes{price, cached("20", 2*time.Hour)},
			differs: true,
		},
		"absent, and the only effect": {
			serial:  Changes{cached("20", time.Hour)},
			differs: true,
		},
	} {
		if d := differences(f, c.serial, c.story); (d != nil) != c.differs {
			t.Errorf("%s: %v", name, d)
		}
	}
}

func TestATimerExcusesOnlyItsRows(t *testing.T) {
	f := NewFilter(nil, keepText)
	f.LearnTimers(stateOf(changes("accounts: id=99 balance=2 was id=99 balance=1\nledger: id=1 account=99\nledger: id=2 account=99")))
	for change, counts := range map[string]bool{
		"accounts: id=99 balance=7 was id=99 balance=1": false,
		"accounts: id=99 owner=bob was id=99 owner=ada": true,
		"accounts: id=1 balance=7 was id=1 balance=1":   true,
		"ledger: id=3 account=99":                       false,
		"ledger: id=3 account=1":                        true,
	} {
		if f.Counts(changes("%s", change)...) != counts {
			t.Errorf("%s counts: %v", change, !counts)
		}
	}
}

func TestALockIsWhatARequestTakesBack(t *testing.T) {
	const flag = "UPDATE carts SET n = 1 WHERE id = 1 AND n = 0"
	const step = "UPDATE carts SET n = n + 1 WHERE id = 1 AND n < stock"
	for _, c := range []struct {
		statement, middle, end string
		want                   Leftover
	}{
		{middle: "claims: id=1", want: Endless},
		{middle: fmt.Sprint("claims: id=1 at=", now.Unix()), want: Stamped},
		{middle: fmt.Sprint("claims: id=1 end=", now.Unix()+30), want: Leased},
		{statement: flag, middle: "carts: id=1 n=1 was id=1 n=0", end: "carts: id=1 n=0 total=5 was id=1 n=0", want: Endless},
		{statement: step, middle: "carts: id=1 n=1 was id=1 n=0", want: NoLock},
		{middle: "carts: id=1 lock=1 was id=1 lock=0", want: NoLock},
		{middle: "users: id=1 state=off was id=1 state=on", want: NoLock},
		{middle: "payment_locks: id=1 state=new", end: "payment_locks: id=1 state=done", want: NoLock},
	} {
		f := NewFilter(nil, secret.Set{}.Hide)
		state := stateOf(changes("%s", c.middle))
		if c.statement != "" {
			f.LearnCalls(calls(c.statement))
		}
		f.LearnLocks([]State{state}, stateOf(changes("%s", c.end)))
		got := f.Leftover(state.Changes[0])
		if got != c.want || f.Lease(state).InRow != (c.want == Leased) || f.Counts(state.Changes...) != (c.want == NoLock) {
			t.Errorf("%s is %d with %v, want %d", c.middle, got, f.Lease(state), c.want)
		}
	}
}

func TestACacheIsNoLockBecauseAWriterRemovesIt(t *testing.T) {
	filled := stateOf(Changes{key("price", "10", time.Hour)})
	for _, ends := range [][]State{{stateOf(nil), filled}, {filled, stateOf(nil)}} {
		f := NewFilter(nil, keepText)
		for _, end := range ends {
			f.LearnLocks([]State{filled}, end)
		}
		if !f.Counts(filled.Changes...) {
			t.Error("a stale price would not count")
		}
	}
}
