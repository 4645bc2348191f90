package plan

import (
	"math"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file reduces the stories with two holds: A begins, B begins, A ends, B ends. They are planned after all
// overtakings, which have shown each request every state that the other passes through. For example, both send
//
//	GET lock   SET lock   …   DEL lock
//
// A whole B does not change the result of A's GET, so no overtaking is needed behind it. But B's GET got another result
// while A was held back. So A is held at its SET, and B after its own.

// firstHold is a hold of A that some halfway stories share.
type firstHold struct {
	overtaking
	step        int
	undisturbed map[servicelog.Place]bool // the calls of A's request that no state of B has changed
}

// halfwayAfter returns the halfway stories that repeat no serial run and no overtaking.
func (p *Plan) halfwayAfter(played []overtaking) (all []Story) {
	byPair := map[[2]int][]overtaking{}
	var pairs [][2]int
	for _, o := range played {
		for _, pair := range [][2]int{o.Pair, swap(o.Pair)} {
			if byPair[pair] == nil {
				pairs = append(pairs, pair)
				byPair[pair] = []overtaking{p.serialOvertaking(pair)}
			}
		}
		byPair[o.Pair] = append(byPair[o.Pair], o)
	}
	for _, pair := range pairs {
		undisturbed := p.undisturbedIn(byPair[swap(pair)])
		for i, o := range byPair[pair] {
			for _, step := range p.firstSteps(o, byPair[pair][:i], undisturbed) {
				all = append(all, p.halfwayAt(&firstHold{overtaking: o, step: step, undisturbed: undisturbed})...)
			}
		}
	}
	return all
}

// undisturbedIn returns the calls of the rival that got their usual results in all overtakings of one pair.
// A call that the rival did not send counts as disturbed if the hold lay between two effects that may concern it.
// So does a call that follows a write of the rival to shared rows, because that write may have replaced the state.
func (p *Plan) undisturbedIn(all []overtaking) map[servicelog.Place]bool {
	serial := p.afterRival(all[0].Pair)
	actions := actionsOf(serial.calls)
	undisturbed := map[servicelog.Place]bool{}
	for n, c := range serial.rivals {
		undisturbed[c.Place()] = serial.usesOwnRows(c, serial.rivals[:n])
	}
	for _, o := range all {
		sent := indexByPlace(o.second)
		done := effectsOf(actions[:o.Last])
		pending := effectsOf(actions[o.First:])
		for _, c := range serial.rivals {
			mayBeBetweenEffects := countConflicting(done, c) > 0 && countConflicting(pending, c) > 0
			if mayBeBetweenEffects && sent.compare(c) != same {
				undisturbed[c.Place()] = false
			}
		}
	}
	return undisturbed
}

// firstSteps returns the holds of a class that can differ once B stops halfway. It skips the holds of earlier classes.
// Only a call that may notice a passing state of B sets two holds apart. Of equivalent holds, it chooses the last with a conflict.
func (p *Plan) firstSteps(o overtaking, earlier []overtaking, undisturbed map[servicelog.Place]bool) (steps []int) {
	calls := p.Requests[o.Pair[0]].Calls()
	rivals := p.Requests[o.Pair[1]].Calls()
	effects := effectsOf(actionsOf(o.second))
	isUsual := indexByPlace(rivals).hasResultsOf(o.second)
	chosen := 0
	last := min(o.Last, len(calls)-1)
	for n := o.First; n <= last; n++ {
		c := calls[n]
		isNew := o.contain(n) && !slices.ContainsFunc(earlier, func(other overtaking) bool { return other.contain(n) })
		if isNew && worstConflict(c, rivals) >= possible && !isInsideLoop(calls, n) {
			chosen = n
		}
		mayNotice := countConflicting(effects, c) > 1 && !(isUsual && undisturbed[c.Place()])
		if chosen > 0 && (mayNotice || n == last) {
			steps = append(steps, chosen)
			chosen = 0
		}
	}
	return steps
}

// hasResultsOf reports whether no call of another run got a different result.
func (run counterparts) hasResultsOf(calls servicelog.Calls) bool {
	return !slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return run.compare(c) == different })
}

// halfwayAt returns the stories with one first hold.
func (p *Plan) halfwayAt(h *firstHold) (all []Story) {
	parent := newHold(p, h.Pair, h.step).overtake()
	held := p.Requests[h.Pair[0]].Steps[h.step].Call
	isSimpler := p.simplerHolds(h)
	for _, c := range p.secondHolds(parent, h.second, math.MaxInt64) {
		n := slices.Index(h.second, c)
		if isSimpler(n) || p.halfwayRace(parent, held, c) == impossible {
			continue
		}
		s := p.halfway(parent, Halfway, c, move.Resume, untilB)
		s.firstHold = h
		s.secondStep = n
		all = append(all, s)
	}
	return all
}

// simplerHolds returns a predicate for the steps of B at which a second hold repeats a simpler story.
// If the calls of B so far commute with the rest of A, that story is the serial run. If they commute with
// the beginning of A, it is the overtaking in which B is held back.
func (p *Plan) simplerHolds(h *firstHold) func(step int) bool {
	calls := p.Requests[h.Pair[0]].Calls()
	swapped := p.afterRival(swap(h.Pair))
	swapped.undisturbed = h.undisturbed

	afterA := p.secondOverlap(h)
	afterA.overtaken = swapped.overtaken
	afterA.rivals = unfinishedAt(calls, h.step)
	likeSerial := afterA.dependence().equivalentHolds()

	beforeA := swapped
	beforeA.overtaken = h.second
	beforeA.rivals = calls[:h.step]
	last := min(beforeA.dependence().equivalentHolds().Last, len(swapped.calls)-1)
	likeOvertaking := indexByPlace(swapped.calls[:last+1])
	return func(step int) bool { return likeSerial.contain(step) || likeOvertaking[h.second[step].Place()] != nil }
}

// secondOverlap returns the part of an overlap that all holds of B after h share.
func (p *Plan) secondOverlap(h *firstHold) overlap {
	o := overlap{calls: h.second, later: h.first, ownRows: p.ownRows(h.Pair), pooled: p.config.Pooled()}
	if indexByPlace(p.Requests[h.Pair[1]].Calls()).hasResultsOf(h.second) { // otherwise B passes through other states than alone
		o.undisturbed = h.undisturbed
	}
	return o
}

// likeHalfway returns a predicate for the stories that would end like played, if that is a halfway story.
func (p *Plan) likeHalfway(played Story, log *servicelog.Log) func(Story) bool {
	h := played.firstHold
	sent := log.Calls.Where(func(c *servicelog.Call) bool { return c.Copy != b })
	second := log.Calls.Of(b).Held()
	isAsPlanned := h != nil && played.Step == h.step && log.Fault() == ""
	if !isAsPlanned || sent.Held() == nil || second == nil {
		return func(Story) bool { return false }
	}
	o := p.secondOverlap(h)
	o.from = played.secondStep
	o.overtaken = log.Calls.Of(b)
	rest := unfinishedAt(sent, slices.Index(sent, sent.Held()))
	usualRest := p.Requests[h.Pair[0]].Calls()[h.step:]
	alike := o.during(rest, second.HeldUntil, usualRest).dependence().equivalentHolds()
	return func(s Story) bool { return s.firstHold == h && alike.contain(s.secondStep) }
}
