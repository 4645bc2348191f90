package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// broken lists simulated locks with one flaw each, and the property that names
// it. Nothing else is wrong. If a service breaks its lease, two clients believe
// that they hold the lock, but mutex then follows from lease.
var broken = []struct {
	config simulation
	named  string
	// alone means that no other property is violated, not even as a consequence.
	alone bool
	// mostly allows histories that do not show what caused a violation. In a
	// chain of deletions, some happen between an answer and its arrival.
	mostly bool
}{
	{config: simulation{Flaw: GrantsTwice, Tokens: true, Writes: true}, named: Mutex, alone: true},
	{config: simulation{Flaw: GrantsTwice}, named: Mutex, alone: true},
	{config: simulation{Flaw: ExpiresEarly, TTL: simulatedLease, Tokens: true}, named: Lease},
	{config: simulation{Flaw: ExpiresEarly, TTL: simulatedLease, Deadline: true}, named: Lease},
	{config: simulation{Flaw: RepeatsToken, Tokens: true, Writes: true}, named: Token, alone: true},
	{config: simulation{Flaw: LowersToken, Tokens: true, Writes: true}, named: Token, alone: true},
	{config: simulation{Flaw: LowersToken, Tokens: true, TTL: simulatedLease, Renew: true}, named: Token, alone: true},
	{config: simulation{Flaw: LowersToken, Tokens: true, TTL: simulatedLease, Renew: true, Mixed: true}, named: Token, alone: true},
	{config: simulation{Flaw: RepeatsToken, Tokens: true, TTL: simulatedLease, Mixed: true}, named: Token, alone: true},
	{config: simulation{Flaw: DeletesOther, Try: true, TTL: simulatedLease, Deadline: true, Dawdle: 0.4}, named: Release, mostly: true},
	{config: simulation{Flaw: DeletesOther, Try: true, TTL: simulatedLease, Deadline: true, Dawdle: 0.4, Tokens: true}, named: Release, mostly: true},
	{config: simulation{Flaw: AcceptsStale, Tokens: true, Writes: true, Late: 0.3}, named: Fence, alone: true},
	{config: simulation{Writes: true, Late: 0.3}, named: Fence, alone: true}, // without tokens, the resource cannot tell
}

// patient is the timeout of checks whose result must not depend on how busy the machine is.
const patient = 10 * time.Minute

func TestBrokenLocks(t *testing.T) {
	seeds := uint64(1000)
	if testing.Short() {
		seeds = 100
	}
	for _, b := range broken {
		t.Run(b.config.Flaw.String(), func(t *testing.T) {
			t.Parallel()
			caughtIn, others := 0, 0
			for seed := range seeds {
				c := b.config
				c.Seed, c.Ops, c.Clients = seed, 80, 3+int(seed%5)
				r := Check(simulate(c), Options{NoSecondOpinion: seed%8 != 0, Timeout: patient})
				names := caught(r)
				if len(names) > 0 {
					caughtIn++
				}
				if b.mostly && (slices.Contains(names, b.named) && len(names) > 1 || slices.Equal(names, []string{Lease})) {
					others++
					continue
				}
				if len(names) > 0 && !slices.Equal(names, []string{b.named}) {
					t.Fatalf("seed %d: caught by %v, want %s alone:\n%s%s", seed, names, b.named, reasonsOf(r), dump(simulate(c)))
				}
				if b.alone && countViolated(r) > 1 {
					t.Fatalf("seed %d: more than %s is violated:\n%s", seed, b.named, reasonsOf(r))
				}
				noDisagreement(t, r)
			}
			if others > int(seeds)/20 {
				t.Errorf("others than %s were caught with %d of %d seeds", b.named, others, seeds)
			}
			if caughtIn < int(seeds)*2/3 {
				t.Errorf("caught with %d of %d seeds", caughtIn, seeds)
			}
		})
	}
}

