package outcome

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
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

func TestNoiseHidesNoDamage(t *testing.T) {
	const payment = "accounts: id=%d name=ada\naccounts: id=%d name=bob\npayments: account_id=%d"
	const cart, plan = `carts: doc={"at":%d,"total":%d}`, "plans: id=1 until=%d was id=1 until=0"
	const settings = "settings: id=seen value=%d\nsettings: id=credit value=%d"
	now, month := time.Now().Unix(), int64(30*24*3600)
	for name, c := range map[string]struct{ first, second, same, damaged Changes }{
		"money goes to the wrong new account": {changes(payment, 1, 2, 1), changes(payment, 3, 4, 3), changes(payment, 9, 7, 9), changes(payment, 5, 6, 6)},
		"a total beside a time in JSON":       {changes(cart, now, 5), changes(cart, now+1, 5), changes(cart, now+9, 5), changes(cart, now, 6)},
		"a period is added twice":             {changes(plan, now+month), changes(plan, now+month+1), changes(plan, now+month+9), changes(plan, now+2*month)},
		"a column has times and numbers":      {changes(settings, now, 5), changes(settings, now+1, 5), changes(settings, now+9, 5), changes(settings, now, 6)},
		"a masked value differs":              {nil, changes("users: password=one"), changes("users: password=one"), changes("users: password=two")},
		"a column beside an ignored one":      {nil, changes("jobs: try=1 try_limit=3"), changes("jobs: try=2 try_limit=3"), changes("jobs: try=1 try_limit=4")},
	} {
		f := NewFilter([]string{"public.Jobs.try"}, secret.Set{}.Hide)
		f.Now = time.Now()
		if _, suspect := f.Learn(c.first, c.second); suspect != "" {
			t.Errorf("%s: %s", name, suspect)
		}
		if d := servicelog.Compare(f.Rows(c.second), f.Rows(c.same)); d != nil {
			t.Errorf("%s: a false alarm: %v", name, d)
		}
		if d := servicelog.Compare(f.Rows(c.second), f.Rows(c.damaged)); d == nil || strings.Contains(d[0].String(), "two") {
			t.Errorf("%s: the damage is told as %v", name, d)
		}
	}
}

func TestALockIsWhatARequestTakesBack(t *testing.T) {
	now := time.Now()
	for middle, c := range map[string]struct {
		end  string
		want Leftover
	}{
		"claims: id=1": {"", Endless},
		fmt.Sprint("claims: id=1 at=", now.Unix()):     {"", Stamped},
		fmt.Sprint("claims: id=1 end=", now.Unix()+30): {"", Leased},
		"carts: id=1 busy=1 was id=1 busy=0":           {"carts: id=1 busy=0 total=5 was id=1 busy=0", Endless},
		"items: id=1 reserved=1 was id=1 reserved=0":   {"", NoLock},
		"orders: id=1 state=new":                       {"orders: id=1 state=paid", NoLock},
		"payment_locks: id=1 state=new":                {"payment_locks: id=1 state=done", NoLock},
	} {
		f, state := NewFilter(nil, secret.Set{}.Hide), State{changes("%s", middle), now}
		f.LearnLocks(state, changes("%s", c.end))
		if got := f.Leftover(state.Changes[0]); got != c.want || f.Lease(state).InRow != (c.want == Leased) {
			t.Errorf("%s is %d with %v, want %d", middle, got, f.Lease(state), c.want)
		}
	}
}
