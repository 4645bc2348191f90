package services

import (
	"fmt"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// daemonStories returns the stories of a worker or a scheduler that need no earlier one.
func (p plan) daemonStories() (all []story) {
	r := p.Requests[0]
	for n := range r.Steps {
		if !isRepetition(r.Calls(), n) && !isPreamble(r.Steps[n].Call) {
			all = append(all, p.atDaemonStep(n)...)
		}
	}
	if p.config.Kind == servicelog.Scheduler || len(r.Steps) > 0 && r.Steps[0].Polled && r.Steps[0].Protocol != "RESP" { // Redis runs one command at a time
		all = append(all, story{theme: burst, summary: "both copies at once", moves: []scenarios.Move{move(replicas.Gather, a)}})
	}
	return all
}

// atDaemonStep returns the stories in which a copy is held back at the nth call for its item or tick.
func (p plan) atDaemonStep(n int) (all []story) {
	calls := p.Requests[0].Calls()
	step, work, turn := calls[n], move(replicas.Work, a), move(replicas.Turn, b)
	hold := holding(work, step)
	add := func(theme, fault, summary string, moves ...scenarios.Move) {
		if begin, ok := strings.CutSuffix(summary, " at"); ok && step.Polled {
			summary = begin + " after"
		}
		if fault == "" || p.config.Tries(fault) {
			all = append(all, story{theme, [2]int{}, n, fmt.Sprintf("%s [%s]", summary, step.Name), moves, false})
		}
	}
	add(overtake, "", "A held back at", hold, turn)
	if p.Repeatable && changes(step) {
		add(twoItems, "", "a second item, and A held back at", hold, move(replicas.Another, b), turn)
	}
	addAPIFaults(add, work, step)
	if !changes(step) && step.Role != "" && n+1 < len(calls) {
		return all // a fault at the next call shows the same, and these stories wait for leases
	}
	add(replicas.Cut, worklog.Cut, "A held back past its lease at", hold, move(replicas.Cut, a), turn)
	if step == firstEffect(calls) || !p.config.Tries(worklog.Cut) {
		add(replicas.Freeze, worklog.Freeze, "A frozen past its lease at", hold, move(replicas.Freeze, a), turn)
	}
	if step == firstEffect(calls) {
		add(replicas.Terminate, worklog.Terminate, "A sent SIGTERM at", hold, move(replicas.Terminate, a), turn)
	}
	if step == firstEffect(calls) || step.Server == servicelog.API { // no failover takes back an outside call
		for _, kind := range p.config.ServerFaults() {
			add(kind, kind, worklog.Tell(kind, a, "")+" at", hold, move(kind, a), turn)
		}
	}
	settles := calls.End(step) == step || step.Role == servicelog.Commits // the end of a connection undoes an open transaction wherever it is
	if settles || step == firstEffect(calls) {
		add(replicas.Kill, worklog.Kill, "A killed at", hold, move(replicas.Kill, a))
		add(lostAnswer, worklog.Reset, "A losing the answer to", atAnswer(work, step), atAnswer(move(replicas.Reset, a), step))
	}
	if settles && !step.Polled {
		add(replicas.Reset, worklog.Reset, "A's connection ended at", hold, at(move(replicas.Reset, a), step), turn)
	}
	if p.LocksSessions && step == firstEffect(calls) {
		add(replicas.Reset, worklog.Reset, "the connection of A's lock ended at", hold, move(replicas.EndSessions, a), turn)
	}
	return all
}

// learnLease takes the longest takeover after a kill for the lease, if no other is known. A lock that ends with
// its connection is taken over at the next poll or tick.
func (p *plan) learnLease(takeover time.Duration) {
	const prompt = 700 * time.Millisecond
	if p.Lease == 0 && takeover > prompt+p.Period {
		p.Lease = takeover
	}
}
