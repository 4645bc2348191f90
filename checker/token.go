package checker

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// tokenVerdict returns the verdict on the property Token.
func (r *results) tokenVerdict() Property {
	if r.Permits() > 1 {
		return needsOneHolder(Token, r.options, r.Kind)
	}
	p, applies := r.begin(Token, "3")
	k, first, count := r.earliest(spec.TokenOrder)
	switch {
	case !applies:
	case r.tested.Tokens == 0:
		p.decide(NotApplicable, "no grant carries a token")
	case first == nil:
		p.decide(Held, fmt.Sprintf("the tokens of %s rise in the order of the grants and none repeats", plural(r.tested.Tokens, "grant", "grants")))
	default:
		k.describeTokens(first).describe(&p)
		p.Count = count
		r.shown[Token] = shown{k, []int{first.Hold, first.Rival}}
	}
	return p
}

func (k *lock) describeTokens(wrong *find.Violation) *violation {
	a := &k.Holds[wrong.Hold]
	b := &k.Holds[wrong.Rival]
	earlier := k.owner(wrong.Hold)
	later := k.owner(wrong.Rival)
	v := &violation{time: wrong.From, blame: blame{TokenFell, Service}}
	v.story = fmt.Sprintf("%s got token %d after %s had got %d", later, b.Token, earlier, a.Token)
	switch {
	case a.Token == b.Token:
		v.cause = TokenRepeated
		v.why = fmt.Sprintf("%s was granted %s at %s with token %d, which %s had got at %s", later, k.name(), formatMillis(b.Confirmed), b.Token, earlier, formatMillis(a.Confirmed))
		v.story = fmt.Sprintf("%s and %s both got token %d", earlier, later, b.Token)
		if earlier == later {
			v.story = fmt.Sprintf("%s got token %d twice", later, b.Token)
		}
	case a.Token > b.Token:
		v.why = fmt.Sprintf("%s was granted %s at %s with token %d, after %s had got it at %s with the higher token %d",
			later, k.name(), formatMillis(b.Confirmed), b.Token, earlier, formatMillis(a.Confirmed), a.Token)
	default:
		v.why = fmt.Sprintf("%s was granted %s with token %d, at %s at the latest. If tokens rise in the order of the grants, the lease of %s, with the lower token %d, was still valid then",
			later, k.name(), b.Token, formatMillis(b.Confirmed), earlier, a.Token)
	}
	v.witness = k.witness(v.why, k.describeAll(wrong.Hold, wrong.Rival), k.grantEvents(wrong.Hold), k.grantEvents(wrong.Rival))
	return v
}
