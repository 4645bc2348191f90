package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
)

// This file decides which violations remain if the clients took their times from different clocks.

// allowSkew withdraws the violations of a report that o.Skew explains.
func (r *Report) allowSkew(h *history.History, o Options) {
	for i, p := range r.Properties {
		r.Properties[i] = despiteSkew(h, o, p)
	}
	for i := range r.Properties {
		p := &r.Properties[i]
		if root := r.Property(p.FollowsFrom); root == nil || root.Verdict == Violated {
			continue
		}
		p.FollowsFrom = ""
		if p.Name == Mutex { // the overlap is certain, but not who is to blame
			p.Cause = TwoHolders
			p.Culprit = ""
			p.Why, _, _ = strings.Cut(p.Why, "; ")
		}
	}
}

// despiteSkew judges a violated property again, allowing for o.Skew. If the skew explains all its
// violations, the verdict is Unknown: the times prove neither a violation nor its absence.
func despiteSkew(h *history.History, o Options, p Property) Property {
	if o.Skew == 0 || p.Verdict != Violated || h.Timeless {
		return p
	}
	skew := o.Skew
	o.Skew = 0
	o.NoSecondOpinion = true
	var proven Property
	if comparesHolds(h, o, p.Name) {
		proven = *check(h, o.withSkew(skew)).Property(Mutex)
	} else {
		proven = despiteDelays(h, o, skew, p)
	}
	if proven.Verdict == Violated {
		proven.Second = p.Second
		return proven
	}
	return Property{
		Name: p.Name, Convention: p.Convention, Verdict: Unknown, Skew: SkewToExplain(h, o, &p),
		Why: fmt.Sprintf("by the logged times, %s; that proves nothing, because the times may be off by %s", cmp.Or(p.Story, p.Why), formatMillis(int64(skew))),
	}
}

// comparesHolds reports whether a property is violated by the overlap of two holds.
func comparesHolds(h *history.History, o Options, property string) bool {
	return property == Mutex && !o.read(h).Shared()
}

// delayAnswers returns h with every answer later by d. One operation then comes before another
// only if it does so on any two clocks that differ by d.
func delayAnswers(h *history.History, d time.Duration) *history.History {
	out := *h
	out.Ops = slices.Clone(h.Ops)
	out.Terms = slices.Clip(h.Terms)
	for i := range out.Ops {
		op := &out.Ops[i]
		if op.Ret >= never {
			continue
		}
		if op.Kind == history.KindCheck || op.Outcome == history.Failed && op.Kind != history.KindAcquire {
			// News of a loss ends a belief, which must not become longer.
			out.Terms = append(out.Terms, history.Term{Until: evidence.Earliest(op.Ret, h.Terms[op.Term].Until)})
			op.Term = int32(len(out.Terms) - 1)
		}
		op.Ret += int64(d)
	}
	return &out
}

// witnessed returns the sections of h that prove the violation p, which remains despite skew.
func witnessed(h *history.History, o Options, skew time.Duration, p Property) *history.History {
	h = nameLocks(h)
	s := &shrinking{h: delayAnswers(h, skew), o: o, property: p.Name}
	_, s.class, _ = judge(s.h, o, p.Name)
	s.divide()
	kept := s.startingPart(p)
	s.h = h
	return s.part(kept)
}

// SkewToExplain returns by how much the clocks of the clients would have to differ to explain the
// violation that p describes. It returns 0 if no difference does, as for a repeated token.
// p is a verdict on h with the options o.
func SkewToExplain(h *history.History, o Options, p *Property) time.Duration {
	if p.Verdict != Violated || p.Witness == nil || h.Timeless {
		return 0
	}
	o.Skew = 0
	o.NoSecondOpinion = true
	if holds := p.Witness.Holds; comparesHolds(h, o, p.Name) && len(holds) == 2 {
		if min(holds[0].To, holds[1].To) >= never {
			return 0
		}
		return time.Duration(find.Separation(holds[0].From, holds[0].To, holds[1].From, holds[1].To)).Round(time.Microsecond)
	}
	part := witnessed(h, o, 0, *p)
	longest := int((part.End()-part.Begin())/int64(time.Microsecond)) + 2
	least := sort.Search(longest, func(n int) bool {
		q, _, _ := judge(delayAnswers(part, time.Duration(n)*time.Microsecond), o, p.Name)
		return q.Verdict != Violated
	})
	if least == longest {
		return 0
	}
	return time.Duration(least) * time.Microsecond
}

// despiteDelays returns the verdict on a violated property if each answer may have come later by the skew.
func despiteDelays(h *history.History, o Options, skew time.Duration, p Property) Property {
	proven, _, _ := judge(delayAnswers(h, skew), o, p.Name)
	if proven.Verdict != Violated {
		return proven
	}
	// Describe the violation with the times of the input.
	described, _, _ := judge(witnessed(h, o, skew, proven), o, p.Name)
	if described.Verdict != Violated {
		described = p
	}
	described.Count = proven.Count
	return described
}
