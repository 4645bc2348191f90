package copies

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// end plays the ending of every story. It heals the fault, and asks whether the program recovers
// by itself and whether the invariant holds.
func (p *player) end() error {
	if p.a.execution == nil {
		return errors.New("the story starts no replica")
	}
	for _, mend := range p.mends {
		if err := mend(); err != nil {
			return err
		}
	}
	if p.kind != "" && p.config.Lasts() && p.holds(func() bool { return p.tookOver() && !p.b.gone }) {
		if err := p.comeBack(); err != nil {
			return err
		}
	}
	if p.Once {
		return p.endJob()
	}
	return p.endDaemon()
}

// comeBack checks that A stays away from the work after B has taken over. It watches the healed A.
// If A ends, it starts A again and watches that process too.
func (p *player) comeBack() error {
	if len(p.mends) > 0 {
		p.watch()
	}
	if !p.holds(func() bool { return p.a.gone }) {
		return nil
	}
	if err := p.launch(p.a); err != nil {
		return err
	}
	if p.await(p.patience(), func() bool { return p.contends(p.a) || p.a.exited }) {
		p.await(time.Second+p.config.Learnt.Takes, func() bool { return p.a.gone })
	}
	return nil
}

func (p *player) finishPayloads() {
	if p.Evidence == worklog.ByPayload {
		record.Note(p.stage.Events, history.Event{F: worklog.EndingEvent})
		p.update(func() { p.a.finish, p.b.finish = true, true })
	}
}

// endJob makes the final checks on a job: a later run must succeed, and the invariant must hold.
func (p *player) endJob() error {
	p.finishPayloads()
	signalled := p.kind == worklog.Terminate || p.kind == worklog.KillMain // A's children may go on with the job
	p.await(p.bound(), func() bool { return (p.a.gone || p.a.exited && !signalled) && (p.b.execution == nil || p.b.exited) })
	if p.Alone {
		if err := p.checkFirstRun(); err != nil {
			return err
		}
	}
	// A later run may overwrite the damage. But a job that was stopped may be unfinished without it.
	var damage string
	if (p.kind == "" || worklog.Lasts(p.kind)) && p.holds(func() bool { return !p.Alone && p.a.succeeded() && p.b.succeeded() }) {
		var err error
		if damage, err = p.checkInvariant(); err != nil {
			return err
		}
	}
	for free := p.now() + p.expiry(); ; p.sleep(free - p.now()) {
		last := p.now() >= free
		stuck, hangs, err := p.runLater()
		if err != nil {
			return err
		}
		broken := damage
		if broken == "" {
			if broken, err = p.checkInvariant(); err != nil && !hangs { // it may wait for the same lock
				return err
			}
		}
		if stuck == "" && (broken == "" || damage != "") || last || hangs {
			p.noteChecks(stuck, broken, err == nil)
			return nil
		}
	}
}

func (x *execution) succeeded() bool { return x != nil && x.exited && x.failure == "" }

// checkFirstRun returns an error unless A has done its job without a second copy.
func (p *player) checkFirstRun() error {
	a := p.a
	switch {
	case !p.holds(func() bool { return a.exited }):
		return fmt.Errorf("the program did not end within %v, without a second replica: raise --timeout, or leave out --once if it is a daemon", p.config.Timeout)
	case a.failure != "" || p.Evidence != "" && !p.holds(func() bool { return p.showsWork(a) }):
		return p.neverWorked(a)
	}
	if err := p.checkTraffic(a); err != nil {
		return err
	}
	return p.checkInvariantAlone()
}

func (p *player) checkInvariantAlone() error {
	broken, err := p.checkInvariant()
	if broken != "" {
		return fmt.Errorf("the invariant fails without a second replica, so it says nothing about the lock: %s. Correct the invariant, the set-up or the program", broken)
	}
	return err
}

