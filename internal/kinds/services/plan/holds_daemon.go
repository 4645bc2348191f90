package plan

import (
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file chooses the calls at which a worker or a scheduler is held back.

func workerStories(p *Plan) []Story {
	all := daemonStories(p)
	claim := p.Requests[0].Calls().First()
	if claim != nil && claim.Polled && claim.Protocol != "RESP" { // skip Redis, where two claims cannot overlap
		all = append(all, bothAtOnce())
	}
	return all
}

func schedulerStories(p *Plan) []Story { return append(daemonStories(p), bothAtOnce()) }

func bothAtOnce() Story {
	return Story{Theme: Burst, Summary: "both replicas at once", Moves: []scenarios.Move{move.New(move.Gather, a)}}
}

func daemonStories(p *Plan) (all []Story) {
	calls := p.Requests[0].Calls()
	for n, c := range calls {
		if isInsideLoop(calls, n) || isPreamble(c) {
			continue
		}
		h := newHold(p, [2]int{}, n)
		h.start = move.New(move.Work, a)
		h.rival = move.New(move.Turn, b)
		h.addDaemonStories()
		all = append(all, h.stories...)
	}
	return all
}

func (h *hold) addDaemonStories() {
	c := h.step.Call
	h.add(Overtake, "A delayed at", h.held(), h.rival)
	if h.plan.Repeatable && changes(c) {
		h.add(TwoItems, "a second item, and A delayed at", h.held(), move.New(move.Another, b), h.rival)
	}
	h.addAPIFaults()
	// Skip the other faults at reads: they wait for leases, and a fault at the next write finds the same harm.
	if changes(c) || c.Role == "" || h.isLastCall() {
		h.addDaemonFaults()
	}
}

func (h *hold) addDaemonFaults() {
	c := h.step.Call
	isFirstEffect := c == firstEffect(h.calls)
	h.addCut(worklog.Cut)
	if isFirstEffect || !h.plan.config.Tries(worklog.Cut) {
		h.addFreeze()
	}
	if isFirstEffect {
		h.addFault(worklog.Terminate, move.Terminate, "A sent SIGTERM at", h.held(), move.New(move.Terminate, a), h.rival)
	}
	if isFirstEffect || c.Server == servicelog.API { // include outside calls, which a failover cannot undo
		h.addOutages(h.rival)
	}
	// A lost connection undoes the whole transaction, so the calls inside a transaction need no stories of their own.
	commits := h.calls.End(c) == c || c.Role == servicelog.Commits
	if commits || isFirstEffect {
		h.addKill()
		h.addLostAnswer()
	}
	if commits && !c.Polled {
		h.addFault(worklog.Reset, move.Reset, "A's connection ended at", h.held(), move.AtCall(move.New(move.Reset, a), c), h.rival)
	}
	if h.plan.LocksSessions && isFirstEffect {
		h.addFault(worklog.Reset, move.Reset, "the connection of A's lock ended at", h.held(), move.New(move.EndSessions, a), h.rival)
	}
}
