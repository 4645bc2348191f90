package checker

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/opinion"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file compares the verdicts with porcupine's second opinion.

// searched lists the properties on which porcupine gives an opinion. The others are decided without a search,
// by the resource's own order or by durations.
var searched = []string{Mutex, Lease, Token}

// sample is the beginning of a history, as porcupine gets it.
type sample struct {
	locks []*spec.Lock
	until int64 // never if the sample is the whole history
}

// askPorcupine adds porcupine's opinion to the properties that have a verdict.
func (r *results) askPorcupine(report *Report) {
	s := sample{until: r.endOfSample()}
	s.locks = opinion.Read(r.Run, opinion.Part{Until: s.until})
	parallel(len(searched), func(i int) {
		p := report.Property(searched[i])
		if p.Verdict != Held && p.Verdict != Violated {
			return
		}
		second := r.opinionOn(p, s)
		_, seen := r.shown[p.Name]
		if p.Verdict == Held || seen || second.Outcome == Disagrees { // porcupine knows no rule about claims
			p.Second = second
		}
	})
}

// endOfSample returns the time at which the grants have used up the budget, or never. Porcupine cannot confirm
// a history that exceeds the budget, so a quarter of the budget is enough then.
func (r *results) endOfSample() int64 {
	const renewalsPerGrant = 5
	budget := r.options.budget()
	if r.tested.Grants > budget {
		budget = (budget + 3) / 4
	}
	left := budget * renewalsPerGrant
	for i := range r.Ops {
		switch op := &r.Ops[i]; {
		case !evidence.Granted(op):
		case op.Kind == history.KindRenew:
			left--
		default:
			left -= renewalsPerGrant
		}
		if left < 0 {
			return r.Ops[i].Call - 1
		}
	}
	return never
}

// question returns what porcupine must answer for a property of a lock. Where the checker compares only pairs of
// tokens, porcupine does not use the leases either.
func (r *results) question(property string, key int32) opinion.Question {
	switch {
	case property == Mutex:
		return opinion.Beliefs
	case property == Lease:
		return opinion.Leases
	case r.Shared(), !r.tested.Leases, r.pairwise[key]:
		return opinion.Tokens
	}
	return opinion.TokensInLeases
}

// kept returns the lock with a key, or nil if no verdict needs it.
func (r *results) kept(key int32) *lock {
	i, found := slices.BinarySearchFunc(r.locks, key, func(k *lock, key int32) int { return int(k.Key - key) })
	if !found {
		return nil
	}
	return r.locks[i]
}

// violates reports whether the checker has found a violation that porcupine can see, with or without an excuse.
func (r *results) violates(property string, key int32) bool {
	k := r.kept(key)
	return k != nil && slices.ContainsFunc(k.outcomes, func(o excuse.Outcome) bool {
		return o.Rule.Property() == property && claimDescribers[o.Rule] == nil
	})
}

func (r *results) opinionOn(p *Property, s sample) *Opinion {
	deadline := time.Now().Add(r.options.opinion())
	witness, violated := r.shown[p.Name]
	confirmed := violated && r.confirms(p.Name, witness, deadline)
	whole := s.until == never
	checked := 0
	for _, l := range s.locks {
		broken := r.violates(p.Name, l.Key)
		undecided := p.Name == Lease && r.kept(l.Key) != nil && r.kept(l.Key).Undecided
		if undecided || broken && s.until < never {
			continue
		}
		question := r.question(p.Name, l.Key)
		c := opinion.Ask(l, question, s.until)
		result := c.Decide(deadline)
		if result == porcupine.Illegal && s.until < never { // later news may have ended a grant before the cut
			result = opinion.Ask(opinion.Read(r.Run, opinion.Whole(l.Key))[0], question, s.until).Decide(deadline)
		}
		name := quoteOr(r.Keys[l.Key], "the lock")
		switch {
		case result == porcupine.Unknown:
			whole = false
		case result == porcupine.Illegal && broken:
			confirmed = true
		case result == porcupine.Illegal:
			return &Opinion{Disagrees, fmt.Sprintf("porcupine finds no order for the grants of %s that a correct lock could have made, but the exact checker does", name)}
		case broken:
			return &Opinion{Disagrees, fmt.Sprintf("the exact checker says of %s: %s; porcupine finds an order for its grants that a correct lock could have made", name, p.Why)}
		default:
			checked += c.Len()
		}
	}
	if confirmed || whole && !violated {
		return &Opinion{Outcome: Agrees}
	}
	return &Opinion{NotDecided, fmt.Sprintf("porcupine checked %d of %d grants without contradicting the verdict, then used up its budget of %d grants and %s",
		checked, r.tested.Grants, r.options.budget(), r.options.opinion())}
}

// confirms reports whether porcupine finds a violation in the grants of the clients of a witness. If no correct lock
// can have made some grants, none can have made them all.
func (r *results) confirms(property string, witness shown, deadline time.Time) bool {
	return r.witnessCase(property, witness, witness.part()).Decide(deadline) == porcupine.Illegal
}

func (r *results) witnessCase(property string, witness shown, part opinion.Part) *opinion.Case {
	l := opinion.Read(r.Run, part)[0]
	return opinion.Ask(l, r.question(property, l.Key), never)
}

// part returns the events of the holds of a witness, each from the beginning of its section.
func (s shown) part() opinion.Part {
	k := s.lock
	from := map[int32]int64{} // by client
	until := int64(0)
	for _, i := range slices.Backward(slices.Sorted(slices.Values(s.holds))) {
		h := &k.Holds[i]
		from[h.Client] = k.First(h).Call
		until = max(until, h.Confirmed)
	}
	first := slices.Min(slices.Collect(maps.Values(from)))
	return opinion.Part{Until: until, Has: func(client, key int32, t int64) bool {
		if key != k.Key || t < first {
			return false
		}
		begin, involved := from[client]
		return involved && t >= begin
	}}
}

// ErrNothingToShow means that a property has no violation that porcupine could
// draw.
var ErrNothingToShow = errors.New("no violation to show")

// Visualize writes porcupine's HTML page about the first violation of the property. It
// returns ErrNothingToShow if there is no violation, or if porcupine has no model of the
// property.
func Visualize(h *history.History, o Options, property string, w io.Writer) error {
	r := &results{Run: o.withSkew(0).read(nameLocks(h)), options: o}
	r.examine(holds.QuickCheck(r.Run, func(*history.Op) {}))
	r.verdicts()
	witness, violated := r.shown[property]
	if !violated {
		return fmt.Errorf("%s: %w", property, ErrNothingToShow)
	}
	const few = 100 // a page has room for so many holds
	part := opinion.Whole(witness.lock.Key)
	if len(witness.lock.Holds) > few {
		part = witness.part()
	}
	if err := r.witnessCase(property, witness, part).Draw(w, o.timeout()); err != nil {
		return fmt.Errorf("draw %s: %w", property, err)
	}
	return nil
}
