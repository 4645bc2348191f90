package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// staleWrites is the property fence. It is violated if the resource accepts a write of an older grant after one of
// a newer grant. Of a read-write lock, only the writers count.
//
//	A acquire 0-1 ok lease=2
//	B acquire 4-5 ok lease=2
//	resource 6 accept B
//	resource 7 accept A
func (l *Lock) staleWrites() []Violation {
	if l.Permits() > 1 {
		return nil
	}
	if len(l.Applied) == 0 {
		return violationIf(l.clientsSawStaleWrite(), StaleWrite)
	}
	var accepted []*history.Applied
	for i := range l.Applied {
		w := &l.Applied[i]
		g := l.grantOf(w)
		byWriter := w.Key == l.Key && (g == nil || !g.Reader)
		if byWriter && w.Kind == history.KindWrite && w.Accepted {
			if slices.ContainsFunc(accepted, func(earlier *history.Applied) bool { return l.newer(earlier, w) }) {
				return violationIf(true, StaleWrite)
			}
			accepted = append(accepted, w)
		}
	}
	return nil
}

// newer reports whether write a certainly belongs to a newer grant than write b. Tokens decide that if both writes have
// one and the tokens are sound. Otherwise the times of the grants do. A request without an answer may have renewed b's grant.
func (l *Lock) newer(a, b *history.Applied) bool {
	sound := l.tokensRise()
	if sound && a.HasToken && b.HasToken {
		return a.Token > b.Token
	}
	newer := l.grantOf(a)
	older := l.grantOf(b)
	if newer == nil || older == nil || newer.section == older.section {
		return false
	}
	foreignToken := b.HasToken && older.token != nil && !older.has(b.Token)
	if sound && foreignToken || older.origin.unsure {
		return false
	}
	confirmed := older.origin.Ret
	return confirmed < newer.origin.Call || l.leasesOrder() && confirmed < l.heldUntil(newer)
}

// grantOf returns the grant under which a client made a write, or nil. That is the client's grant with the write's
// token, or else its last grant before the write.
func (l *Lock) grantOf(w *history.Applied) *Grant {
	client, sent := l.Sender(w)
	last := l.lastGrant(client, sent)
	if last == nil || !w.HasToken || last.has(w.Token) {
		return last
	}
	for _, g := range l.Grants {
		if g.Process == client && g.Fences() && g.Token == w.Token {
			return g
		}
	}
	return last
}

// clientsSawStaleWrite is the rule for a history without the resource's own record. A write succeeds
// after one with a higher token has.
//
//	B write 0-1 ok token=8
//	A write 4-5 ok token=7
func (l *Lock) clientsSawStaleWrite() bool {
	writes := slices.DeleteFunc(slices.Clone(l.Calls), func(op *history.Op) bool {
		return op.Kind != history.KindWrite || op.Outcome != history.Done || !op.HasToken
	})
	return !l.Shared() && slices.ContainsFunc(writes, func(late *history.Op) bool {
		return slices.ContainsFunc(writes, func(op *history.Op) bool { return op.Ret < late.Call && op.Token > late.Token })
	})
}
