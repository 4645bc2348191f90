package moves

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file withholds a message until its client loses patience. A library's timeouts do not shrink with the lease,
// so the faults that last for a short lease never reach the code that handles them.

// UsualPatience is the least time for which a story waits until a client gives up. It outlasts a timeout of 10 s.
const UsualPatience = 10500 * time.Millisecond

// retryTime is how long a client may take to finish its operation by another request, while the first is withheld.
const retryTime = 3 * time.Second

// LeaseSurviving returns the lease of a story that withholds a message for up to some time. It has whole seconds,
// because many locks take no other lease.
func LeaseSurviving(patience time.Duration) time.Duration {
	return (patience * 4 / 3).Round(time.Second)
}

// Withholds reports whether a story withholds a message.
func Withholds(sc *scenarios.Scenario) bool {
	return slices.ContainsFunc(sc.Moves, func(m scenarios.Move) bool { return m.At.Fault == record.Withhold })
}

// Reaction is what a client did about a withheld message.
type Reaction string

// Reactions of clients.
const (
	GaveUp      Reaction = "gave up" // it ended the operation, or closed the connection
	SentAgain   Reaction = "sent it again"
	WentOn      Reaction = "went on without it" // the operation succeeded
	StillWaited Reaction = "still waited"
)

// Timeout is the patience of a client with one call.
type Timeout struct {
	Call     string        `json:"call"` // such as "SET in acquire"
	Reaction Reaction      `json:"reaction"`
	After    time.Duration `json:"after_ns"`
}

// withhold holds back a message of a move until the client reacts, and then lets the message arrive.
func (p *player) withhold(i int, m scenarios.Move, h wire.Hit) {
	operation := p.cast[i].pending.Load() // nil if the client sent the request in the background
	f, err := p.stage.Withhold(p.ctx, h)
	p.fail(err)
	began := time.Now()
	t := p.awaitReaction(operation, h)
	p.pauses.Add(began, time.Since(began))
	if p.stopped() {
		return
	}
	command := cmp.Or(strings.TrimSuffix(m.At.Command, ";"), fmt.Sprint("message ", m.At.Number))
	t.Call = p.stage.Secrets.Hide(command) + " in " + find(m.Name).operation()
	p.timeouts = append(p.timeouts, t)
	record.Remark(p.stage.Events, fmt.Sprintf("%s got no response to %s, and %s after %v", m.Client, t.Call, t.Reaction, t.After.Round(time.Millisecond)))
	p.collect()

	// A release that arrives late does most harm when another client has the lock.
	released := m.Name == "release" && p.cast[i].pending.Load() == nil
	if rivals := p.RivalsOf(i); released && m.At.To != "" && len(rivals) > 0 {
		p.hurry = p.briefly(renewPause)
		p.take(rivals[0], false, 0)
		p.hurry = 0
	}
	p.heal(f)
	p.cast[i].learns = time.Now()
	p.idle(p.briefly(tryPause), nil) // nothing shows when the server has read a request whose client is gone
}

// awaitReaction waits until a client has lost patience with a message. operation may be nil.
func (p *player) awaitReaction(operation *request, h wire.Hit) Timeout {
	var ended <-chan struct{}
	finishing := p.briefly(tryPause)
	if operation != nil {
		ended = operation.done
		finishing = retryTime
	}
	began := time.Now()
	limit := max(UsualPatience, p.stage.Lease*3/4)
	select {
	case <-ended:
	case <-h.Resent:
	case <-h.Scope.Abandoned():
	case <-p.ctx.Done():
	case <-time.After(limit):
		return Timeout{Reaction: StillWaited, After: limit}
	}
	t := Timeout{Reaction: GaveUp, After: time.Since(began)}
	select {
	case <-ended:
		if operation.ok {
			t.Reaction = WentOn
		}
	case <-p.ctx.Done():
	case <-time.After(min(finishing, limit-t.After)):
	}
	select {
	case <-h.Resent:
		t.Reaction = SentAgain
	default:
	}
	return t
}

// operation names what a client does in a move that talks. Moves with one operation send the same calls.
func (m *move) operation() string {
	switch m.name {
	case "try", "wait", "wait-once", "block":
		return history.Acquire
	case "try-shared", "wait-shared", "block-shared":
		return "shared acquire"
	case "keep":
		return "the background"
	}
	return m.name
}
