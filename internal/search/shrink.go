package search

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/scenarios"
)

// shrinkLimit limits the number of candidates.
const shrinkLimit = 60

// candidate is a part of a finding that may still show the violation.
type candidate struct {
	faults []fault
	length scenarios.Duration // of the workload, if it has one
}

// fault is what shrinking can leave out: an entry in the nemesis of a workload, a fault at a
// message, or else all faults of one kind in a scenario with steps, which depend on each other.
type fault struct {
	kind    string
	entry   *scenarios.Injection
	message *scenarios.MessageFault
}

// whole returns the candidate with all faults of a scenario.
func whole(sc *scenarios.Scenario) (c candidate) {
	if sc.Workload != nil {
		c.length = sc.Workload.For
		for _, entry := range sc.Nemesis {
			c.faults = append(c.faults, fault{kind: entry.Fault, entry: &entry})
		}
	} else {
		for _, use := range sc.Faults() {
			if f := (fault{kind: use.Fault}); !use.AtMessage && !slices.Contains(c.faults, f) {
				c.faults = append(c.faults, f)
			}
		}
	}
	for _, message := range sc.Messages {
		c.faults = append(c.faults, fault{kind: message.Fault, message: &message})
	}
	return c
}

// scenario returns the scenario of a finding with only the candidate's faults. Its source is a
// complete file.
func (c candidate) scenario(of Finding) (*scenarios.Scenario, error) {
	sc, clock := of.Scenario, "real"
	if of.Spec.Runtime == run.VirtualRuntime {
		clock = "virtual"
	}
	e := scenarios.Edit{
		Comment: fmt.Sprintf("Found in %s time. Run it with seed %d, because the messages depend on the seed.", clock, of.Spec.Seed),
		Fields: map[string]string{
			"backends": of.Run.Backend, "ttl": of.Run.TTL.String(), "violates": of.Property, "expect": "", "single_faults": "", "why": "",
		},
	}
	nemesis := ""
	for _, f := range c.faults {
		if f.entry != nil {
			nemesis += "- " + f.entry.String() + "\n"
		} else if f.message != nil {
			e.Messages = append(e.Messages, *f.message)
		}
	}
	if sc.Workload != nil {
		w := *sc.Workload
		w.For = c.length
		e.Fields["workload"], e.Fields["nemesis"] = w.String(), nemesis
		return sc.Edit(e)
	}
	for _, use := range sc.Faults() {
		if !slices.Contains(c.faults, fault{kind: use.Fault}) {
			e.Omit = append(e.Omit, use.Fault)
		}
	}
	return sc.Edit(e)
}

// shrink returns a trail of ever smaller candidates that showed a violation. It begins with the
// whole finding, and has nothing else if that shows the violation too rarely.
func (s *search) shrink(ctx context.Context, f Finding) ([]candidate, error) {
	k := shrinker{trail: []candidate{whole(f.Scenario)}, lease: f.Run.TTL, tell: s.tell}
	k.shows = func(c candidate) (_ bool, err error) {
		part := f.Case
		if part.Scenario, err = c.scenario(f); err != nil {
			return false, nil // without these faults, the steps make no sense
		}
		rate, _, err := repeat(ctx, s.plan, part, f.Property, s.shrinkBy, false)
		return rate.Hits >= s.shrinkBy.Hits, err
	}
	if again, err := k.shows(k.best()); !again {
		return k.trail, err
	}
	err := k.run(ctx)
	return k.trail, err
}

// shrinker makes a candidate smaller. It is greedy, so the result need not be the smallest possible.
type shrinker struct {
	shows func(candidate) (bool, error) // reports whether a candidate shows the violation
	lease time.Duration
	tell  func(string)

	trail []candidate // those that show it; never empty
	tried int
	err   error
}

func (k *shrinker) best() candidate { return k.trail[len(k.trail)-1] }

// run first omits faults. Then it makes the others begin earlier and last shorter, and shortens
// the workload.
func (k *shrinker) run(ctx context.Context) error {
	for size := (len(k.best().faults) + 1) / 2; size > 1; size /= 2 {
		k.omit(ctx, size)
	}
	for k.omit(ctx, 1) { // a fault may have been needed only beside one that is gone now
	}
	for i, f := range k.best().faults {
		if f.entry != nil {
			k.simplify(ctx, i)
		}
	}
	for half := k.best(); half.length.Of(k.lease) > 2*k.lease; {
		if half.length = halved(half.length, k.lease); !k.accept(ctx, half, "shorter workload") {
			break
		}
	}
	return k.err
}

// accept adds a candidate to the trail if it shows the violation.
func (k *shrinker) accept(ctx context.Context, c candidate, what string) (ok bool) {
	if k.err != nil || ctx.Err() != nil || k.tried == shrinkLimit {
		return false
	}
	k.tried++
	if ok, k.err = k.shows(c); !ok || k.err != nil {
		return false
	}
	k.trail = append(k.trail, c)
	k.tell(fmt.Sprintf("shrunk to %d faults in %v: %s", len(c.faults), c.length.Of(k.lease), what))
	return true
}

// omit tries to leave out each group of size faults. It reports whether it left out any.
func (k *shrinker) omit(ctx context.Context, size int) (omitted bool) {
	for at := 0; at < len(k.best().faults); {
		c := k.best()
		first, end := c.faults[at], min(at+size, len(c.faults))
		c.faults = slices.Delete(slices.Clone(c.faults), at, end)
		if len(c.faults) > 0 && k.accept(ctx, c, "left out "+first.kind) {
			omitted = true
		} else {
			at = end
		}
	}
	return omitted
}

// simplify tries each simplification on the entry of the ith fault.
func (k *shrinker) simplify(ctx context.Context, i int) {
	for _, change := range simplifications(k.lease) {
		c := k.best()
		entry := *c.faults[i].entry
		if change(&entry); entry.String() != c.faults[i].entry.String() {
			c.faults = slices.Clone(c.faults)
			c.faults[i].entry = &entry
			k.accept(ctx, c, entry.String())
		}
	}
}

// simplifications returns functions that each make an entry simpler in one way.
// They do not change an entry that is already simple.
func simplifications(lease time.Duration) []func(*scenarios.Injection) {
	return []func(*scenarios.Injection){
		func(e *scenarios.Injection) {
			if e.When == "" { // events are easier to reproduce than times
				e.At, e.When, e.Nth = scenarios.Duration{}, "grant", 1
			}
		},
		func(e *scenarios.Injection) { e.Nth = min(e.Nth, 1) },
		func(e *scenarios.Injection) { e.After = scenarios.Duration{} },
		func(e *scenarios.Injection) {
			if e.For.Of(lease) > 3*lease/2 {
				e.For = halved(e.For, lease)
			}
		},
	}
}

// halved returns half of d, in leases with one decimal.
func halved(d scenarios.Duration, lease time.Duration) scenarios.Duration {
	return scenarios.Duration{TTLs: math.Round(5*float64(d.Of(lease))/float64(lease)) / 10}
}
