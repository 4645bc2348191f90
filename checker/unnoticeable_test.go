package checker

import "testing"

// In each history, two clients hold the lock at once. The client that lost it should notice
// that in some of them.
func TestUnnoticeable(t *testing.T) {
	for _, c := range []struct {
		name, history string
		want          bool
	}{
		{"A works for longer than its lease", `
			A acquire 0-1 ok ttl=100
			B acquire 200-201 ok ttl=100
			A release 250-251 fail`, true},
		{"A keeps a deadline, but too late", `
			A acquire 0-1 ok ttl=100 until=250
			B acquire 200-201 ok ttl=100
			A release 260-261 fail`, false},
		{"the next answer tells A of its loss", `
			A acquire 0-1 ok ttl=100
			B acquire 200-201 ok ttl=100
			A check 260-261 ok value=false
			B release 300-301 ok`, true},
		{"the next answer tells A that it still holds the lock", `
			A acquire 0-1 ok ttl=100
			B acquire 200-201 ok ttl=100
			A check 260-261 ok value=true
			B release 300-301 ok`, false},
		{"A had asked before it lost the lock", `
			A acquire 0-1 ok ttl=100
			A check 60-261 ok value=true
			B acquire 200-201 ok ttl=100
			A check 270-271 ok value=false
			B release 300-301 ok`, true},
		{"A had renewed the lock, but hears of it after its lease", `
			A acquire 0-1 ok ttl=100
			A renew 50-251 ok ttl=100
			B acquire 200-201 ok ttl=100
			A renew 270-271 fail
			B release 300-301 ok`, true},
		{"A hears that it got the lock after its lease", `
			A acquire 0-251 ok ttl=100
			B acquire 200-201 ok ttl=100
			A release 280-281 fail
			B release 300-301 ok`, false},
		{"A renews in the background and loses the lock undisturbed", `
			keep A
			A acquire 0-1 ok ttl=100
			B acquire 200-201 ok ttl=100
			A lost 210
			B release 300-301 ok`, false},
		{"A renews in the background and needs a lease to notice", `
			keep A
			A acquire 0-1 ok ttl=100
			fault 50-150
			B acquire 200-201 ok ttl=100
			A check 260-261 ok value=true
			A lost 290
			B release 300-301 ok`, true},
		{"A renews in the background, but never notices", `
			keep A
			A acquire 0-1 ok ttl=100
			B acquire 200-201 ok ttl=100
			B release 390-391 ok
			A release 400-401 fail`, false},
		{"A renews in the background, but is cut off", `
			keep A
			A acquire 0-1 ok ttl=100
			fault 50-380 A
			B acquire 200-201 ok ttl=100
			B release 390-391 ok
			A release 400-401 fail`, true},
		{"A has no lease, but was cut off", `
			A acquire 0-1 ok
			fault 50-900 A
			B acquire 200-201 ok
			B release 300-301 ok`, true},
		{"A has no lease, and nothing happened to it", `
			A acquire 0-1 ok
			B acquire 200-201 ok
			B release 300-301 ok`, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, p := range Check(read(t, c.history), Options{}).Properties {
				if p.Name == Mutex && (p.Verdict != Violated || p.Unnoticeable != c.want) {
					t.Errorf("mutex is %s, unnoticeable: %v, want %v: %s", p.Verdict, p.Unnoticeable, c.want, p.Why)
				}
			}
		})
	}
}
