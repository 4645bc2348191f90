package models

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/group"
)

// Options say how to read a history.
type Options struct {
	// Initial is the initial value of a register, as JSON text. If it is empty, the
	// value seen first counts as the initial one.
	Initial string
	// Strict ignores a failed release of a lock. Otherwise a failed release means that
	// the hold had already ended.
	Strict bool
	// Timeout limits the search for all keys together.
	Timeout time.Duration
}

// Result is the verdict on a history.
type Result struct {
	Outcome     porcupine.CheckResult // Unknown if not decided
	Why         string                // reason if not decided
	Operations  int                   // number of operations that the model covers
	Informative int                   // operations among them whose answer reveals something: grants, reads and comparisons
	Keys        int                   // number of illegal keys; the fields below describe the first one
	// From is the start of the smallest illegal part. Last is the operation whose
	// answer ends it. Whole means that the part starts at the beginning of the key's
	// history. Otherwise the part is illegal no matter what came before it.
	From   int64
	Last   history.Op
	Whole  bool
	Events []int64 // indexes of the part's events, ascending
	// Strangers means that some process released a mutex that it had not acquired.
	Strangers bool
}

// Check decides whether a history fits a model.
func Check(h *history.History, m Model, o Options) Result {
	r := Result{Outcome: porcupine.Ok}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Ret < op.Call {
			return Result{Outcome: porcupine.Unknown, Why: fmt.Sprintf("operation at index %d returns before its call", op.Index)}
		}
	}
	d := divide(h, m, o)
	all := d.decideAll()
	r.Operations = d.ops.Len()
	r.Informative = all.informative
	r.Keys = all.illegal
	switch {
	case all.illegal > 0:
		r.Outcome = porcupine.Illegal
		r.prove(d.part(all.firstIllegal), min(o.Timeout, 2*time.Second))
	case all.why != "":
		r.Outcome = porcupine.Unknown
		r.Why = all.why
	}
	return r
}

func isInformative(k history.Kind) bool {
	return slices.Contains([]history.Kind{history.KindAcquire, history.KindRead, history.KindCAS, history.KindTxn}, k)
}

// part holds the operations on one key, or a piece of them.
type part struct {
	h      *history.History
	m      Model
	o      Options
	ops    []history.Op // ordered by their calls
	inside bool         // the part is a piece from the middle, so the state before it is unknown
}

// division has the positions of a model's operations and notices, by key. The parts are copies, so
// each exists only while it is judged.
type division struct {
	whole        part // without operations
	ops, notices group.Groups
}

// divide selects the operations of a model by key.
func divide(h *history.History, m Model, o Options) *division {
	kinds := map[string][]history.Kind{
		Register: {history.KindWrite}, CAS: {history.KindWrite, history.KindCAS}, Multi: {history.KindTxn},
		KV: {history.KindWrite, history.KindAppend}, Counter: {history.KindAdd}, Set: {history.KindAdd}, List: {history.KindAppend},
	}[m.Name]
	if m.Lock() {
		kinds = []history.Kind{history.KindAcquire, history.KindRelease, history.KindRenew, history.KindCheck}
	} else {
		kinds = append(kinds, history.KindRead)
	}
	return &division{
		whole: part{h: h, m: m, o: o},
		ops: group.By(len(h.Ops), len(h.Keys), func(i int) int32 {
			if op := &h.Ops[i]; slices.Contains(kinds, op.Kind) {
				return op.Key
			}
			return group.None
		}),
		notices: group.By(len(h.Notices), len(h.Keys), func(i int) int32 { return h.Notices[i].Key }),
	}
}

// part returns the part of a key. It may have no operations.
func (d *division) part(key int32) part {
	p := d.whole
	ops := d.ops.Of(key)
	notices := d.notices.Of(key)
	p.ops = make([]history.Op, len(ops), len(ops)+len(notices))
	for n, i := range ops {
		p.ops[n] = p.h.Ops[i]
	}
	if p.m.Lock() {
		p.ops = lossesAsChecks(p.h, p.ops, notices, p.o.Strict)
	}
	return p
}

// informative counts the operations whose answer reveals something.
func (p part) informative() (n int) {
	for i := range p.ops {
		if op := &p.ops[i]; op.Outcome == history.Done && isInformative(op.Kind) && !p.notKnown(op) {
			n++
		}
	}
	return n
}

