package moves

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file lets a server answer one request of a move with a transient error.

// The pauses around a renewal that gets an error, as parts of a lease. Together they outlast the old lease, but the
// second one alone does not outlast a new one.
const beforeFailedRenewal, afterFailedRenewal = 0.4, 0.7

// Call is a request of a move, with the errors that its server may answer.
type Call struct {
	scenarios.Message
	Errors []string `json:"errors,omitempty"`
}

// callsIn returns the requests that do work.
func callsIn(all []wire.Message) (calls []Call) {
	for _, m := range all {
		if m.To != "" && m.Kind == "" {
			calls = append(calls, Call{m.Message, m.Errors})
		}
	}
	return calls
}

// errorObstacle says why a request cannot get the error that a move asks for. It returns "" if nothing is in the way.
func errorObstacle(at scenarios.At, h wire.Hit) string {
	possible := h.Request.Errors()
	switch {
	case at.Error == "" || slices.Contains(possible, at.Error):
		return ""
	case possible == nil:
		return fmt.Sprintf("lockcheck has no error that %s gives at %s", h.To, h.Name)
	}
	return fmt.Sprintf("at %s, %s gives only the errors %s", h.Name, h.To, strings.Join(possible, ", "))
}

// answerWithError lets the server answer a held request of a client with an error. No operation reports an error
// in the background, so it then watches whether the client goes on.
func (p *player) answerWithError(i int, m scenarios.Move, h wire.Hit) {
	f, err := p.stage.AnswerWithError(p.ctx, h, m.At.Error)
	p.fail(err)
	p.heal(f)
	p.cast[i].learns = time.Now()
	if err != nil || !find(m.Name).background {
		return
	}
	select {
	case <-h.Resent:
	case <-p.ctx.Done():
	case <-time.After(p.leases(2 * halfLease)):
		record.Note(p.stage.Events, history.Event{F: record.GaveUpEvent, Value: record.Encode(m.Client)})
	}
}

// emptyHandedAfterError reports whether an error has hit the foreground work of a client, which now has no lock.
func (p *player) emptyHandedAfterError(m scenarios.Move) bool {
	return m.At.Error != "" && !find(m.Name).background && !p.Seats[p.index(m.Client)].Grip.Stands()
}

// failsRenewal reports whether a move gives an error to the renewal of a fresh lease that nothing else extends.
func (p *player) failsRenewal(m scenarios.Move) bool {
	lapses := p.Can(client.CanLease) && !p.Can(client.CanKeep)
	fails := m.At.Error != "" && m.Name == "renew"
	return fails && lapses && p.Seats[p.index(m.Client)].Grip == ideal.Holds
}

// prepareError lets a part of the lease pass before a renewal fails. Otherwise the old lease would be as good as
// a new one, and a client could take the error for a success unnoticed.
func (p *player) prepareError(m scenarios.Move) {
	if p.failsRenewal(m) {
		p.idle(p.leases(beforeFailedRenewal), nil)
	}
}

// examineError gathers the evidence on what a client has reported after an error. overcame is the result of
// [wire.Following.Overcame].
func (p *player) examineError(m scenarios.Move, overcame bool) {
	if !overcame {
		if p.failsRenewal(m) { // the client claims a new lease, which the probe after the move tests
			p.idle(p.leases(afterFailedRenewal), nil)
		}
		return
	}
	record.Note(p.stage.Events, history.Event{F: record.OvercameEvent, Value: record.Encode(m.Client)})
	if m.Name != "release" {
		return
	}
	// Only a grant within the old lease shows that the release has freed the lock. A client's pause before its
	// second attempt does not shrink with the lease.
	if !p.Taken() {
		p.fill(p.key, false)
	}
	usedUp := time.Since(p.cast[p.index(m.Client)].since) > p.leases(mostPause)
	p.late = p.late || usedUp && p.lease < LongLease
}
