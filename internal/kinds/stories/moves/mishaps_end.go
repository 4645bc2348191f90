package moves

import (
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file has the move end-main.

// endMain ends the main thread of a holder. If its process ends too, the ending of the story shows that the lock ends.
func (p *player) endMain(i int) {
	p.fail(p.stage.EndMain(p.cast[i].name))
	if !p.exitsWithin(i, p.lease+p.grace()) {
		p.examineSurvivor(i)
	}
	p.reap(i)
}

// examineSurvivor finds out whether it is the lock that keeps a process alive, and whether the process keeps the lock.
// A slow machine delays the control too, so the holder's time counts only from the end of the control.
func (p *player) examineSurvivor(i int) {
	rivals := p.RivalsOf(i)
	control := rivals[0]
	rival := rivals[1]
	if p.take(rival, false, 0) || !p.visitOther(control) {
		return
	}
	mishap := record.Mishap{Client: p.cast[i].name, Control: p.cast[control].name}
	p.fail(p.stage.EndMain(mishap.Control))
	const forExit = 3 * time.Second
	ended := p.exitsWithin(control, p.lease+forExit+2*p.stage.Client(mishap.Control).StartCost())
	p.reap(control)
	if !ended {
		if !p.exitsWithin(i, 0) {
			p.noteMishap(record.AllLiveOnEvent, mishap)
		}
		return
	}
	since := time.Now()
	if !p.take(rival, false, verdict.Patience(p.lease, false)) && !p.exitsWithin(i, 0) {
		mishap.Stayed = int64(time.Since(since))
		p.noteMishap(record.LivesOnEvent, mishap)
	}
}

// visitOther lets a client take and release another lock, so that its library has started all that a holder's has.
// It reports whether that has worked, and otherwise ends the story.
func (p *player) visitOther(i int) (worked bool) {
	key := p.key + "-control"
	note := func(answer history.Event) { worked = answer.Type == history.OK }
	p.begin(i, p.repeat(acquire(key, false, 0), p.grace()), note)
	if p.await(i, p.grace()) && worked {
		worked = false
		p.ask(i, history.Release, key, note)
	}
	if !worked {
		p.fail(record.Inconclusive(fmt.Errorf("%s could not take and release a free lock", p.cast[i].name)))
	}
	return worked
}

// exitsWithin reports whether the process of a client ends within some time.
func (p *player) exitsWithin(i int, d time.Duration) bool {
	exited := p.stage.Client(p.cast[i].name).Exited()
	p.idle(d, exited)
	select {
	case <-exited:
		return true
	default:
		return false
	}
}

// reap kills what is left of a client whose main thread was told to end.
func (p *player) reap(i int) {
	name := p.cast[i].name
	answered := p.exitsWithin(i, 0) || p.stage.Client(name).ClosedCleanly()
	p.fail(p.stage.Reap(p.ctx, name))
	p.bury(i)
	if !answered {
		p.fail(record.Inconclusive(fmt.Errorf(`%s states "ends", but did not answer "end" with ok`, name)))
	}
}