// text returns the value of an operation as JSON.
func (p part) text(op *history.Op) string {
	if op.Value < 0 {
		return "null"
	}
	return p.h.Values[op.Value]
}

// decide judges whether a part is legal.
func (p part) decide(s *searches) (porcupine.CheckResult, string) {
	if p.m.Name == Set || p.m.Name == List {
		return p.collection()
	}
	q, why := p.translate()
	if why != "" {
		return porcupine.Unknown, why
	}
	return s.run(q)
}

// translate returns the problem for porcupine, or the reason why there is none.
func (p part) translate() (problem, string) {
	if p.m.Lock() {
		return p.lock()
	}
	return p.object()
}

// cut returns the piece between two times. An operation that is open at either time may
// have taken effect outside the piece.
func (p part) cut(from, to int64) part {
	piece := p
	piece.inside = from > p.ops[0].Call
	piece.ops = nil
	for _, op := range p.ops {
		switch {
		case op.Call > to || op.Ret < from:
			continue
		case op.Ret > to:
			op.Outcome = history.Unknown
			op.Ret = history.Never
			op.RetIndex = -1
		case op.Call < from && op.Outcome == history.Done:
			op.Outcome = history.Unknown
			op.Ret = history.Never
		}
		piece.ops = append(piece.ops, op)
	}
	return piece
}

// prove narrows an illegal part down to a small illegal piece. It finds the earliest end
// at which the part is already illegal, then the latest beginning with that end. A piece
// that does not start at the beginning of the part counts only if it is illegal from
// every possible state.
func (r *Result) prove(p part, limit time.Duration) {
	deadline := time.Now().Add(limit)
	illegal := func(p part) bool {
		result, _ := p.decide(&searches{until: time.Now().Add(time.Until(deadline) / 2)})
		return result == porcupine.Illegal
	}
	ends := []int64{}
	for i := range p.ops {
		if p.ops[i].Ret < history.Never {
			ends = append(ends, p.ops[i].Ret)
		}
	}
	slices.Sort(ends)
	begin := p.ops[0].Call
	end := ends[len(ends)-1]
	if i := sort.Search(len(ends), func(i int) bool { return illegal(p.cut(begin, ends[i])) }); i < len(ends) {
		end = ends[i]
	}
	least := p.cut(begin, end)
	// latest finds the illegal piece with the same end that begins last.
	latest := func(p part) bool {
		from := func(i int) bool { return illegal(p.cut(least.ops[i].Call, end)) }
		n := len(least.ops)
		last := 1
		for last < n && !from(n-last) {
			last *= 2
		}
		if last < n {
			i := n - last + sort.Search(last/2, func(i int) bool { return !from(n - last + i + 1) })
			least = p.cut(least.ops[i].Call, end)
		}
		return last < n
	}
	r.Whole = true
	r.Strangers = p.m.Name == Mutex && strangers(least.ops)
	if p.m.Lock() || p.m.Register() || p.m.Name == Multi {
		if latest(p) {
			begin = least.ops[0].Call
			r.Whole = false
		} else if p.m.Name == Mutex && !r.Strangers {
			// An unanswered release may have freed the mutex at any time, so every later
			// piece is legal. If processes released only their own holds, the stricter
			// OwnerMutex finds a shorter piece.
			p.m.Name = OwnerMutex
			latest(p)
		}
	}
	r.From = begin
	r.Last = p.ops[slices.IndexFunc(p.ops, func(op history.Op) bool { return op.Ret == end })]
	used, _ := least.translate() // without uninformative operations
	for _, x := range used.ops {
		if n := x.Output.(int); n >= 0 {
			op := &least.ops[n]
			r.Events = append(r.Events, int64(op.Index))
			if op.RetIndex >= 0 {
				r.Events = append(r.Events, int64(op.RetIndex))
			}
		}
	}
	slices.Sort(r.Events)
}

func strangers(ops []history.Op) bool {
	asked := map[int32]bool{}
	return slices.ContainsFunc(ops, func(op history.Op) bool {
		asked[op.Process] = asked[op.Process] || op.Kind == history.KindAcquire
		return op.Kind == history.KindRelease && !asked[op.Process]
	})
}
