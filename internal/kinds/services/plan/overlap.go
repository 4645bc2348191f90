package plan

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file is a dynamic partial-order reduction (Flanagan and Godefroid, 2005) with observed dependencies.
// Moving a hold past a call gives a new story only if that call and the rival do not commute. For example, A sends
//
//	0 SELECT user   1 SELECT stock   2 SELECT prices   3 UPDATE stock
//
// Suppose that B changes the stock. When A runs after B, call 1 is then the first call whose result changes.
// A hold at call 0 or 1 would only repeat that serial run, so the first story holds A at call 2.
// If B does not change the result of call 2 in that story, a hold at call 3 would only repeat the story.
//
// Equal results prove nothing in these cases, which the names of the tables and keys decide:
//   - the result has a generated value, which hides a change of that value;
//   - the held request changes the data in several steps, and a later step may undo an earlier one;
//   - a call takes a lock or a snapshot;
//   - both calls write, unless each request keeps to rows of its own.

// overlap is what one run shows about a request that was held back while its rival ran.
type overlap struct {
	calls servicelog.Calls // the calls of the held request, with the results that they get if the rival waits for them
	from  int              // the index of the held call
	// overtaken has the calls of the held request, with the results that they got after the rival had overtaken it.
	// It is nil if no run has had that order.
	overtaken servicelog.Calls
	released  int64 // the end of the hold in that run, or 0

	rivals  servicelog.Calls // the calls that the rival sent during the hold
	blocked servicelog.Calls // those of rivals that waited in their server
	unsent  servicelog.Calls // the calls that the rival may send too if the hold is elsewhere
	// later has the rival's calls in a run where all of calls came first. It is nil if there is no such run.
	later servicelog.Calls

	ownRows map[string]bool // see Plan.ownRows
	pooled  bool            // a pooler lends a session to each transaction, and the rival may get that session afterwards
	// undisturbed has the rival's calls that are known to get their usual results between the effects of the held request.
	undisturbed map[servicelog.Place]bool
}

// verdict says what two runs show about the result of one call.
type verdict int

const (
	cannotTell verdict = iota
	same
	different
)

// counterparts indexes the calls of one request by their places.
type counterparts map[servicelog.Place]*servicelog.Call

func indexByPlace(calls servicelog.Calls) counterparts {
	index := counterparts{}
	for _, c := range slices.Backward(calls) {
		index[c.Place()] = c
	}
	return index
}

func (run counterparts) has(c *servicelog.Call) bool {
	other := run[c.Place()]
	return other != nil && other.Form == c.Form
}

// compare compares the result of c with that of its counterpart. A call without a counterpart is different.
func (run counterparts) compare(c *servicelog.Call) verdict {
	other := run[c.Place()]
	switch {
	case len(run) == 0 || c.Result == 0:
		return cannotTell
	case !run.has(c):
		return different
	case other.Result == 0:
		return cannotTell
	case other.Result == c.Result:
		return same
	}
	return different
}

// dependence decides which calls of an overlap commute with the rival.
type dependence struct {
	overlap
	actions []action
	changed map[*servicelog.Call]bool // the calls of the held request whose results the rival changes
	// ahead has the calls of the held request that did not wait for the hold, because the request sends them concurrently.
	ahead map[*servicelog.Call]bool
	// unaffected has the calls of both requests that do not notice what the other request writes.
	unaffected map[*servicelog.Call]bool
	// indirect has the rival's calls whose results change, although they name nothing that the held request writes.
	// A view or a trigger may lie in between.
	indirect map[*servicelog.Call]bool
	hidden   map[*servicelog.Call]bool // the rival's writes that no read can see, because they were not committed
}

func (o overlap) dependence() dependence {
	d := dependence{
		overlap:    o,
		actions:    actionsOf(o.calls),
		changed:    map[*servicelog.Call]bool{},
		ahead:      map[*servicelog.Call]bool{},
		unaffected: map[*servicelog.Call]bool{},
		indirect:   map[*servicelog.Call]bool{},
		hidden:     uncommittedIn(o.rivals),
	}
	d.compareHeldRequest()
	d.compareRival()
	if keepsSnapshot(o.calls) || keepsSnapshot(o.rivals) { // a serializable transaction can fail because of a read alone
		clear(d.unaffected)
		clear(d.hidden)
	}
	return d
}

func (d dependence) compareHeldRequest() {
	overtaken := indexByPlace(d.overtaken)
	for _, c := range d.calls[:d.from] { // the commit of such a call may still come
		d.unaffected[c] = true
	}
	for _, c := range d.calls[d.from:] {
		v := overtaken.compare(c)
		d.changed[c] = v == different
		if sent := overtaken[c.Place()]; sent != nil && sent.Answered != 0 {
			d.ahead[c] = sent.At() < d.released
		}
		d.unaffected[c] = v == same && d.showsChanges(c, d.rivals)
	}
}

func (d dependence) compareRival() {
	later := indexByPlace(d.later)
	effects := effectsOf(d.actions[d.from:])
	rest := unfinishedAt(d.calls, d.from)
	hasSamePath := true // after a different result, an equal one may be the answer to another question
	for _, c := range d.rivals {
		v := later.compare(c)
		hasSamePath = hasSamePath && v != different
		mayBeUndone := countConflicting(effects, c) > 1 && !d.undisturbed[c.Place()]
		asksSame := hasSamePath || d.usesOwnRows(c, rest)
		staysSame := v == same && asksSame && !mayBeUndone
		d.unaffected[c] = staysSame && d.showsChanges(c, rest) && !slices.Contains(d.blocked, c)
		d.indirect[c] = v == different && later.has(c) && countConflicting(effects, c) == 0
	}
}

