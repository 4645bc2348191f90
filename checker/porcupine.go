package checker

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
)

// This file asks porcupine for a second opinion. Porcupine searches for an order of
// the grants that a correct lock could have made. It shares with the exact checkers
// only the holds of holds.go.
//
// A grant takes effect at one instant between its request and its confirmation. The hold
// ends at a known instant unless its lease runs out before. So every operation has a
// known outcome. Unknown outcomes would make porcupine run out of memory. The ends are
// operations too, so porcupine notices early that it placed a grant too soon.

// grantInput is a grant in the form that porcupine sees.
type grantInput struct {
	*hold
	end      int64 // known end of the hold, never if only the lease ends it
	excludes bool  // nobody else may hold the lock during this hold
	isEnd    bool  // this is the end of the hold, not the grant
}

// lasts reports whether the hold certainly excluded others beyond its confirmation.
func (t *grantInput) lasts() bool {
	return t.excludes && min(t.end, t.expiry(t.asked)) > t.confirmed
}

// lockState is the state of the lock for porcupine.
type lockState struct {
	last    int64 // earliest possible time of the last operation
	lease   int64 // earliest end of the holder's lease
	token   int64 // last token
	holder  int32 // position in Ops of the grant, -1 if the lock is free
	process int32 // of the holder
}

// spec says which promises a correct lock has to keep.
type spec struct {
	exclusive bool // no grant during another client's hold
	tokens    bool // tokens rise
}

// model is the lock as a porcupine model. For a fixed order of grants, it is enough to
// try the schedule that makes each grant as early as possible. So the state needs only
// that schedule, and the model is deterministic.
func (s spec) model(name func(int32) string) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return lockState{last: -1, lease: -1, token: minToken, holder: -1, process: -1} },
		Step: func(state, input, _ any) (bool, any) {
			st, t := state.(lockState), input.(*grantInput)
			if t.isEnd {
				if st.last > t.end {
					return false, state
				}
				st.last = t.end
				if st.holder == t.answer {
					st.holder = -1
				}
				return true, st
			}
			x := max(st.last, t.asked)
			own := st.holder >= 0 && st.process == t.process // the grant continues a hold of the same process
			if s.exclusive && st.holder >= 0 && !own {
				x = max(x, st.lease)
			}
			if x > t.confirmed || s.tokens && t.hasToken && t.token <= st.token {
				return false, state
			}
			st.last = x
			if s.exclusive {
				earlierLease := st.lease
				st.holder, st.lease, st.process = -1, -1, -1
				if t.excludes {
					st.holder, st.lease, st.process = t.answer, t.expiry(x), t.process
					if t.end <= t.confirmed { // the loss notice came before the answer
						st.lease = max(x, min(t.end, st.lease))
					}
					if own {
						st.lease = max(st.lease, earlierLease)
					}
				}
			}
			if t.hasToken {
				st.token = t.token
			}
			return true, st
		},
		Hash: func(state any) uint64 {
			s := state.(lockState)
			return uint64(s.last)*0x9e3779b97f4a7c15 ^ uint64(s.lease)*0xff51afd7ed558ccd ^ uint64(s.token)*0xc4ceb9fe1a85ec53 ^ uint64(s.holder)<<32 ^ uint64(s.process)
		},
		DescribeOperation: func(input, _ any) string {
			t := input.(*grantInput)
			if t.isEnd {
				return "the hold of " + name(t.process) + " ends"
			}
			d := "granted to " + name(t.process)
			if t.hasToken {
				d += fmt.Sprintf(" with token %d", t.token)
			}
			return d
		},
		DescribeState: func(state any) string {
			switch s := state.(lockState); {
			case s.holder < 0:
				return "free"
			case s.lease >= never:
				return "held"
			default:
				return "held until at least " + formatMillis(s.lease)
			}
		},
	}
}

const minToken = -1 << 63

// question asks porcupine whether a correct lock could have made these grants.
type question struct {
	spec
	grants  []grantInput // ordered by confirmation
	total   int          // number of grants, including those beyond the budget
	partial bool         // the lock has more grants than the budget allows
	first   int          // the witness begins at grants[first] and ends at grants[last]; both are -1 if there is none
	last    int
}

