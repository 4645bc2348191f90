package checker

import (
	"cmp"
	"fmt"
	"slices"
)

// tokenResult describes the tokens of one lock.
type tokenResult struct {
	count int
	first int64
	pair  [2]int // the earlier grant, and the later one whose token is not higher
	rule  string // how the pair breaks the rule
}

func (r *tokenResult) add(before, after int, confirmed int64, rule string) {
	if r.count == 0 || confirmed < r.first {
		r.first, r.pair, r.rule = confirmed, [2]int{before, after}, rule
	}
	r.count++
}

// risingTokens decides whether the tokens of a lock rise in the order of its grants
// and never repeat.
//
// A grant certainly came before another one if it was confirmed before the other one was
// requested. If no lease was broken (leasesKept), the holds reveal more of the order: if
// a hold cannot have ended before another one was confirmed, it came later. In that case,
// risingTokens also checks that the service could have made the grants in the order of
// their tokens without breaking a lease. If a lease was broken or leases are missing,
// only requests and confirmations count.
func (k *lock) risingTokens(low *bounds, leasesKept bool) tokenResult {
	var r tokenResult
	ids := make([]int32, 0, len(k.holds))
	for i := range k.holds {
		if h := &k.holds[i]; h.hasToken && !h.resumed() {
			ids = append(ids, int32(i))
		}
	}
	slices.SortFunc(ids, func(x, y int32) int {
		hx, hy := &k.holds[x], &k.holds[y]
		switch {
		case hx.token < hy.token:
			return -1
		case hx.token > hy.token:
			return 1
		}
		return int(x - y) // by confirmation
	})
	// The loop visits grants in the order of their tokens. Of the grants visited so far, late
	// was requested last, and sure certainly lasted longest.
	late, sure := int32(-1), int32(-1)
	for n, i := range ids {
		h := &k.holds[i]
		if n > 0 && k.holds[ids[n-1]].token == h.token {
			r.add(int(ids[n-1]), int(i), h.confirmed, "repeats")
		} else if late >= 0 && h.confirmed < k.holds[late].asked {
			r.add(int(i), int(late), k.holds[late].confirmed, "falls")
		} else if leasesKept && sure >= 0 && h.confirmed < low.heldUntil(k, sure) {
			r.add(int(i), int(sure), k.holds[sure].confirmed, "falls")
		}
		if late < 0 || h.asked > k.holds[late].asked {
			late = i
		}
		if sure < 0 || low.heldUntil(k, i) > low.heldUntil(k, sure) {
			sure = i
		}
	}
	if r.count == 0 && leasesKept && k.ordered() {
		// No pair of grants contradicts the tokens. All grants together still contradict them if
		// the service could not have made them in the order of the tokens without breaking a
		// lease.
		byToken := k.schedule(k.tokenOrder(), low, false)
		for n, i := range byToken.grants {
			r.add(byToken.earlier[n], i, k.holds[i].confirmed, "contradicts")
		}
	} else if n := len(ids); r.count == 0 && leasesKept && n > 1 && len(k.holds) <= maxSearchedHolds && !possible(k.grants(), true, true) {
		r.add(int(ids[0]), int(ids[n-1]), k.holds[ids[n-1]].confirmed, "contradicts")
	}
	return r
}

// ordered reports whether tokens give the order of all holds.
func (k *lock) ordered() bool {
	for i := range k.holds {
		if !k.holds[i].hasToken || k.holds[i].resumed() {
			return false
		}
	}
	return true
}

// tokenOrder returns the holds ordered by token.
func (k *lock) tokenOrder() []int32 {
	ids := identity(len(k.holds))
	slices.SortStableFunc(ids, func(x, y int32) int { return cmp.Compare(k.holds[x].token, k.holds[y].token) })
	return ids
}

// tokenVerdict returns the verdict on the property Token.
func (cs *claims) tokenVerdict(js []judged) Property {
	p, none := cs.noGrants(Token, "3")
	if none {
		return p
	}
	withToken, best := cs.tally.tokens, -1
	for i := range js {
		if t := &js[i].tokens; t.count > 0 {
			p.Count += t.count
			if best < 0 || t.first < js[best].tokens.first {
				best = i
			}
		}
	}
	switch {
	case withToken == 0:
		p.Verdict, p.Why = NotApplicable, "no grant carries a token"
	case best < 0:
		p.Verdict = Held
		p.Why = fmt.Sprintf("the tokens of %s rise in the order of the grants and none repeats", plural(withToken, "grant", "grants"))
	default:
		k, t := &cs.locks[best], &js[best].tokens
		a, b := &k.holds[t.pair[0]], &k.holds[t.pair[1]]
		p.Verdict, p.First, p.Culprit = Violated, t.first, Service
		A, B, name := cs.processName(a.process), cs.processName(b.process), cs.lockName(k)
		switch t.rule {
		case "repeats":
			p.Cause, p.Story = TokenRepeated, fmt.Sprintf("%s and %s both got token %d", A, B, b.token)
			if A == B {
				p.Story = fmt.Sprintf("%s got token %d twice", A, b.token)
			}
			p.Why = fmt.Sprintf("%s was granted %s at %s with token %d, which %s had got at %s", B, name, formatMillis(b.confirmed), b.token, A, formatMillis(a.confirmed))
		case "contradicts":
			p.Cause = TokenFell
			p.Why = fmt.Sprintf("%s was granted %s with token %d, at %s at the latest. If tokens rise in the order of the grants, the lease of %s, with the lower token %d, was still valid then",
				B, name, b.token, formatMillis(b.confirmed), A, a.token)
		default:
			p.Cause = TokenFell
			p.Why = fmt.Sprintf("%s was granted %s at %s with token %d, after %s had got it at %s with the higher token %d", B, name, formatMillis(b.confirmed), b.token, A, formatMillis(a.confirmed), a.token)
		}
		if p.Cause == TokenFell {
			p.Story = fmt.Sprintf("%s got token %d after %s had got %d", B, b.token, A, a.token)
		}
		low := js[best].low.low
		p.Witness = cs.witness(k, p.Why, []Hold{cs.describe(a, low[t.pair[0]]), cs.describe(b, low[t.pair[1]])}, cs.grantEvents(a), cs.grantEvents(b))
	}
	return p
}
