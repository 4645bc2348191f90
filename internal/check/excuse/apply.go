package excuse

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// Outcome is a violation after the excuses. Its wrong state begins when the last excuse has ended.
type Outcome struct {
	find.Violation
	Excuse string // the name of the one that covers it, or "" if the violation stands
}

// Apply returns an outcome for each violation on a lock, in the same order.
func Apply(k *holds.Lock, found *find.Found) (outcomes []Outcome) {
	l := &lock{Lock: k, found: found}
	for _, v := range found.Violations {
		outcomes = append(outcomes, l.judge(v))
	}
	return outcomes
}

// ApplyToClients is Apply for the violations of spec.Client.
func ApplyToClients(r *evidence.Run, violations []spec.Violation) (outcomes []Outcome) {
	l := &lock{Lock: &holds.Lock{Run: r, LongestLease: r.Longest(0)}}
	for _, v := range violations {
		outcomes = append(outcomes, l.judge(find.Violation{Violation: v, Hold: holds.None, Rival: holds.None, From: v.Span.From, To: v.Span.To}))
	}
	return outcomes
}

func (l *lock) judge(v find.Violation) Outcome {
	for i := range Table {
		covers := Table[i].Covers[v.Rule]
		if covers == nil {
			continue
		}
		covered := covers(l, &v)
		if covered.until >= v.Span.From {
			return Outcome{v, Table[i].Name}
		}
		if covered.until > v.From {
			v.From = covered.until
			v.Hold = covered.hold
		}
	}
	return Outcome{Violation: v}
}

// cover returns the end of the time that an excuse covers. It looks only at what began by the end of the violation's span.
type cover func(*lock, *find.Violation) covered

type covered struct {
	until int64
	hold  int // the hold that a report should show if the wrong state begins at until, or holds.None
}

// nothing is the end of a cover that covers no time.
const nothing = -evidence.Never

// wholly covers a whole violation if a condition is met, and else nothing.
func wholly(condition bool) covered {
	if condition {
		return covered{evidence.Never, holds.None}
	}
	return covered{nothing, holds.None}
}

// lock is a lock with the indexes that excuses build on first use.
type lock struct {
	*holds.Lock
	found *find.Found

	stranded *evidence.Periods       // see strandedGrant
	failures *evidence.Periods       // the acquires that failed
	probes   map[int32][]*history.Op // by client: see holds.Lock.Probes
	ghosts   map[spec.Rule]*ghosts
}
