package checker

import (
	"strings"
	"testing"
	"time"
)

func TestSkew(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name, history, property string
		model                   string
		explains                time.Duration // 0 if no skew does
		stands, falls           time.Duration // skews at which the violation remains, and is withdrawn
	}{{
		name: "a late handover", property: Mutex, explains: 30 * ms, stands: 29 * ms, falls: 30 * ms,
		history: `
			A acquire 0-10 ok
			B acquire 60-70 ok
			A release 100-110 ok
			B release 500-510 ok`,
	}, {
		name: "a short hold inside a long one", property: Mutex, explains: 1000 * ms, stands: 400 * ms, falls: 500 * ms,
		history: `
			A acquire 0-10 ok
			B acquire 990-1000 ok
			B release 1010-1020 ok
			A release 9000-9010 ok`,
	}, {
		name: "two holds without an end", property: Mutex, stands: time.Hour,
		history: `
			A acquire 0-10 ok
			B acquire 60-70 ok`,
	}, {
		name: "a lease", property: Lease, explains: 200 * ms, stands: 199 * ms, falls: 201 * ms,
		history: `
			A acquire 0-10 ok ttl=1000
			B acquire 790-800 ok ttl=1000`,
	}, {
		name: "a token that falls", property: Token, explains: 90 * ms, stands: 89 * ms, falls: 91 * ms,
		history: `
			A acquire 0-10 ok token=2
			A release 20-30 ok
			B acquire 100-110 ok token=1`,
	}, {
		name: "a token that repeats", property: Token, stands: time.Hour,
		history: `
			A acquire 0-10 ok token=2
			A release 20-30 ok
			B acquire 100-110 ok token=2`,
	}, {
		name: "a model", property: Linearizable, model: "mutex", explains: 30 * ms, stands: 29 * ms, falls: 31 * ms,
		history: `
			A acquire 0-10 ok
			B acquire 60-70 ok
			A release 100-110 ok
			B release 500-510 ok`,
	}} {
		h := read(t, c.history)
		at := func(skew time.Duration) *Property {
			p, _, _ := judge(h, Options{Model: c.model, Skew: skew}, c.property)
			return &p
		}
		exact := at(0)
		if got := SkewToExplain(h, Options{Model: c.model}, exact); exact.Verdict != Violated || got.Round(ms) != c.explains {
			t.Errorf("%s: %s, explained by %v, want %v", c.name, exact.Verdict, got, c.explains)
		}
		if p := at(c.stands); p.Verdict != Violated || p.Why != exact.Why {
			t.Errorf("%s: with a skew of %v, %s: %s\nwant: %s", c.name, c.stands, p.Verdict, p.Why, exact.Why)
		}
		if p := at(c.falls); c.falls > 0 && (p.Verdict != Unknown || p.Skew.Round(ms) != c.explains) {
			t.Errorf("%s: with a skew of %v, %s, explained by %v: %s", c.name, c.falls, p.Verdict, p.Skew, p.Why)
		}
	}
}

// The verdict describes the violation that is proven, with the times of the input.
func TestSkewLeavesTheLargerViolation(t *testing.T) {
	h := read(t, `
		A acquire 0-10 ok ttl=1000
		B acquire 80-95 ok ttl=1000
		A release 100-110 ok
		B release 200-210 ok
		C acquire 2000-2010 ok ttl=1000
		D acquire 2080-2100 ok ttl=1000
		C release 2500-2510 ok
		D release 2900-2910 ok`)
	r := Check(h, Options{Skew: 20 * time.Millisecond})
	for _, name := range []string{Mutex, Lease} {
		if p := r.Property(name); p.Verdict != Violated || p.Count != 1 || !strings.Contains(p.Why, "400.0 ms") {
			t.Errorf("%s is %s, %d times: %s", name, p.Verdict, p.Count, p.Why)
		}
	}
}
