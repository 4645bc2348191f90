package checker

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

func TestADisputeIsNoVerdict(t *testing.T) {
	const (
		grantedTwice = "A acquire 0-1 ok ttl=100 token=1\nB acquire 5-6 ok ttl=100 token=2\n"
		inTurn       = "A acquire 0-1 ok ttl=10 token=1\nA release 2-3 ok\nB acquire 5-6 ok ttl=10 token=2\n"
		// Only A's lease shows that B's grant came first.
		fallsByLease = "A acquire 0-10 ok ttl=100 token=1\nB acquire 1-9 ok token=2\n"
		// Only the tokens show that B's grant is newer.
		staleByToken = "A acquire 0-10 ok token=1\nB acquire 1-11 ok token=2\nresource 12 accept B token=2\nresource 13 accept A token=1\n"
	)
	for _, c := range []struct {
		what, lines, model, disputed, other string
		before, after                       Verdict // of the other property
	}{
		{"a property that held", inTurn, "", Token, Mutex, Held, Held},
		{"a consequence", grantedTwice, "", Lease, Mutex, Violated, Unknown},
		{"a consequence in a read-write lock", grantedTwice, "rwlock", Lease, Mutex, Violated, Unknown},
		{"a cause", grantedTwice, "", Mutex, Lease, Violated, Violated},
		{"an unrelated violation", grantedTwice, "", Token, Lease, Violated, Violated},
		{"an order from leases", fallsByLease, "", Lease, Token, Violated, Unknown},
		{"an order from tokens", staleByToken, "", Token, Fence, Violated, Unknown},
		{"an order from times", inTurn + "resource 7 accept B token=2\nresource 8 accept A token=1", "", Token, Fence, Violated, Violated},
	} {
		h, o := read(t, c.lines), Options{Model: c.model, Timeout: patient}
		if got := Check(h, o).Property(c.other).Verdict; got != c.before {
			t.Errorf("%s: without a dispute, %s is %s, want %s", c.what, c.other, got, c.before)
		}
		h.Other = append(h.Other, history.Event{Process: history.Harness, Type: history.Info, F: stagedDispute, Key: c.disputed})
		r := Check(h, o)
		p := r.Property(c.disputed)
		accuses := p.Witness != nil || p.Cause != "" || p.Story != "" || p.Count > 0
		if p.Verdict != Unknown || !p.Disputed() || accuses || !strings.Contains(p.Why, "a bug of lockcheck") {
			t.Errorf("%s: the disputed property is %+v", c.what, p)
		}
		if got := r.Property(c.other).Verdict; got != c.after {
			t.Errorf("%s: %s is %s, want %s", c.what, c.other, got, c.after)
		}
	}
}

func TestADisagreementCrashesOurTests(t *testing.T) {
	const variable = "LOCKCHECK_TEST_DISPUTE"
	if os.Getenv(variable) != "" {
		defer func() { _ = recover() }()
		r := Report{Properties: []Property{{Name: Token, Second: &Opinion{Disagrees, "for a test"}}}}
		r.tripOnDispute(&history.History{})
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"=1")
	out, err := child.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "porcupine disagrees on token: for a test") {
		t.Errorf("the test ended with %v:\n%s", err, out)
	}
	for _, path := range []string{"example.com/shop/locks.test", "github.com/lockcheck/lockcheck-demo.test"} {
		if isOwn(path) {
			t.Errorf("%s would crash too", path)
		}
	}
}