// newQuestion builds the question about a property of one lock.
func (cs *claims) newQuestion(name string, k *lock, j *judged) (question, bool) {
	q := question{first: -1, last: -1}
	var pair [2]int
	violated := false
	leased := k.leases
	switch name {
	case Mutex:
		q.exclusive, pair, violated = true, j.beliefs.pair, j.beliefs.count > 0
	case Lease:
		if !leased {
			return q, false
		}
		q.exclusive = true
		pair, violated = j.lease.pair, j.lease.count > 0
	case Token:
		if k.tokens == 0 {
			return q, false
		}
		q.tokens = true
		// If tokens are missing, the exact checker only compares pairs.
		q.exclusive = j.leasesKept && (k.ordered() || j.tokens.count > 0)
		pair, violated = j.tokens.pair, j.tokens.count > 0
	}
	from, to := 0, len(k.holds)
	if budget := cs.o.budget(); to > budget {
		q.partial = true
		if to = sampleOf(budget); violated {
			// Include some grants before the witness, because they may matter too.
			from, to = max(0, min(pair[0], pair[1])-maxPiece/4), max(pair[0], pair[1])+1
		}
	}
	index := make([]int, to-from)
	q.grants = make([]grantInput, 0, to-from)
	copies := make([]hold, 0, to-from)
	copied := func(h *hold) *hold {
		copies = append(copies, *h)
		return &copies[len(copies)-1]
	}
	for i := range index {
		h := &k.holds[from+i]
		t := grantInput{hold: h, end: h.endedAt, excludes: true}
		switch {
		case name == Mutex || name == Token && !leased:
			if name == Mutex && !h.everBelieved() {
				continue
			}
			t = grantInput{hold: copied(h), end: h.believed, excludes: true}
			t.lease = 0
		case name == Token && h.resumed() && !q.exclusive:
			continue
		case h.lease == 0:
			t.excludes = false // the hold has no lease that a later grant could break
		}
		if name == Token && h.resumed() {
			if t.hold == h {
				t.hold = copied(h)
			}
			t.hasToken = false
		}
		index[i] = len(q.grants)
		q.grants = append(q.grants, t)
	}
	if q.total = len(q.grants); q.partial {
		q.total = len(k.holds)
	}
	if violated {
		x, y := index[pair[0]-from], index[pair[1]-from]
		q.first, q.last = min(x, y), max(x, y)
	}
	return q, true
}

// Porcupine's time and memory grow quadratically with the number of grants. So porcupine
// gets the grants in pieces: piece is the usual number of grants in one, maxPiece the
// largest.
const (
	piece    = 250
	maxPiece = 2000
)

// sampleOf returns how many grants porcupine checks if a history exceeds the
// budget. Porcupine cannot confirm the whole history in that case, so a part of the
// budget is enough.
func sampleOf(budget int) int { return (budget + 3) / 4 }

// pieces splits the grants at holds that have the same place in every possible order. The
// end of such a hold is known, the hold certainly lasted beyond its confirmation, and no
// grant on one side of it may belong on the other side. The hold is part of both pieces.
func (q *question) pieces() [][]grantInput {
	n := len(q.grants)
	if !q.exclusive || n <= piece {
		return [][]grantInput{q.grants}
	}
	// request[i] is the earliest request time from grant i on. It counts only grants whose
	// hold may have ended before it was confirmed.
	request := make([]int64, n+1)
	request[n] = never
	for i := n - 1; i >= 0; i-- {
		t := &q.grants[i]
		request[i] = request[i+1]
		if !t.lasts() {
			request[i] = min(request[i], t.asked)
		}
	}
	var ps [][]grantInput
	from := 0
	for i := 1; i < n; i++ {
		t := &q.grants[i]
		static := t.end <= t.expiry(t.asked) || t.renewed >= 0
		if i-from >= piece && static && t.lasts() && request[i+1] > t.confirmed {
			ps = append(ps, q.grants[from:i+1])
			from = i
		}
	}
	return append(ps, q.grants[from:])
}

