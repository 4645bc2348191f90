package moves

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/scenarios"
)

// withheldCall is a message of an operation, whatever came before that message.
type withheldCall struct {
	operation string
	at        scenarios.At
}

// addWithholding adds the edge that withholds a message. Such a story is slow, so each call of an operation counts
// once, whatever the situation. The two stories of a call end differently. After a late request the other clients go
// first, and find what it has left behind. After a late answer, its own client goes first.
func (p *Plan) addWithholding(plain *edge, at scenarios.At, path string) {
	if !slices.Contains(p.lock.Faults, "latency") {
		return
	}
	at.Fault = record.Withhold
	// A story with an expired lock is slow, because it must wait out its long lease. Only a new call is worth that.
	call := withheldCall{plain.move.operation(), at}
	followsExpiry := slices.ContainsFunc(plain.from.Seats[:], func(a ideal.Seat) bool { return a.Grip.Lost() })
	if followsExpiry && p.withheld[call] {
		return
	}
	p.withheld[call] = true

	var sequel []string
	if at.From != "" {
		sequel = []string{goFirst}
	}
	name := fmt.Sprintf("%s at%s of %s", at.Fault, path, plain.move.operation())
	p.addOrdinaryFault(plain, at, sequel, name, record.Withhold)
}

// addAbandonedWait adds the edge that withholds an answer from a waiter who does not ask again. The other clients then
// find what the waiter has left behind, such as its place in a queue.
func (p *Plan) addAbandonedWait(plain *edge, at scenarios.At, path string) {
	const mostRepeats = 2 // further calls of one command are polls

	worthAStory := at.From != "" && at.Number <= mostRepeats
	if !worthAStory || !slices.Contains(p.lock.Faults, "latency") {
		return
	}
	at.Fault = record.Withhold
	p.addOrdinaryFault(plain, at, nil, fmt.Sprintf("%s at%s of %s", at.Fault, path, plain.move.name), record.Withhold)
}

// learnPatience ends the story of a pair that needs a long lease. Its other moves teach the plan nothing, because
// their messages may differ with that lease.
func (p *pair) learnPatience(t *Trace, asPlanned bool) {
	switch {
	case asPlanned:
		p.covered = true
		p.outwaited = slices.ContainsFunc(t.Timeouts, func(x Timeout) bool { return x.Reaction == StillWaited })
	case t.Late():
		p.unproved++
	default:
		p.absent++
	}
}

// FitInto leaves out the stories that withhold a message, if they could not end in the time that is left.
func (p *Plan) FitInto(left time.Duration) { p.hurried = left < p.patience+LeaseSurviving(p.patience) }

// WaitLonger plans another story for each call on which the client never gave up. That story withholds the call for
// a quarter of the remaining time, because proving that a lock is stuck takes the other three quarters.
func (p *Plan) WaitLonger(left time.Duration) {
	const most = 2 * time.Minute
	patience := min(left/4, most)
	if patience < p.patience+time.Second {
		return
	}
	p.patience = patience
	for _, one := range p.pairs {
		one.again = one.again || one.outwaited
	}
}
