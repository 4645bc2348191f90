package checker

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// write is a write in the resource's record, with the grant under which the client made
// it.
type write struct {
	applied int32 // index in History.Applied
	hold    int32 // index in holds, -1 if no known grant covers it
}

// fenceResult describes the resource behind one lock.
type fenceResult struct {
	accepted int // writes accepted
	judged   int // accepted writes with a known grant or token
	count    int
	first    int64
	pair     [2]write // the newer grant's write, then the older grant's write accepted after it
	stale    []int32  // positions in History.Applied of all such stale writes
	refused  [2]write // the newer grant's write, then the first rejected write of an older grant; valid if late is set
	late     bool     // a write of an older grant was rejected
	// rejected lists writes that were rejected before any write of a newer grant was
	// accepted.
	rejected []int32
}

// refuse records that the resource rejected a write because a newer grant had already
// written.
func (r *fenceResult) refuse(newer, older write) {
	if !r.late {
		r.late, r.refused = true, [2]write{newer, older}
	}
}

func (r *fenceResult) add(newer, older write, appliedAt int64) {
	if r.count == 0 {
		r.first, r.pair = appliedAt, [2]write{newer, older}
	}
	r.stale = append(r.stale, older.applied)
	r.count++
}

// newest has the accepted writes that may prove by their times that another write is stale.
type newest struct {
	late write // belongs to the grant that was requested last
	sure write // belongs to the grant that certainly lasted longest
}

var noneYet = write{hold: -1}

// add records an accepted write of a known grant.
func (n *newest) add(k *lock, low *bounds, w write) {
	if n.late.hold < 0 || k.holds[w.hold].asked > k.holds[n.late.hold].asked {
		n.late = w
	}
	if n.sure.hold < 0 || low.heldUntil(k, w.hold) > low.heldUntil(k, n.sure.hold) {
		n.sure = w
	}
}

// newerThan returns a write whose grant certainly came after that of h, and whether there is one.
func (n *newest) newerThan(k *lock, low *bounds, h *hold, leasesKept bool) (write, bool) {
	var newer write
	switch {
	case n.late.hold < 0, h.unsure > 0: // a request without an answer may have renewed the grant
		return noneYet, false
	case h.confirmed < k.holds[n.late.hold].asked:
		newer = n.late
	case leasesKept && h.confirmed < low.heldUntil(k, n.sure.hold):
		newer = n.sure
	default:
		return noneYet, false
	}
	return newer, k.holds[newer.hold].acquire != h.acquire
}

// fencing decides whether the resource accepted a write of an older grant after one
// of a newer grant, in the order in which it applied writes.
//
// If two writes have sound tokens, these give the order of the grants. Otherwise the times do, so
// locks without tokens are judged too: a grant is newer if it was requested after the
// other one was confirmed or, if no lease was broken, if its hold certainly came later. A
// renewal does not create a newer grant.
func (cs *claims) fencing(k *lock, low *bounds, applied []int32, soundTokens, leasesKept bool) fenceResult {
	var r fenceResult
	if len(applied) == 0 {
		return r
	}
	f := cs.finder(k)
	// The accepted writes so far: top has the highest token, and timed are those that no token orders.
	top := noneYet
	topToken := int64(math.MinInt64)
	all := newest{noneYet, noneYet}
	timed := all
	for _, i := range applied {
		a := &cs.h.Applied[i]
		if a.Kind != history.KindWrite {
			continue
		}
		w := write{i, f.grant(a)}
		if a.Accepted {
			r.accepted++
		}
		byToken := soundTokens && a.HasToken
		newer := top
		stale := byToken && a.Token < topToken
		switch {
		case !byToken && w.hold < 0:
			continue
		case !byToken:
			newer, stale = all.newerThan(k, low, &k.holds[w.hold], leasesKept)
		case !stale && w.hold >= 0 && k.holds[w.hold].mayHaveToken(a.Token):
			newer, stale = timed.newerThan(k, low, &k.holds[w.hold], leasesKept)
		}
		switch {
		case !a.Accepted && stale:
			r.refuse(newer, w)
		case !a.Accepted:
			if byToken || !a.HasToken && r.judged > 0 {
				r.rejected = append(r.rejected, i)
			}
		case stale:
			r.judged++
			r.add(newer, w, a.Time)
		default:
			r.judged++
			if byToken {
				top = w
				topToken = a.Token
			} else {
				timed.add(k, low, w)
			}
			if w.hold >= 0 {
				all.add(k, low, w)
			}
		}
	}
	return r
}

// mayHaveToken reports whether the grant of a hold has the token, or states none.
func (h *hold) mayHaveToken(token int64) bool { return !h.hasToken || h.token == token }