// showsChanges reports whether the result of c would show any change that the calls of the other request make to its data.
func (o overlap) showsChanges(c *servicelog.Call, others servicelog.Calls) bool {
	hasContent := !c.Says.Any(fact.Done | fact.Queued) // WATCH only confirms, and EXEC has the results of a Redis transaction
	return hasContent && (!c.Generated || o.usesOwnRows(c, others))
}

// usesOwnRows reports whether each write among others that may affect c keeps to rows of its own.
func (o overlap) usesOwnRows(c *servicelog.Call, others servicelog.Calls) bool {
	return !slices.ContainsFunc(others, func(write *servicelog.Call) bool {
		return mayWrite(write) && mayConflict(write, c) && !o.keepApart(write, c)
	})
}

// keepApart reports whether two statements share only tables in which each request keeps to its own rows.
func (o overlap) keepApart(c, other *servicelog.Call) bool {
	if !c.IsSQL() || (c.Does | other.Does).Any(fact.Unknown) {
		return false
	}
	isContested := func(table string) bool { return other.Uses(table) && !o.ownRows[schema.Fold(table)] }
	return c.Objects != nil && !slices.ContainsFunc(c.Objects, isContested)
}

// conflicts is the dependency relation for a call of the held request and a call that the rival has sent.
func (d dependence) conflicts(c, rival *servicelog.Call) bool {
	switch {
	case !mayConflict(c, rival):
		return d.indirect[rival] && mayWrite(c) && c.Server == rival.Server
	case onlyReads(c):
		return !d.unaffected[c] && !d.hidden[rival]
	case onlyReads(rival):
		return !d.unaffected[rival]
	}
	areBothPlain := isPlainWrite(c) && isPlainWrite(rival)
	areBothUnaffected := d.unaffected[c] && d.unaffected[rival]
	return !areBothPlain || !areBothUnaffected || !d.keepApart(c, rival)
}

// matters reports whether a hold behind call n may end differently from a hold before it.
func (d dependence) matters(n int) bool {
	x := d.actions[n]
	if d.pooled && (x.Role == servicelog.Begins || endsTransaction(x.Call)) {
		return true
	}
	interferes := func(rival *servicelog.Call) bool {
		return x.interferes(rival, slices.Contains(d.blocked, rival), d.conflicts)
	}
	return d.changed[x.Call] || slices.ContainsFunc(d.rivals, interferes) || x.mayInterfere(d.unsent)
}

// isSeenToMatter reports whether the results show a conflict of call n, whatever the names say.
func (d dependence) isSeenToMatter(n int) bool {
	x := d.actions[n]
	affects := func(rival *servicelog.Call) bool { return d.indirect[rival] && x.interferes(rival, false, d.conflicts) }
	return d.changed[x.Call] || slices.ContainsFunc(d.rivals, affects)
}

// holds is a set of holds that all end alike: the steps from First to Last, apart from the exceptions.
type holds struct {
	First, Last int // Last is the next call that matters, or the number of calls if none does
	exceptions  []int
}

func (h holds) contain(step int) bool {
	return h.First <= step && step <= h.Last && !slices.Contains(h.exceptions, step)
}

// equivalentHolds returns the holds that end like the hold at d.from.
// Only the names can tell about the earlier calls, because the run does not show those calls after the rival.
//
// A hold stops only its own branch of a request that sends calls concurrently. So the run says nothing about a hold in
// another branch. And a hold at a concurrent call that matters lets later calls go ahead of it, which is a new order.
func (d dependence) equivalentHolds() holds {
	h := holds{First: d.from, Last: d.from}
	rivals := slices.Concat(d.rivals, d.unsent)
	for h.First > 0 && !d.actions[h.First-1].mayInterfere(rivals) {
		h.First--
	}
	for ; h.Last < len(d.calls); h.Last++ {
		if d.ahead[d.calls[h.Last]] {
			h.exceptions = append(h.exceptions, h.Last)
		} else if d.matters(h.Last) {
			break
		}
	}
	if h.Last > d.from && d.isConcurrent(h.Last) {
		h.exceptions = append(h.exceptions, h.Last)
	}
	return h
}

// isConcurrent reports whether the request sends its next call on another connection, before call n has its answer.
func (o overlap) isConcurrent(n int) bool {
	if n+1 >= len(o.calls) {
		return false
	}
	next := o.calls[n+1]
	return next.Connection != o.calls[n].Connection && next.Sent < o.calls[n].Answered
}

// during sets the rival's calls from those that it sent in the run. released is the end of the hold.
// usual has the calls that the rival sends if nothing stops it.
func (o overlap) during(sent servicelog.Calls, released int64, usual servicelog.Calls) overlap {
	o.released = released
	o.rivals = sent.Where(func(c *servicelog.Call) bool { return c.Sent < released })
	o.blocked = o.rivals.Where(func(c *servicelog.Call) bool { return c.Answered == 0 || c.Answered > released })
	// If no earlier call explains where the rival stopped, it may wait for an unseen lock, and get further during another hold.
	mayStopRival := func(x action) bool { return changes(x.Call) && x.mayInterfere(o.rivals) }
	if !slices.ContainsFunc(actionsOf(o.calls[:o.from]), mayStopRival) {
		places := indexByPlace(o.rivals)
		o.unsent = usual.Where(func(c *servicelog.Call) bool { return places[c.Place()] == nil })
	}
	return o
}
