package cause

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
)

// evidence is a violation with all that the history says about it.
type evidence struct {
	*checker.Property
	run       *reports.Run
	h         *history.History
	header    record.Header
	key       int32
	last      int64         // time of the last event
	shared    bool          // several clients may hold the lock
	holds     []*hold       // of the witness, in the order of their grants
	witnessed []*history.Op // operations of the witness
	faults    []verdict.Fault
	nodes     map[string]string // by client

	// all and calls are empty unless the transcript reaches the violation.
	all   calls // of all locks
	calls calls // of this lock, and those whose lock is not known
}

// hold is a client's claim to the lock.
type hold struct {
	checker.Hold
	op   *history.Op // the acquire, or the renewal that revived the claim
	sent calls       // during op
	took *call       // the last of them that took the lock, or nil
}

func gather(r *reports.Run, p *checker.Property) *evidence {
	h := r.History
	e := &evidence{
		Property: p, run: r, h: h, key: int32(slices.Index(h.Keys, p.Witness.Key)), shared: checker.ModelOf(h).Shared(),
		header: record.HeaderOf(h), last: h.End(), faults: verdict.Faults(h), nodes: map[string]string{},
	}
	for i := range h.Ops {
		if _, found := slices.BinarySearch(p.Witness.Events, int64(h.Ops[i].Index)); found {
			e.witnessed = append(e.witnessed, &h.Ops[i])
		}
	}
	if t := wire.TranscriptOf(h); t.Until > p.First {
		e.read(t.Calls)
	}
	for _, claim := range p.Witness.Holds {
		if i := slices.IndexFunc(h.Ops, func(op history.Op) bool { return int64(op.Index) == claim.Acquire }); i >= 0 {
			sent := e.during(&h.Ops[i])
			e.holds = append(e.holds, &hold{claim, &h.Ops[i], sent, sent.last(did(effect.Takes))})
		}
	}
	slices.SortStableFunc(e.holds, func(a, b *hold) int { return cmp.Compare(a.From, b.From) })
	return e
}

// read gives each call its operation, its lock and its effect.
func (e *evidence) read(transcript []wire.Call) {
	for _, c := range transcript {
		e.nodes[c.Client] = c.Node
	}
	ops := map[string][]*history.Op{} // by client
	for i, op := range e.h.Ops {
		if name := e.name(&op); op.Kind != history.KindRead && op.Kind != history.KindWrite {
			ops[name] = append(ops[name], &e.h.Ops[i])
		}
	}
	connections := map[int][]*effect.Effect{}
	for _, recorded := range transcript {
		c := &call{Call: recorded, Effect: effect.Of(recorded.Protocol, recorded.Text, recorded.Answer)}
		c.key = e.keyIn(c)
		own := ops[c.Client]
		if n := sort.Search(len(own), func(i int) bool { return own[i].Call > c.Sent }); n > 0 && c.Sent < e.end(own[n-1]) {
			c.op = own[n-1]
		}
		if c.op != nil && c.key < 0 {
			c.key = c.op.Key
		}
		e.all, connections[c.Connection] = append(e.all, c), append(connections[c.Connection], &c.Effect)
	}
	for _, effects := range connections {
		effect.Relate(effects)
	}
	for _, c := range e.all {
		c.interpret()
	}
	e.readInvertedScripts()
	e.readCounts()
	e.readScriptAnswers()
	e.calls = e.all.where(func(c *call) bool { return c.key == e.key || c.key < 0 })
}

// readInvertedScripts corrects the outcomes of scripts that take locks, if the first grant came with a no.
// Some scripts return nothing on success, and the remaining lease otherwise.
func (e *evidence) readInvertedScripts() {
	takes := e.all.where(func(c *call) bool { return c.Any(effect.Script) && c.Any(effect.Takes) && c.Outcome != effect.Error })
	first := takes.first(func(c *call) bool { return c.in(history.KindAcquire) && c.op.Outcome == history.Done })
	if first == nil || takes.some(func(c *call) bool { return c.op == first.op && c.Outcome != effect.No }) {
		return
	}
	for _, c := range takes {
		if c.Outcome = effect.Unknown; c.Answer == first.Answer {
			c.Outcome = effect.Yes
		}
	}
}

// readCounts settles the writes whose count of rows does not tell their outcome. If an acquire succeeded,
// its last such write stands for the grant.
func (e *evidence) readCounts() {
	settled := map[*history.Op]bool{}
	for _, c := range slices.Backward(e.all) {
		if c.Any(effect.Takes) && c.op != nil && is(history.KindAcquire, history.Done)(c.op) && !settled[c.op] {
			if settled[c.op] = true; c.Any(effect.Recounts) && c.Outcome == effect.Unknown {
				c.Outcome = effect.Yes
			}
		}
	}
}

// keyIn returns the lock with the longest name that a call shows, or -1. A name as short as "k" occurs in
// any text, so it must begin a key.
func (e *evidence) keyIn(c *call) int32 {
	found := -1
	for i, key := range e.h.Keys {
		shown := len(key) > 5 && strings.Contains(c.Text, key) || slices.ContainsFunc(c.Keys, func(k string) bool { return strings.HasPrefix(k, key) })
		if key != "" && shown && (found < 0 || len(key) > len(e.h.Keys[found])) {
			found = i
		}
	}
	return int32(found)
}