// fenceVerdict returns the verdict on the property Fence.
func (cs *claims) fenceVerdict(js []judged) Property {
	p := Property{Name: Fence, Convention: cs.o.convention(Fence, "4")}
	accepted, judgedWrites, best := cs.tally.accepted, cs.tally.traced, -1
	for i := range js {
		f := &js[i].fence
		if f.count > 0 {
			p.Count += f.count
			if best < 0 || f.first < js[best].fence.first {
				best = i
			}
		}
	}
	switch {
	case len(cs.h.Applied) == 0:
		return cs.observedFence(p, js)
	case accepted == 0:
		p.Verdict, p.Why = NotApplicable, "the resource accepted no write"
	case best >= 0:
		k, f := &cs.locks[best], &js[best].fence
		p.Verdict, p.First = Violated, f.first
		p.Cause, p.Culprit = StaleWrite, Resource
		newer, older := &cs.h.Applied[f.pair[0].applied], &cs.h.Applied[f.pair[1].applied]
		p.Why = fmt.Sprintf("the resource accepted a write by %s at %s, %s after it had accepted one by %s, whose grant of %s is newer",
			cs.writer(older), formatMillis(older.Time), formatMillis(older.Time-newer.Time), cs.writer(newer), cs.lockName(k))
		if older.HasToken && newer.HasToken && older.Token < newer.Token {
			p.Why += fmt.Sprintf(" (token %d after token %d)", older.Token, newer.Token)
		} else if !older.HasToken {
			p.Why += "; the write carried no token, so the resource could not tell that it was late"
		}
		p.Story = fmt.Sprintf("%s's late write replaced %s's", cs.writer(older), cs.writer(newer))
		events := []int64{int64(newer.Index), int64(older.Index)}
		var holds []Hold
		low := js[best].low.low
		for _, w := range []write{f.pair[1], f.pair[0]} {
			if w.hold >= 0 {
				holds = append(holds, cs.describe(&k.holds[w.hold], low[w.hold]))
				events = append(events, cs.grantEvents(&k.holds[w.hold])...)
			}
		}
		p.Witness = cs.witness(k, p.Why, holds, events)
	case judgedWrites == 0:
		p.Verdict, p.Why = Unknown, "no accepted write can be traced to a grant: the resource events contain neither a token nor a client that was granted the lock"
	default:
		p.Verdict = Held
		p.Why = fmt.Sprintf("none of %s came after a write of a newer grant", plural(judgedWrites, "accepted write", "accepted writes"))
		for i := range js {
			if f := &js[i].fence; f.late {
				newer, older := &cs.h.Applied[f.refused[0].applied], &cs.h.Applied[f.refused[1].applied]
				p.Story = cs.writer(older) + "'s late write was rejected"
				if older.HasToken && newer.HasToken {
					p.Story += fmt.Sprintf(", because its token (%d) is older than %s's (%d)", older.Token, cs.writer(newer), newer.Token)
				}
				break
			}
		}
	}
	return p
}

func (cs *claims) writer(a *history.Applied) string {
	if op := cs.operation(a.Op); op != nil {
		return cs.processName(op.Process)
	}
	if name := cs.processName(a.Client); name != "" {
		return name
	}
	return "an unnamed client"
}

// observedFence returns the verdict for a history without the resource's own record. It
// relies on the answers that the clients got.
func (cs *claims) observedFence(p Property, js []judged) Property {
	judgedWrites, best := cs.tally.writes, -1
	for i := range js {
		p.Count += js[i].observed
		if js[i].observed > 0 && best < 0 {
			best = i
		}
	}
	switch {
	case judgedWrites == 0:
		p.Verdict, p.Why = NotApplicable, "the history has no resource events and no writes with tokens"
	case best >= 0:
		newer, older := &cs.h.Ops[js[best].observedPair[0]], &cs.h.Ops[js[best].observedPair[1]]
		p.Verdict, p.First = Violated, older.Ret
		p.Cause, p.Culprit = StaleWrite, Resource
		p.Why = fmt.Sprintf("a write by %s with token %d, invoked at %s, was accepted after one by %s with token %d had been confirmed at %s",
			cs.processName(older.Process), older.Token, formatMillis(older.Call), cs.processName(newer.Process), newer.Token, formatMillis(newer.Ret))
		p.Story = fmt.Sprintf("%s's late write replaced %s's", cs.processName(older.Process), cs.processName(newer.Process))
		p.Witness = cs.witness(&cs.locks[best], p.Why, nil, operationEvents(newer), operationEvents(older))
	default:
		p.Verdict = Held
		p.Why = fmt.Sprintf("as far as the clients saw, none of %s was accepted after a write with a higher token; the resource's own record is missing", plural(judgedWrites, "write", "writes"))
	}
	return p
}

// finder finds the grant under which a request was made.
type finder struct {
	cs        *claims
	k         *lock
	byToken   map[int64]int32 // first hold with the token; built on first use
	byProcess map[int32]*processHolds
	lastFound int // position in Ops of the last operation found
}

// processHolds lists the holds of one process in the order of confirmation.
type processHolds struct {
	holds     []int32
	lastFound int // the last result of the search
}

