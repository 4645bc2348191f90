package find

import (
	"cmp"
	"math"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// write is a write in the resource's record, with the grant under which the client made it.
type write struct {
	request int32 // position in History.Applied
	hold    int   // none if no known grant covers it
}

var noWrite = write{hold: none}

// newest has the accepted writes that may prove by their times that another write is stale.
type newest struct {
	late holds.Latest // by section: when the grant was requested
	sure holds.Latest // by section: until when the grant certainly lasted
}

var nothingYet = newest{holds.NoLatest, holds.NoLatest}

// fence is one pass over the writes that reached the resource.
type fence struct {
	*search
	soundTokens bool

	top      write // of the accepted writes, the one with the highest token
	topToken int64
	all      newest
	timed    newest // only the writes that no token orders

	byToken map[ownToken]int // the first hold with each; built on first use
	near    int              // position in Ops of the last write that was looked up
}

// staleWrites finds the writes of older grants that the resource accepted after one of a newer grant.
//
// If two writes have sound tokens, these give the order of the grants. Otherwise the times do, so
// locks without tokens are judged too: a grant is newer if it was requested after the
// other one was confirmed or, if no lease was broken, if its hold certainly came later. A
// renewal does not create a newer grant.
func (s *search) staleWrites() {
	if len(s.Applied) == 0 && !s.Shared() {
		s.observedWrites()
		return
	}
	f := fence{search: s, top: noWrite, topToken: math.MinInt64, all: nothingYet, timed: nothingYet}
	f.soundTokens = !s.has(spec.TokenOrder) && !s.options.Doubted(spec.TokenOrder)
	for _, i := range s.Requests {
		a := &s.Applied[i]
		if a.Kind != history.KindWrite {
			continue
		}
		if w := (write{i, f.grantOf(a)}); w.hold == none || !s.Holds[w.hold].Reader {
			f.judge(w, a)
		}
	}
}

func (f *fence) judge(w write, a *history.Applied) {
	if a.Accepted {
		f.Tested.Accepted++
	}
	byToken := f.soundTokens && a.HasToken
	if !byToken && w.hold == none {
		return
	}
	newer, stale := f.newerThan(w, a, byToken)
	if a.Accepted {
		f.Tested.Traced++
	}
	switch {
	case a.Accepted && stale:
		f.report(f.staleWrite(newer, w))
	case a.Accepted:
		f.accept(w, a, byToken)
	case stale && f.Prevented == nil:
		f.Prevented = new(f.staleWrite(newer, w))
	case stale:
	case byToken || !a.HasToken && f.Tested.Traced > 0:
		f.Rejected = append(f.Rejected, w.request)
	}
}

func (f *fence) staleWrite(newer, stale write) Violation {
	t := f.Applied[stale.request].Time
	v := breach(spec.StaleWrite, nil, t, t).by(stale.hold, newer.hold).lasting(t, t)
	v.Newer = newer.request
	v.Stale = stale.request
	return v
}

// newerThan returns an accepted write whose grant is newer than that of w, and whether there is one.
func (f *fence) newerThan(w write, a *history.Applied, byToken bool) (write, bool) {
	switch {
	case !byToken:
		return f.newerByTime(f.all, w)
	case a.Token < f.topToken:
		return f.top, true
	case w.hold == none:
		return noWrite, false
	case f.Holds[w.hold].HasToken && f.Holds[w.hold].Token != a.Token:
		return noWrite, false
	}
	return f.newerByTime(f.timed, w)
}

func (f *fence) newerByTime(n newest, w write) (write, bool) {
	h := &f.Holds[w.hold]
	asked, request := n.late.OfOthers(h.Section())
	newer := h.Confirmed < asked
	if !newer && f.LeasesKept {
		var until int64
		until, request = n.sure.OfOthers(h.Section())
		newer = h.Confirmed < until
	}
	if !newer || h.Unsure > 0 { // a request without an answer may have renewed the grant
		return noWrite, false
	}
	return write{request, f.grantOf(&f.Applied[request])}, true
}

func (f *fence) accept(w write, a *history.Applied, byToken bool) {
	if byToken {
		f.top = w
		f.topToken = a.Token
	} else {
		f.add(&f.timed, w)
	}
	if w.hold != none {
		f.add(&f.all, w)
	}
}

func (f *fence) add(n *newest, w write) {
	h := &f.Holds[w.hold]
	n.late = n.late.With(h.Asked, h.Section(), w.request)
	n.sure = n.sure.With(f.heldUntil(w.hold), h.Section(), w.request)
}

// grantOf returns the hold under which a client made a request, or none. That is the client's grant with the
// request's token, or else its last grant before the request.
func (f *fence) grantOf(a *history.Applied) int {
	client, sent := f.sender(a)
	last := f.LastBefore(client, sent)
	if last == none || !a.HasToken {
		return last
	}
	if h := &f.Holds[last]; h.HasToken && h.Token == a.Token {
		return last
	}
	if n, ok := f.withToken(ownToken{client, a.Token}); ok {
		return n
	}
	return last
}

// sender is evidence.Run.Sender. It looks near its last result first, because the resource applies requests
// almost in the order in which clients made them.
func (f *fence) sender(a *history.Applied) (client int32, sent int64) {
	const far = 64
	for i := f.near; i < min(f.near+far, len(f.Ops)) && f.Ops[i].Index <= a.Op; i++ {
		if f.Ops[i].Index == a.Op {
			f.near = i
			return f.Ops[i].Process, f.Ops[i].Call
		}
	}
	f.near, _ = f.Position(a.Op)
	return f.Sender(a)
}

// ownToken is a token that a client has got.
type ownToken struct {
	client int32
	token  int64
}

func (f *fence) withToken(token ownToken) (int, bool) {
	if f.byToken == nil {
		f.byToken = make(map[ownToken]int, f.Tested.Tokens)
		for i := range slices.Backward(f.Holds) {
			if h := &f.Holds[i]; h.HasToken && !h.Resumed() {
				f.byToken[ownToken{h.Client, h.Token}] = i
			}
		}
	}
	n, ok := f.byToken[token]
	return n, ok
}

// observedWrites judges writes as the clients saw them, for a history without the resource's own record.
// A write is stale if it was invoked after a write with a higher token had been confirmed.
func (s *search) observedWrites() {
	var writes []int32
	for _, i := range s.Writes {
		if op := s.Op(i); op.Outcome == history.Done && op.HasToken {
			writes = append(writes, i)
		}
	}
	s.Tested.Writes = len(writes)
	slices.SortStableFunc(writes, func(x, y int32) int { return cmp.Compare(s.Ops[x].Token, s.Ops[y].Token) })
	late := int32(none) // of the writes with a lower token, the one that was invoked last
	latest := late      // of all writes so far
	for n, i := range writes {
		if n > 0 && s.Ops[writes[n-1]].Token < s.Ops[i].Token {
			late = latest
		}
		if late != none && s.Ops[i].Ret < s.Ops[late].Call {
			stale := s.Op(late)
			v := breach(spec.StaleWrite, stale, stale.Call, stale.Ret).lasting(stale.Ret, stale.Ret)
			v.Newer = i
			v.Stale = late
			s.report(v)
		}
		latest = max(latest, i)
	}
}
