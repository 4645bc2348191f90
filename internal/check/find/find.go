// Package find is the first step of the checker. It finds the violations of the rules of package spec, in about
// linear time. It knows no excuse, and words nothing.
package find

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

const (
	never = evidence.Never
	none  = holds.None
)

// Violation is a breach of a rule, with the holds that show it.
type Violation struct {
	spec.Violation
	// Hold is the index of the hold that was harmed, or whose client is to blame. For liveness, it is the hold
	// that ended last. Rival is the index of the later hold that shows the violation. Each may be holds.None.
	Hold, Rival int
	// From and To are the time for which the wrong state lasted.
	From, To int64
	// Newer and Stale are the writes of a StaleWrite: positions in History.Applied or, if that is empty, in Ops.
	Newer, Stale int32
}

// Found is the result for one lock.
type Found struct {
	Violations []Violation // those of one rule are adjacent or, for the kinds of overlap, ordered by Rival
	Tested     Tested

	Earliest   []int64 // by hold: the earliest instant of its grant, if the service kept its promises
	LeasesKept bool    // the lock has one holder and leases, and no lease was broken
	Undecided  bool    // the order of the grants is uncertain, and one possible order breaks a lease
	AllOrders  bool    // the verdict on tokens is that of all orders which keep the leases

	LeaseBreakers []int      // the holds, ascending, that were granted during the leases of others
	Intruders     []int      // the holds, ascending, that overlap another because of a foreign release
	LateReleases  []int32    // positions in Ops of the releases that got a wrong answer, but did no harm
	Rejected      []int32    // positions in Applied of the writes that were rejected without need
	Prevented     *Violation // the first stale write that the resource rejected, or nil
}

// Tested counts what had a chance to break a rule.
type Tested struct {
	Grants   int
	Tokens   int  // grants with a token
	Accepted int  // writes that the resource accepted
	Traced   int  // those of them with a known grant or token
	Writes   int  // confirmed writes with a token, if the resource has no record
	Strays   int  // releases by clients that did not hold the lock
	Held     bool // somebody held the lock, through a grant or since before the record
	Leases   bool // some hold has a lease
	Waited   bool // some acquire found the lock taken
}

// Add adds the counts of another lock.
func (t *Tested) Add(other Tested) {
	t.Grants += other.Grants
	t.Tokens += other.Tokens
	t.Accepted += other.Accepted
	t.Traced += other.Traced
	t.Writes += other.Writes
	t.Strays += other.Strays
	t.Held = t.Held || other.Held
	t.Leases = t.Leases || other.Leases
	t.Waited = t.Waited || other.Waited
}

// Options say what the rules may build on.
type Options struct {
	// Doubted reports whether the result of a rule is in doubt, so that no other rule may build on it.
	Doubted func(spec.Rule) bool
	// Search decides whether some order of the grants of a lock keeps all leases. It is called only if the order
	// of the confirmations does not show that.
	Search func(*holds.Lock) (kept, decided bool)
}

// search is the work on one lock.
type search struct {
	*holds.Lock
	Found
	options Options

	predecessor []int32           // by hold: the hold whose end is the value in Earliest, or none
	reaches     []int64           // see firstReaching; built on first use
	held        *evidence.Periods // see mayBeHeld; built on first use
}

// Violations applies all rules to a lock.
func Violations(k *holds.Lock, o Options) Found {
	s := &search{Lock: k, options: o}
	s.countGrants()
	s.boundGrants()
	s.overlaps()
	if s.Shared() {
		s.crowdedLeases()
	} else {
		s.brokenLeases()
		s.foreignReleases()
	}
	if s.Permits() == 1 {
		s.tokenOrder()
		s.staleWrites()
	}
	if s.Watched {
		s.unnoticedLosses()
		s.expiredGrants()
		s.overOnArrival()
	}
	if s.Limit() < never {
		s.liveness()
	}
	return s.Found
}

func (s *search) liveness() {
	s.refusedWhileFree()
	s.readersRefused()
	if s.Watched {
		s.starved()
		s.keptAfterHandback()
		s.keptForTheDead()
		s.hangs()
		s.failedHolders()
		s.idleWaits()
	}
}

func (s *search) countGrants() {
	s.Tested.Held = len(s.Holds) > 0
	s.Tested.Leases = s.Leases
	for i := range s.Holds {
		if h := &s.Holds[i]; !h.Resumed() {
			s.Tested.Grants++
		}
	}
}

// report adds a violation.
func (s *search) report(v Violation) { s.Violations = append(s.Violations, v) }

// breach returns a violation without holds. It rests on the time from since to until.
func breach(rule spec.Rule, op *history.Op, since, until int64) Violation {
	span := evidence.Span{From: since, To: until}
	return Violation{Violation: spec.Violation{Rule: rule, Op: op, Span: span}, Hold: none, Rival: none}
}

// by returns the violation with its holds.
func (v Violation) by(hold, rival int) Violation {
	v.Hold = hold
	v.Rival = rival
	return v
}

// lasting returns the violation with the time of the wrong state.
func (v Violation) lasting(from, to int64) Violation {
	v.From = from
	v.To = to
	return v
}

// between returns a violation that two holds show when the later one is confirmed.
func (s *search) between(rule spec.Rule, hold, rival int) Violation {
	b := &s.Holds[rival]
	return breach(rule, s.Op(b.Answer), s.Holds[hold].Asked, b.Confirmed).by(hold, rival).lasting(b.Confirmed, b.Confirmed)
}

// has reports whether a rule is broken.
func (s *search) has(rule spec.Rule) bool {
	for i := range s.Violations {
		if s.Violations[i].Rule == rule {
			return true
		}
	}
	return false
}

// HeldUntil returns a time until which hold i certainly lasted at the service, if no lease was broken.
// What its client believed proves nothing about that.
func (f *Found) HeldUntil(k *holds.Lock, i int) int64 {
	h := &k.Holds[i]
	return h.PromisedUntil(min(f.Earliest[i], h.Confirmed))
}

func (s *search) heldUntil(i int) int64 { return s.HeldUntil(s.Lock, i) }