func TestCorrectLocks(t *testing.T) {
	configs := map[string]simulation{
		"plain":                 {},
		"unknown outcomes":      {Unknown: 0.1},
		"tries":                 {Try: true, Unknown: 0.1},
		"tokens":                {Tokens: true, Writes: true, Late: 0.2},
		"lease":                 {TTL: simulatedLease},
		"lease, all features":   {TTL: simulatedLease, Renew: true, Tokens: true, Deadline: true, Writes: true, Late: 0.1, Unknown: 0.1},
		"lease, late releases":  {TTL: simulatedLease, Deadline: true, Dawdle: 0.3, Unknown: 0.05},
		"lease, several locks":  {TTL: simulatedLease, Renew: true, Tokens: true, Unknown: 0.1, Keys: 3},
		"mixed":                 {TTL: simulatedLease, Tokens: true, Mixed: true},
		"mixed, all features":   {TTL: simulatedLease, Renew: true, Tokens: true, Deadline: true, Writes: true, Late: 0.1, Unknown: 0.1, Mixed: true},
		"lease, tries, unknown": {TTL: simulatedLease, Renew: true, Unknown: 0.2, Try: true, Deadline: true},
	}
	for name, c := range configs {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(500) {
				c := c
				c.Seed, c.Ops, c.Clients = seed, 60, 2+int(seed%6)
				r := Check(simulate(c), Options{NoSecondOpinion: seed%8 != 0, Timeout: patient})
				if countViolated(r) > 0 {
					t.Fatalf("seed %d: false alarm:\n%s", seed, reasonsOf(r))
				}
				for _, p := range r.Properties {
					if p.Verdict == Unknown {
						t.Fatalf("seed %d: %s is unknown: %s", seed, p.Name, p.Why)
					}
				}
				noDisagreement(t, r)
			}
		})
	}
}

// A client that continues after its lease breaks mutex and nothing else: the
// service keeps its promise.
func TestDawdlingClients(t *testing.T) {
	found := 0
	for seed := range uint64(300) {
		r := Check(simulate(simulation{TTL: simulatedLease, Dawdle: 0.5, Seed: seed, Ops: 60, Clients: 4, Tokens: seed%2 == 0}), Options{Timeout: patient})
		if names := caught(r); len(names) > 0 {
			found++
			if !slices.Equal(names, []string{Mutex}) || countViolated(r) != 1 {
				t.Fatalf("seed %d: %v:\n%s", seed, names, reasonsOf(r))
			}
		}
		noDisagreement(t, r)
	}
	if found < 200 {
		t.Errorf("mutex violated with %d of 300 seeds", found)
	}
}

func countViolated(r *Report) int {
	n := 0
	for _, p := range r.Properties {
		if p.Verdict == Violated {
			n++
		}
	}
	return n
}

func noDisagreement(t *testing.T, r *Report) {
	t.Helper()
	for _, p := range r.Properties {
		if p.Second != nil && p.Second.Outcome != Agrees {
			t.Fatalf("%s (%s: %s): porcupine %s: %s", p.Name, p.Verdict, p.Why, p.Second.Outcome, p.Second.Detail)
		}
	}
}

// reasonsOf lists the verdicts of a report.
func reasonsOf(r *Report) string {
	s := ""
	for _, p := range r.Properties {
		s += "\t" + p.Name + ": " + string(p.Verdict) + ": " + p.Why
		if p.FollowsFrom != "" {
			s += " (follows from " + p.FollowsFrom + ")"
		}
		s += "\n"
	}
	return s
}

// dump writes a history in the format that read accepts.
func dump(h *history.History) string {
	var b strings.Builder
	for _, o := range h.Ops {
		ret := "?"
		if o.Ret < history.Never {
			ret = fmt.Sprint(o.Ret)
		}
		fmt.Fprintf(&b, "%s %v %d-%s %s key=%s", h.Processes[o.Process], [...]string{"other", "acquire", "renew", "release", "check", "write", "read"}[o.Kind], o.Call, ret, [...]string{"info", "ok", "fail"}[o.Outcome], h.Keys[o.Key])
		if o.HasToken {
			fmt.Fprintf(&b, " token=%d", o.Token)
		}
		if t := h.Terms[o.Term]; t != (history.Term{}) {
			fmt.Fprintf(&b, " ttl=%d until=%d", t.TTL, t.Until)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
