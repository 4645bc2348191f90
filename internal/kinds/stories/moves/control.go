package moves

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file tells a client's flaw from a timeout so short that an overtaking or a busy machine outlasts it.

// thrownCall is a call that has ended in an exception.
type thrownCall struct {
	f    string
	took time.Duration
}

// quicker returns the quicker of two calls. Either may be nil.
func quicker(a, b *thrownCall) *thrownCall {
	if a == nil || b != nil && b.took < a.took {
		return b
	}
	return a
}

// noteException keeps a call for collectExceptions, if a short timeout may explain it.
func (m *member) noteException(f string, took time.Duration) {
	if took <= evidence.ShortTimeout {
		m.threw.Store(quicker(m.threw.Load(), &thrownCall{f, took}))
	}
}

// collectExceptions keeps the quickest exception of each client, unless the story has had a fault. A timeout that
// explains it also explains the slower ones.
func (p *player) collectExceptions() {
	for _, m := range p.cast {
		thrown := m.threw.Swap(nil)
		if p.takes == reports.NoFault {
			m.suspect = quicker(m.suspect, thrown)
		}
	}
}

// examineExceptions repeats each such call on a new lock, and delays it for twice its time while nobody else acts.
// If the repeat ends in the same exception, a delay explains the original call.
//
// A story that has ended as inconclusive gets the repeats too, because the checker still judges its exceptions.
// If the original caller is not idle, the outsider makes the repeat.
func (p *player) examineExceptions() {
	if stuck := p.err; record.IsInconclusive(stuck) {
		p.err = nil
		defer func() { p.err = stuck }()
	}
	p.collectExceptions()
	for i, m := range p.cast {
		caller := i
		if !p.isIdle(i) {
			caller = outsider
		}
		if m.suspect != nil && p.isIdle(caller) && !p.stopped() {
			p.repeatDelayed(caller, *m.suspect)
		}
	}
}

// isIdle reports whether a client can make a call at once.
func (p *player) isIdle(i int) bool {
	isUp := i >= len(p.Seats) || p.Seats[i].Health == ideal.Up // no fault hits the extra holders of a semaphore
	return isUp && p.cast[i].open == nil
}

func (p *player) repeatDelayed(i int, thrown thrownCall) {
	key := p.key + "-delayed-" + p.cast[i].name
	granted := false
	take := func() {
		p.begin(i, p.repeat(acquire(key, false, 0), 0), func(answer history.Event) { granted = answer.Type == history.OK })
		p.awaitOrRelease(i, key)
	}
	switch thrown.f {
	case history.Acquire:
		p.delayFirstRequest(i, 2*thrown.took, take)
	case history.Renew, history.Check, history.Release:
		take()
		if granted {
			p.delayFirstRequest(i, 2*thrown.took, func() { p.ask(i, thrown.f, key, ignore) })
		}
	}
	if granted && thrown.f != history.Release {
		p.ask(i, history.Release, key, ignore)
	}
}

var firstRequest = scenarios.Message{To: scenarios.AnyServer, Number: 1}

// delayFirstRequest makes a call of a client, and holds back its first request for some time.
func (p *player) delayFirstRequest(i int, delay time.Duration, call func()) {
	traffic := p.stage.Follow(p.cast[i].name, firstRequest)
	if traffic == nil {
		call()
		return
	}
	defer traffic.End()
	p.hits = traffic.Hit
	p.atHit = func(h wire.Hit) {
		defer h.Release()
		f, err := p.stage.Overtake(p.ctx, h)
		p.fail(err)
		p.idle(delay, nil)
		p.heal(f)
	}
	call()
	p.hits = nil
	p.atHit = nil
}