// runLater runs B once more, and says why that did not succeed. hangs means that B is still running.
func (p *player) runLater() (stuck string, hangs bool, err error) {
	b := p.b
	if p.holds(func() bool { return b.execution == nil || b.exited }) {
		if err := p.launch(b); err != nil {
			return "", false, err
		}
		p.await(p.bound(), func() bool { return b.exited })
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.ctx.Err() != nil:
		return "", false, p.ctx.Err()
	case !b.exited:
		return fmt.Sprintf("a later run still waited after %v", p.bound().Round(time.Second)), true, nil
	case b.failure != "":
		return "a later run fails: " + b.failure, false, nil
	case p.config.Learnt.WorksAgain && b.worked < b.began:
		return "a later run ends without doing its work", false, nil
	case p.config.Learnt.LocksAgain && worklog.Refused(p.sentBy(b)):
		return "a later run is refused the lock, and ends with status 0", false, nil
	}
	return "", false, nil
}

// endDaemon makes the final checks on a daemon: a copy must work again, and the invariant must hold.
func (p *player) endDaemon() error {
	if p.Alone {
		if p.Evidence == worklog.ByPayload {
			// The history then shows whether the program ends with its payload.
			p.finishPayloads()
			p.await(3*time.Second, func() bool { return p.a.exited })
		}
		p.stopHelpers()
		err := p.checkInvariantAlone()
		p.noteChecks("", "", err == nil)
		return err
	}
	stuck, err := p.supervise()
	if err != nil {
		return err
	}
	p.stopHelpers()
	// The copies still run, so the invariant may meet them in the middle of a change.
	for end := p.now() + p.patience(); ; p.sleep(p.patience() / 4) {
		last := p.now() >= end
		broken, err := p.checkInvariant()
		if err != nil {
			return err
		}
		if broken == "" || last {
			p.noteChecks(stuck, broken, true)
			return nil
		}
	}
}

// supervise restarts copies that have ended, until one works. If none does in time, stuck says so.
func (p *player) supervise() (stuck string, err error) {
	since := p.now()
	works := func() bool { return max(p.a.worked, p.b.worked) > since }
	for end := since + p.bound(); !p.await(max(p.Lease/4, time.Second), works); {
		if p.ctx.Err() != nil {
			return "", p.ctx.Err()
		}
		if p.now() > end {
			return fmt.Sprintf("no replica worked within %v", p.bound().Round(time.Second)), nil
		}
		for _, r := range []*programCopy{p.a, p.b} {
			if p.holds(func() bool { return r.execution == nil || r.exited }) {
				if err := p.launch(r); err != nil {
					return "", err
				}
			}
		}
	}
	return "", nil
}

func (p *player) noteChecks(stuck, broken string, checked bool) {
	record.Note(p.stage.Events, history.Event{F: worklog.RecoveryEvent, Error: stuck})
	if p.config.Invariant != "" && checked {
		record.Note(p.stage.Events, history.Event{F: worklog.InvariantEvent, Error: broken})
	}
}

// neverWorked explains why a copy did no work, although it had no rival.
func (p *player) neverWorked(r *programCopy) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.failure != "" {
		hint := ""
		if software, placeholder := p.missedServer(r); software != "" {
			hint = fmt.Sprintf(". It sent nothing to %s: does it get %s?", software, placeholder)
		}
		return p.withCause(fmt.Errorf("the program fails without a second replica: %s%s", r.failure, hint), r.LogName())
	}
	why := map[string]string{
		worklog.ByPayload: "it did not run {payload}",
		worklog.ByProbe:   "the probe did not succeed twice in a row (see probe-" + r.name + ".log)",
		worklog.ByLog:     "no line matched --work (see copy-" + r.name + ".log)",
	}[p.Evidence]
	if p.Evidence == worklog.ByLog && r.worked > 0 {
		return record.Inconclusive(fmt.Errorf("the lines that match --work do not show for how long %s worked: that needs four in a row, less than a lease apart, "+
			"each with a timestamp or written at its own time. Use {payload} or --probe, or let --invariant judge the data", r.name))
	}
	if !r.exited {
		why += fmt.Sprintf(" within %v; if it needs longer, raise --timeout", p.config.Timeout)
	}
	switch {
	case p.loadFails != "":
		why += ". The load fails: " + p.loadFails
	case !p.Once && p.config.Load == "" && p.Evidence == worklog.ByLog:
		why += ". If it has nothing to do, give it work with --load"
	}
	return record.Inconclusive(fmt.Errorf("%s never worked: %s", r.name, why))
}