// finder returns the lock's finder. The holds must not change afterwards.
func (cs *claims) finder(k *lock) *finder {
	if k.finder != nil {
		return k.finder
	}
	f := &finder{cs: cs, k: k, byProcess: map[int32]*processHolds{}}
	var last *processHolds // the holds of process: successive holds often have the same process
	process := int32(-1)
	for i := range k.holds {
		if p := k.holds[i].process; p != process {
			process, last = p, f.byProcess[p]
			if last == nil {
				last = &processHolds{}
				f.byProcess[p] = last
			}
		}
		last.holds = append(last.holds, int32(i))
	}
	k.finder = f
	return f
}

// withToken returns the first hold with the token.
func (f *finder) withToken(token int64) (int32, bool) {
	if f.byToken == nil {
		f.byToken = make(map[int64]int32, f.k.tokens)
		for i := range f.k.holds {
			if h := &f.k.holds[i]; h.hasToken && !h.resumed() {
				if _, ok := f.byToken[h.token]; !ok {
					f.byToken[h.token] = int32(i)
				}
			}
		}
	}
	n, ok := f.byToken[token]
	return n, ok
}

// grant returns the index of the hold under which a client made a request, or -1 if there
// is none. It looks for a grant to the client with the request's token. If no grant has
// this token, it takes the last grant that the client got before it sent the request. If
// the time of sending is unknown, grant uses the time at which the resource applied the
// request, so that no write is judged too old.
func (f *finder) grant(a *history.Applied) int32 {
	client, sent := a.Client, a.Time
	if op := f.cs.operationNear(a.Op, &f.lastFound); op != nil {
		client, sent = op.Process, op.Call
	}
	i := f.lastBefore(client, sent)
	if !a.HasToken || i < 0 || f.k.holds[i].hasToken && f.k.holds[i].token == a.Token {
		return i
	}
	if n, ok := f.withToken(a.Token); ok && f.k.holds[n].process == client {
		return n
	}
	return i
}

// lastBefore returns the last hold of a process that was confirmed by t, or -1. It
// searches near the previous result first.
func (f *finder) lastBefore(process int32, t int64) int32 {
	o := f.byProcess[process]
	if o == nil {
		return -1
	}
	lo, hi := 0, len(o.holds)
	after := func(n int) bool { return f.k.holds[o.holds[n]].confirmed > t }
	if n := o.lastFound; n > 0 && after(n-1) {
		hi = n - 1
	} else if lo = n; n < hi && !after(n) {
		if lo++; lo < hi && after(lo) {
			hi = lo
		}
	} else {
		hi = n
	}
	for lo < hi {
		mid := (lo + hi) / 2
		if after(mid) {
			hi = mid
		} else {
			lo = mid + 1
		}
	}
	if o.lastFound = lo; lo == 0 {
		return -1
	}
	return o.holds[lo-1]
}

// operation returns the operation whose invocation has the index, or nil.
func (cs *claims) operation(index int32) *history.Op {
	var near int
	return cs.operationNear(index, &near)
}

// operationNear does the same as operation, but is faster in a series of calls. It starts
// its search at the position *near in Ops, and sets *near to the position found. The next
// one is usually close, because the resource applies requests almost in the order in
// which clients made them.
func (cs *claims) operationNear(index int32, near *int) *history.Op {
	if index < 0 {
		return nil
	}
	ops := cs.h.Ops
	lo, hi := 0, len(ops)
	const far = 64
	if n := *near; n < len(ops) && ops[n].Index <= index {
		lo = n
		if m := n + far; m < hi && ops[m].Index > index {
			hi = m
		}
	} else if m := n - far; m >= 0 && n < len(ops) && ops[m].Index <= index {
		lo, hi = m, n
	}
	for lo < hi {
		mid := (lo + hi) / 2
		if ops[mid].Index < index {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	if lo < len(ops) && ops[lo].Index == index {
		*near = lo
		return &ops[lo]
	}
	return nil
}

// observed judges writes as the clients saw them, for a history without the
// resource's own record. A write is out of order if it was invoked after a write with
// a higher token had been confirmed.
func (cs *claims) observed(ops []int32) (count, judged int, pair [2]int32) {
	slices.SortStableFunc(ops, func(x, y int32) int { return cmp.Compare(cs.h.Ops[x].Token, cs.h.Ops[y].Token) })
	late := int32(-1) // of the writes with a lower token, the one that was invoked last
	for n := 0; n < len(ops); {
		same := n
		next := late
		for ; same < len(ops) && cs.h.Ops[ops[same]].Token == cs.h.Ops[ops[n]].Token; same++ {
			op := &cs.h.Ops[ops[same]]
			if late >= 0 && op.Ret < cs.h.Ops[late].Call {
				if count == 0 {
					pair = [2]int32{ops[same], late}
				}
				count++
			}
			if next < 0 || op.Call > cs.h.Ops[next].Call {
				next = ops[same]
			}
		}
		late, n = next, same
	}
	return count, len(ops), pair
}