// operations converts grants and the ends of their holds for porcupine. If begins is
// true, another piece comes before this one, and the first hold lasts from the start. If
// ends is true, another piece follows, and the last hold does not end.
func (s spec) operations(ts []grantInput, begins, ends bool) []porcupine.Operation {
	ops := make([]porcupine.Operation, 0, 2*len(ts))
	for i := range ts {
		t := &ts[i]
		op := porcupine.Operation{ClientId: int(t.process), Input: t, Call: t.asked, Return: t.confirmed}
		if begins && i == 0 {
			op.Call = t.confirmed
		}
		ops = append(ops, op)
		if !s.exclusive || !t.excludes || t.end >= never || t.end <= t.confirmed || ends && i == len(ts)-1 {
			continue
		}
		end := *t
		end.isEnd = true
		ops = append(ops, porcupine.Operation{ClientId: int(t.process), Input: &end, Call: t.end, Return: t.end})
	}
	return ops
}

// decide lets porcupine check all grants if they fit the budget, else those
// around the witness. complete reports whether it saw every grant.
func (q *question) decide(m porcupine.Model, budget int, deadline time.Time) (result porcupine.CheckResult, checked int, complete bool) {
	ps, complete := q.pieces(), true
	if q.partial || len(q.grants) > budget || slices.ContainsFunc(ps, func(p []grantInput) bool { return len(p) > maxPiece }) {
		complete = false
		if q.first >= 0 {
			// A correct lock could also have made only some of its grants. So if no correct lock can
			// have made these two, none can have made them all.
			pair := []grantInput{q.grants[q.first], q.grants[q.last]}
			if r := porcupine.CheckOperationsTimeout(m, q.operations(pair, false, false), time.Until(deadline)); r == porcupine.Illegal {
				return r, len(pair), false
			}
			from := max(0, q.first-maxPiece/4)
			ps = [][]grantInput{q.grants[from:min(q.last+1, from+maxPiece)]}
		} else {
			for n := range ps {
				if budget -= len(ps[n]); budget < 0 || len(ps[n]) > maxPiece {
					ps = ps[:n]
					break
				}
			}
		}
	}
	for i, p := range ps {
		left := time.Until(deadline)
		if left <= 0 {
			return porcupine.Unknown, checked, false
		}
		r := porcupine.CheckOperationsTimeout(m, q.operations(p, i > 0, i < len(ps)-1), left)
		if r != porcupine.Ok {
			return r, checked, complete
		}
		checked += len(p)
	}
	return porcupine.Ok, checked, complete
}

// second asks porcupine for its opinion on a property and records it.
func (cs *claims) second(p *Property, js []judged) {
	if p.Verdict != Held && p.Verdict != Violated {
		return
	}
	if !slices.Contains(searched, p.Name) {
		return // decided without a search, by the resource's own order or by durations
	}
	if p.Name == Mutex && slices.ContainsFunc(js, func(j judged) bool { return describes(p, j.claims) }) {
		return // decided by durations
	}
	if cs.shares() {
		cs.secondOnShared(p, js)
		return
	}
	deadline := time.Now().Add(cs.o.opinion())
	omitted := cs.sample.omitted[p.Name]
	budget, total, saw, whole := cs.o.budget(), omitted, 0, omitted == 0
	if cs.grants > budget {
		budget = sampleOf(budget)
	}
	illegal, wrong := 0, ""
	for _, i := range cs.worstFirst(p.Name, js) {
		k := &cs.locks[i]
		q, ok := cs.newQuestion(p.Name, k, &js[i])
		if !ok || len(q.grants) == 0 {
			continue
		}
		total += q.total
		if budget <= 0 && q.first < 0 {
			whole = false
			continue
		}
		r, n, all := q.decide(q.model(cs.processName), budget, deadline)
		budget -= max(n, 1)
		saw += n
		whole = whole && all && r != porcupine.Unknown
		switch {
		case r == porcupine.Illegal:
			illegal++
			if q.first < 0 {
				wrong = fmt.Sprintf("porcupine finds no order for the grants of %s that a correct lock could have made, but the exact checker does", cs.lockName(k))
			}
		case r == porcupine.Ok && q.first >= 0 && all:
			wrong = fmt.Sprintf("the exact checker says of %s: %s; porcupine finds an order for its grants that a correct lock could have made", cs.lockName(k), p.Why)
		}
	}
	if cs.partial {
		whole, total = false, max(total, cs.grants)
	}
	switch {
	case wrong != "":
		p.Second = &Opinion{Disagrees, wrong}
	case p.Verdict == Violated && illegal > 0:
		p.Second = &Opinion{Outcome: Agrees}
	case p.Verdict == Held && whole:
		p.Second = &Opinion{Outcome: Agrees}
	default:
		p.Second = &Opinion{NotDecided, fmt.Sprintf("porcupine checked %d of %d grants without contradicting the verdict, then used up its budget of %d grants and %s", saw, total, cs.o.budget(), cs.o.opinion())}
	}
}

