package checker

import (
	"testing"
)

// In both histories a waiter's grant states no lease, and its frozen client loses the lock.
func TestTokensRiseAcrossAGrantWithoutALease(t *testing.T) {
	for _, path := range []string{"testdata/token-order.jsonl", "testdata/etcd-frozen-waiter.jsonl.gz"} {
		r := Check(recorded(t, path), Options{Timeout: patient})
		if p := r.Property(Token); p.Verdict != Held {
			t.Errorf("%s: token is %s: %s", path, p.Verdict, p.Why)
		}
		noDisagreement(t, r)
	}
}

func TestMixedGrants(t *testing.T) {
	for _, c := range []struct {
		what, property string
		want           Verdict
		lines          string
	}{
		{"a token falls after a grant without a lease", Token, Violated, `
			A acquire 0-1 ok token=20
			B acquire 5-6 ok token=11 ttl=100`},
		{"a token falls across a grant without a token", Token, Violated, `
			A acquire 0-1 ok token=20 ttl=100
			A release 2-3 ok
			C acquire 4-5 ok
			C release 6-7 ok
			B acquire 8-9 ok token=11`},
		{"a lease shows that the lower token came later", Token, Violated, `
			A acquire 0-10 ok token=20
			B acquire 1-11 ok token=11 ttl=100`},
		{"a grant without a lease may have come first", Token, Held, `
			A acquire 0-10 ok token=11
			B acquire 1-9 ok token=20 ttl=100`},
		{"a grant without a lease is answered during a later lease", Lease, Held, `
			A acquire 0-50 ok
			B acquire 10-11 ok ttl=100`},
		{"a grant without a lease is made during a lease", Lease, Violated, `
			B acquire 10-11 ok ttl=100
			A acquire 20-21 ok`},
		{"a renewal's lease says nothing about the time before it", Lease, Held, `
			A acquire 0-1 ok
			B acquire 10-11 ok ttl=100
			B release 12-13 ok
			A renew 20-21 ok ttl=100`},
		{"a renewal's lease protects the time after it", Lease, Violated, `
			A acquire 0-1 ok
			A renew 20-21 ok ttl=100
			B acquire 30-31 ok ttl=100`},
		{"a write without a token follows a newer one with a token", Fence, Violated, `
			A acquire 0-1 ok ttl=10
			B acquire 20-21 ok ttl=10 token=2
			resource 22 accept B token=2
			resource 23 accept A`},
		{"a write with a token follows a newer one without", Fence, Violated, `
			A acquire 0-1 ok ttl=10 token=1
			B acquire 20-21 ok ttl=10
			resource 22 accept B
			resource 23 accept A token=1`},
		{"a belief without a lease does not make its grant newer", Fence, Held, `
			A acquire 0-1 ok
			resource 2 accept A
			B acquire 20-21 ok ttl=10
			resource 22 accept B`},
		{"the lease of another grant does not limit a grant without one", Liveness, Held, `
			A acquire 0-1 ok ttl=10
			A release 2-3 ok
			B acquire 4-5 ok
			B release 6-7 info
			A acquire 5000-5001 fail`},
		{"a lease runs out after a grant without one", Liveness, Violated, `
			B acquire 0-1 ok
			A acquire 4-5 ok ttl=10
			C acquire 5000-5001 fail`},
	} {
		r := Check(read(t, c.lines), Options{Timeout: patient})
		if p := r.Property(c.property); p.Verdict != c.want {
			t.Errorf("%s: %s is %s, want %s: %s", c.what, p.Name, p.Verdict, c.want, p.Why)
		}
		noDisagreement(t, r)
	}
}

// Porcupine gets a long history in pieces. A grant without a lease is no place to cut it.
func TestLongMixedHistories(t *testing.T) {
	for seed := range uint64(10) {
		h := simulate(simulation{Seed: seed, Ops: 3000, Clients: 4, TTL: simulatedLease, Tokens: true, Mixed: true})
		r := Check(h, Options{Timeout: patient})
		if countViolated(r) > 0 {
			t.Fatalf("seed %d: false alarm:\n%s", seed, reasonsOf(r))
		}
		noDisagreement(t, r)
	}
}