// end returns when a client learned the outcome of an operation. For an unknown outcome, that is at
// the latest when its next operation began.
func (e *evidence) end(op *history.Op) int64 {
	if op.Ret < history.Never {
		return op.Ret
	}
	after := sort.Search(len(e.h.Ops), func(i int) bool { return e.h.Ops[i].Index > op.RetIndex })
	if op.RetIndex < 0 || after == len(e.h.Ops) {
		return history.Never
	}
	return e.h.Ops[after].Call
}

func (e *evidence) name(op *history.Op) string { return e.h.Processes[op.Process] }

func (e *evidence) node(client string) string { return cmp.Or(e.nodes[client], client) }

// during returns the calls of an operation.
func (e *evidence) during(op *history.Op) calls {
	return e.all.where(func(c *call) bool { return c.op == op && c.key == op.Key })
}

// ops returns the operations on this lock that began before the violation, and that meet a condition.
func (e *evidence) ops(condition func(*history.Op) bool) (some []*history.Op) {
	for i := 0; i < len(e.h.Ops) && e.h.Ops[i].Call <= e.First; i++ {
		if op := &e.h.Ops[i]; op.Key == e.key && condition(op) {
			some = append(some, op)
		}
	}
	return some
}

// holdsAt reports whether a client's process has a grant that it has not begun to release.
func (e *evidence) holdsAt(client string, t int64) bool {
	open := 0
	for i := 0; i < len(e.h.Ops) && e.h.Ops[i].Call < t; i++ {
		switch op := &e.h.Ops[i]; {
		case op.Key != e.key || e.node(e.name(op)) != e.node(client):
		case is(history.KindAcquire, history.Done)(op):
			open++
		case op.Kind == history.KindRelease:
			open = max(0, open-1)
		}
	}
	return open > 0
}

func is(kind history.Kind, outcome history.Outcome) func(*history.Op) bool {
	return func(op *history.Op) bool { return op.Kind == kind && op.Outcome == outcome }
}

// pair returns the first and the last hold of the witness, if it has two.
func (e *evidence) pair() (earlier, later *hold, ok bool) {
	if len(e.holds) < 2 {
		return nil, nil, false
	}
	return e.holds[0], e.holds[len(e.holds)-1], true
}

// overlap is like pair, but ok is true only if two different clients held an exclusive lock.
func (e *evidence) overlap() (earlier, later *hold, ok bool) {
	earlier, later, ok = e.pair()
	return earlier, later, ok && !e.shared && e.Name != checker.Token && earlier.Process != later.Process
}

// culprit returns the hold of the client that the checker blames, or nil. If a lease or a session was over
// and the checker names nobody, that is the hold which the servers granted first.
func (e *evidence) culprit() *hold {
	if i := slices.IndexFunc(e.holds, func(h *hold) bool { return h.Process == e.Culprit }); i >= 0 {
		return e.holds[i]
	}
	a, b, ok := e.pair()
	switch {
	case !ok || e.Culprit != "" || !e.causeIs(checker.LeaseOver, checker.LostSession):
		return nil
	case a.took != nil && b.took != nil && b.took.at() < a.took.at():
		return b
	case a.took != nil && b.took != nil, a.From < b.op.Call:
		return a
	}
	return nil
}

// until returns when the violation was over: when the last operation of its witness returned, or when
// the culprit stopped believing in its lock.
func (e *evidence) until() int64 {
	last := e.First
	for _, op := range e.witnessed {
		if op.Ret < history.Never {
			last = max(last, op.Ret)
		}
	}
	if h := e.culprit(); h != nil {
		last = max(last, min(h.To, e.last))
	}
	return last
}

// lease returns the lease that the clients were told to ask for, or 0.
func (e *evidence) lease() int64 { return e.header.TTL * int64(time.Millisecond) }

// sameValue reports whether a call had the same bytes as one by which a client has taken the lock.
func (h *hold) sameValue(c *call) bool {
	return h.took != nil && c != nil && !c.Any(effect.Session) && h.sent.some(func(own *call) bool {
		return own.sameBytes(c) && (own == h.took || own.Outcome == effect.Error) // a script may have been sent by its hash first
	})
}

func (e *evidence) causeIs(causes ...string) bool { return slices.Contains(causes, e.Cause) }

// stuck reports whether clients were refused a lock that should have been free.
func (e *evidence) stuck() bool {
	return e.causeIs(checker.NeverFreed, checker.StillTaken, checker.FreedLate)
}

// refusal returns a call by which the servers refused the witness's last acquire, or nil.
func (e *evidence) refusal() *call {
	if len(e.witnessed) == 0 {
		return nil
	}
	return e.during(e.witnessed[len(e.witnessed)-1]).last(does(effect.Takes | effect.Reads))
}

// fault returns the first fault that was in effect at some time in a span and meets a condition, or nil.
func (e *evidence) fault(from, to int64, condition func(verdict.Fault) bool) *verdict.Fault {
	for i, f := range e.faults {
		if f.From <= to && from <= f.To && condition(f) {
			return &e.faults[i]
		}
	}
	return nil
}

// on returns a condition for faults that hit a client. Without kinds, it accepts all.
func (e *evidence) on(client string, kinds ...string) func(verdict.Fault) bool {
	return func(f verdict.Fault) bool {
		return (len(kinds) == 0 || slices.Contains(kinds, f.Kind)) && (slices.Contains(f.On, client) || slices.Contains(f.On, e.node(client)))
	}
}

func (e *evidence) onServers(f verdict.Fault) bool {
	return !slices.ContainsFunc(f.On, func(name string) bool { return slices.Contains(e.h.Processes, name) })
}

func anyFault(f verdict.Fault) bool { return f.Kind != record.Overtaking }