// worstFirst orders the locks so that those on which the property is violated
// come first.
func (cs *claims) worstFirst(name string, js []judged) []int {
	ids := make([]int, len(js))
	for i := range ids {
		ids[i] = i
	}
	count := func(i int) int {
		switch name {
		case Mutex:
			return js[i].beliefs.count
		case Lease:
			return js[i].lease.count
		}
		return js[i].tokens.count
	}
	slices.SortStableFunc(ids, func(x, y int) int { return min(count(y), 1) - min(count(x), 1) })
	return ids
}

// settle lets porcupine decide whether a lease was broken if the order of confirmations
// does not show it.
func (cs *claims) settle(k *lock, j *judged) {
	q, _ := cs.newQuestion(Lease, k, j)
	if len(q.grants) > cs.o.budget() {
		return
	}
	switch r, _, all := q.decide(q.model(cs.processName), cs.o.budget(), time.Now().Add(cs.o.timeout())); {
	case r == porcupine.Ok && all:
		j.lease.undecided = false
	case r == porcupine.Illegal:
		// The order of confirmations shows which grant does not fit.
		j.lease = leaseResult{overlaps: k.schedule(identity(len(k.holds)), j.low, false)}
	}
}

// ErrNothingToShow means that a property has no violation that porcupine could
// draw.
var ErrNothingToShow = errors.New("no violation to show")

// Visualize writes porcupine's HTML page about the first violation of the property. It
// returns ErrNothingToShow if there is no violation, or if porcupine has no model of the
// property.
func Visualize(h *history.History, o Options, property string, w io.Writer) error {
	if !slices.Contains(searched, property) {
		return fmt.Errorf("%s: %w", property, ErrNothingToShow)
	}
	cs := allHolds(h, o)
	js := cs.judge()
	switch {
	case cs.shares() && property == Token:
		cs, js = cs.onlyWriters(js)
	case cs.shares():
		return cs.visualizeShared(property, js, w)
	}
	worst := cs.worstFirst(property, js)
	if len(worst) == 0 {
		return fmt.Errorf("%s: %w", property, ErrNothingToShow)
	}
	q, ok := cs.newQuestion(property, &cs.locks[worst[0]], &js[worst[0]])
	if !ok || q.first < 0 {
		return fmt.Errorf("%s: %w", property, ErrNothingToShow)
	}
	const around = 50
	ts := q.grants[max(0, q.first-around):min(len(q.grants), q.last+around)]
	if len(ts) > 4*around {
		ts = []grantInput{q.grants[q.first], q.grants[q.last]}
	}
	return cs.draw(property, q.model(cs.processName), q.operations(ts, false, false), w)
}

// draw writes porcupine's page about operations that violate a property.
func (cs *claims) draw(property string, m porcupine.Model, ops []porcupine.Operation, w io.Writer) error {
	_, info := porcupine.CheckOperationsVerbose(m, ops, cs.o.timeout())
	if err := porcupine.Visualize(m, info, w); err != nil {
		return fmt.Errorf("draw %s: %w", property, err)
	}
	return nil
}
