package plan

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file finds the stories that repeat a serial run or another story. Such a story is implied.

// afterRival returns the overlap of the serial run in which request pair[1] comes first. It equals a hold at the first call.
func (p *Plan) afterRival(pair [2]int) overlap {
	held := p.Requests[pair[0]]
	rival := p.Requests[pair[1]]
	return overlap{
		calls:     held.Calls(),
		overtaken: held.After[pair[1]].Calls,
		rivals:    rival.Calls(),
		later:     rival.After[pair[0]].Calls,
		ownRows:   p.ownRows(pair),
		pooled:    p.config.Pooled(),
	}
}

// ownRows returns the tables in which both requests keep to their own rows, in either order. A generated value in a result
// then belongs to the request itself. That does not hold if a statement chooses among rows, as max(id) does,
// or if a trigger may do anything.
func (p *Plan) ownRows(pair [2]int) map[string]bool {
	first := p.Requests[pair[0]]
	second := p.Requests[pair[1]]
	tables := map[string]bool{}
	for table, isOwn := range first.After[pair[1]].OwnRows {
		tables[table] = isOwn && second.After[pair[0]].OwnRows[table] && !p.Tables.Find(table).Triggers
	}
	all := slices.Concat(first.Calls(), second.Calls())
	for _, table := range all.Where(func(c *servicelog.Call) bool { return c.Does.Any(fact.Reduces) }).Objects() {
		delete(tables, schema.Fold(table))
	}
	return tables
}

// canRace reports for each call whether a hold there can give a result that no serial run has. That needs a call that
// matters before the hold, and a conflict after it. A conflicting write needs no earlier call, because the request
// may have made its check in a file.
func (p *Plan) canRace(serial overlap) []bool {
	calls := serial.calls
	if !p.isReduced() {
		return slices.Repeat([]bool{true}, len(calls))
	}
	d := serial.dependence()
	conflicts := make([]bool, len(calls))
	rivals := slices.Concat(serial.rivals, serial.later) // the rival may take another path after this request
	for n, x := range d.actions {
		conflicts[n] = x.mayInterfere(rivals) || d.isSeenToMatter(n)
	}
	races := make([]bool, len(calls))
	if len(calls) > 0 && !slices.Contains(conflicts, true) { // keep one hold: the requests may share a file or a cache
		races[slices.Index(calls, firstEffect(calls))] = true
		return races
	}
	likeSerial := d.equivalentHolds()
	for n, c := range calls {
		isBetweenConflicts := !likeSerial.contain(n) && slices.Contains(conflicts[n:], true)
		races[n] = isBetweenConflicts || (changes(c) && conflicts[n])
	}
	return races
}

// Class is a set of overtakings that all end alike.
type Class struct {
	Pair [2]int
	holds
}

// Has reports whether s overtakes at one of the holds.
func (c Class) Has(s Story) bool {
	return s.Theme == Overtake && s.Pair == c.Pair && c.contain(s.Step)
}

// SerialClass returns the holds that repeat the serial run in which the rival comes first.
// ok is false if no such run has shown the results.
func (p *Plan) SerialClass(pair [2]int) (_ Class, ok bool) {
	if !p.rules.reduces || p.afterRival(pair).overtaken == nil {
		return Class{}, false
	}
	return p.serialOvertaking(pair).Class, true
}

// ClassOf returns the holds that end like played. ok is false unless played is an overtaking that went as planned.
func (p *Plan) ClassOf(played Story, log *servicelog.Log) (_ Class, ok bool) {
	o, ok := p.overtakingOf(played, log)
	return o.Class, ok
}

// overtaking is what a run has shown about a class of holds.
type overtaking struct {
	Class
	first  servicelog.Calls // all calls of the held request
	second servicelog.Calls // the calls that the rival sent during the hold
}

func (p *Plan) overtakingOf(played Story, log *servicelog.Log) (_ overtaking, ok bool) {
	held := log.Calls.Held()
	isAsPlanned := played.Theme == Overtake && held != nil && log.Fault() == ""
	if !p.rules.reduces || !isAsPlanned || !p.hasHoldOf(played) {
		return overtaking{}, false
	}
	o := p.afterRival(played.Pair)
	o.from = played.Step
	o.overtaken = log.Calls.Where(func(c *servicelog.Call) bool { return c.Copy != b })
	alike := holds{First: played.Step, Last: played.Step}
	if len(p.CompanionsOfRival(played)) == 0 { // otherwise a companion, and not B, has sent some of the rival's calls
		alike = o.during(log.Calls.Of(b), held.HeldUntil, o.rivals).dependence().equivalentHolds()
	}
	until := releaseIn(log)
	return overtaking{
		Class:  Class{Pair: played.Pair, holds: alike},
		first:  o.overtaken,
		second: log.Calls.Of(b).Where(func(c *servicelog.Call) bool { return c.Sent <= until }),
	}, true
}

// serialOvertaking returns the holds that repeat the serial run in which the rival comes first.
func (p *Plan) serialOvertaking(pair [2]int) overtaking {
	serial := p.afterRival(pair)
	return overtaking{Class: Class{Pair: pair, holds: serial.dependence().equivalentHolds()}, first: serial.overtaken, second: serial.rivals}
}

// unfinishedAt returns the calls from calls[n] on, after the earlier writes that one of them commits.
func unfinishedAt(calls servicelog.Calls, n int) servicelog.Calls {
	var pending servicelog.Calls
	for _, x := range actionsOf(calls)[n:] {
		pending = append(pending, x.reveals...)
	}
	isPending := func(c *servicelog.Call) bool { return isInTransaction(c) && slices.Contains(pending, c) }
	return append(calls[:n].Where(isPending), calls[n:]...)
}
