package copies

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Moves other than faults. They have the names of their counterparts in package moves.
const (
	start   = "start"   // a copy starts, and gets as far as it can
	visit   = "visit"   // B starts, and a fault on A lasts until B has done the whole job
	race    = "race"    // both copies start at the same moment
	linger  = "linger"  // B gets the time that it would need to begin its work
	outlast = "outlast" // more than a lease passes, or less if B takes over
)

// faultMoves has the move for each kind of fault that needs no request.
var faultMoves = []struct{ name, kind string }{
	{"cut", worklog.Cut}, {"reset", worklog.Reset}, {"freeze", worklog.Freeze},
	{"sigterm", worklog.Terminate}, {"die", worklog.Kill}, {"kill-main", worklog.KillMain},
	{"restart", worklog.Restart}, {"failover", worklog.Failover},
}

// settle is the time from a copy's first request until it waits for the lock.
const settle = 300 * time.Millisecond

func (p *player) copyOf(name string) *programCopy {
	if name == first {
		return p.a
	}
	return p.b
}

func (p *player) make(m scenarios.Move) error {
	switch started := p.a.execution != nil; {
	case m.Name == race && !started:
		return p.race()
	case m.Name == start && m.Client == first && !started && m.At == scenarios.At{}:
		return p.startFirst()
	case m.Name == start && m.Client == first && !started:
		return p.startUntil(m.At)
	case (m.Name == start || m.Name == visit) && m.Client == second && started && p.b.execution == nil:
		return p.startSecond(m.Name)
	case m.Name == linger && p.b.execution != nil:
		p.linger()
		return nil
	case m.Name == outlast && p.b.execution != nil:
		return p.outlast()
	case faultOf(m) != "" && m.Client == first && started && p.kind == "":
		return p.disturb(faultOf(m))
	}
	return fmt.Errorf("line %d: a program cannot make the move %q here", m.Line, m)
}

// startFirst starts A, and waits until it works, if anything would show that.
func (p *player) startFirst() error {
	r := p.a
	if err := p.launch(r); err != nil || p.Evidence == "" || p.Alone && !p.config.Lasts() {
		return err
	}
	works := func() bool { return p.showsWork(r) || !p.config.Lasts() && r.worked > 0 }
	if p.await(p.config.Timeout, func() bool {
		return works() || r.stretches > mostEmptyStretches || r.exited && (r.gone || r.failure != "")
	}); !p.holds(works) {
		return p.neverWorked(r)
	}
	return p.checkTraffic(r)
}

// mostEmptyStretches limits the wait for evidence. A stretch is empty if it has too few signs of work.
// After this many, a longer one is unlikely.
const mostEmptyStretches = 8

// showsWork reports whether a copy has shown enough work for a verdict. If its stretches are empty,
// only an invariant can judge it. The caller must hold mu.
func (p *player) showsWork(r *programCopy) bool {
	return r.established || p.config.Invariant != "" && (r.stretches > mostEmptyStretches || r.worked > 0 && r.exited)
}

// startSecond starts B, and waits until it competes for the lock.
func (p *player) startSecond(move string) error {
	r := p.b
	p.visits = move == visit
	p.update(func() { r.finish = p.visits })
	if err := p.launch(r); err != nil {
		return err
	}
	if !p.await(p.config.Timeout, func() bool { return p.contends(r) || r.exited }) && p.holds(func() bool { return p.config.Ready != "" && !r.ready }) {
		return record.Inconclusive(fmt.Errorf("%s printed no line that matches --ready within %v, while A held the lock; its last line was %q", r.name, p.config.Timeout, r.Process().Said.LastWords()))
	}
	if p.kind == "" {
		p.await(settle, func() bool { return r.exited })
		p.since = p.now()
	}
	if p.kind == "" || p.holds(func() bool { return !r.exited || r.failure != "" }) { // B may have seen without the servers that the job is done
		return p.checkTraffic(r)
	}
	return nil
}

func (p *player) race() error {
	for _, r := range []*programCopy{p.a, p.b} {
		if err := p.launch(r); err != nil {
			return err
		}
	}
	p.await(p.bound(), func() bool { return (p.contends(p.a) || p.a.exited) && (p.contends(p.b) || p.b.exited) })
	for _, r := range []*programCopy{p.a, p.b} {
		if p.holds(func() bool { return r.failure != "" && !r.requested }) {
			return p.checkTraffic(r)
		}
	}
	return nil
}

// startUntil starts A, and holds back one of its requests. Either B overtakes it, or a fault begins there.
func (p *player) startUntil(at scenarios.At) error {
	following := p.stage.Follow(first, at.Message())
	if following == nil {
		return errors.New("the story needs a server, because it delays a request")
	}
	release := func() error {
		p.noteHeld(at)
		following.End()
		return nil
	}
	p.rig.Defer(func() error { following.End(); return nil })
	p.update(func() { p.a.finish = true }) // the request may come after the payload
	if err := p.launch(p.a); err != nil {
		return err
	}
	missed := record.Inconclusive(fmt.Errorf("the story had to delay A's %s number %d, but A did not send it in this run", cmp.Or(at.Command, "request"), at.Number))
	select {
	case <-p.a.Process().Gone:
		return missed
	case <-time.After(p.bound()):
		return missed
	case <-p.ctx.Done():
		return nil
	case hit := <-following.Hit:
		p.update(func() { p.a.finish = false })
		if at.By == "" {
			break
		}
		p.since, p.kind = p.now(), worklog.Overtaking
		f, err := p.stage.Overtake(p.ctx, hit)
		if err != nil {
			return err
		}
		p.mends = append(p.mends, func() error { p.noteHeld(at); return p.stage.Heal(p.ctx, f) })
		if err := p.startSecond(at.Doing); err != nil {
			return err
		}
		return p.outlast()
	}
	if err := p.disturb(at.Fault); err != nil {
		return err
	}
	if worklog.Lasts(at.Fault) || worklog.HitsServers(at.Fault) {
		p.mends = append(p.mends, release)
		return nil
	}
	return release()
}

// disturb injects a fault on A. Faults of the network leave the second server alone: a copy that
// has lost only its lock does the most harm.
func (p *player) disturb(kind string) error {
	if !p.Once { // a daemon works in cycles, and the fault should not always hit the same point of them
		p.sleep(time.Duration(p.random.Int64N(1 + int64(min(p.Lease/3, 2*time.Second)))))
	}
	if _, err := p.a.MainPID(); err != nil && p.Once {
		return record.Inconclusive(errors.New("the job had ended before the fault could hit it"))
	} else if err != nil {
		return record.Inconclusive(fmt.Errorf("the main process of %s had ended before the fault could hit it: a daemon must stay in the foreground", first))
	}
	var with map[string]string
	if needsServer(kind) {
		var names []string
		for _, e := range p.lock {
			names = append(names, e.Name)
		}
		with = map[string]string{"peers": strings.Join(names, ",")}
	}
	p.lookForBypass()
	p.since, p.kind = p.now(), kind
	if p.outage != nil {
		_, err := p.outage.Strike(p.ctx)
		p.since = p.now()
		return err
	}
	f, err := p.stage.Inject(p.ctx, kind, with, []string{first})
	if err != nil {
		return err
	}
	heal := func() error { return p.stage.Heal(p.ctx, f) }
	if !worklog.Lasts(kind) {
		return heal()
	}
	p.mends = append(p.mends, heal)
	return nil
}

// prepareOutage prepares the servers if one of some moves lets them fail.
func (p *player) prepareOutage(moves []scenarios.Move) (err error) {
	for _, m := range moves {
		if kind := cmp.Or(faultOf(m), m.At.Fault); worklog.HitsServers(kind) {
			p.outage = &outage.Outage{Stage: p.stage, Config: p.config, Kind: kind}
			_, err = p.outage.Prepare(p.ctx, p.config.Learnt.Waits)
		}
	}
	return err
}

func needsServer(kind string) bool { return kind == worklog.Cut || kind == worklog.Reset }

// tookOver reports whether B has worked since the fault began or, without one, since B reached the
// lock. It is false during a visit. The caller must hold mu.
func (p *player) tookOver() bool { return !p.visits && p.b.worked > p.since }

func (p *player) linger() {
	if p.await(time.Second+p.config.Learnt.Takes, p.tookOver) {
		p.watch()
	}
}

// outlast gives B its chance to take over. Like a scheduler, it starts B again whenever B ends.
func (p *player) outlast() error {
	b, expired := p.b, p.since+p.expiry()
	giveUp := func() time.Duration {
		if !p.contends(b) {
			return b.began + p.config.Timeout
		}
		return min(max(p.since, b.progress, b.worked)+p.patience(), max(p.since+p.patience(), b.began+p.config.Timeout))
	}
	for refused := false; p.awaitUntil(giveUp, func() bool { return p.tookOver() || b.exited }); {
		if p.holds(p.tookOver) {
			p.afterTakeover()
			return nil
		}
		if p.Once && p.holds(func() bool { return p.hadItsChance(refused) }) || b.began > p.since+p.patience() {
			return nil
		}
		refused = refused || b.failure != ""
		pause := max(p.Lease/8, 100*time.Millisecond)
		if p.Evidence == "" && b.failure == "" {
			pause = expired - p.now() // nothing would show the moment of the takeover
		}
		if !p.sleep(pause) {
			break
		}
		if err := p.launch(b); err != nil {
			return err
		}
	}
	return nil
}

// hadItsChance reports whether another run of B would show nothing new: its last run did the job, or
// waiting longer would not free the lock. refused says that an earlier run failed. The caller must
// hold mu.
func (p *player) hadItsChance(refused bool) bool {
	switch b := p.b; {
	case b.began < p.since:
		return false
	case b.began > p.since+p.expiry(), b.worked > b.began, refused && b.failure == "":
		return true
	default: // without a lease, only the end of its connection costs A the lock
		return !p.Leased && (worklog.Lasts(p.kind) || b.failure == "")
	}
}

// afterTakeover lets B work for a while, as the fault goes on.
func (p *player) afterTakeover() {
	switch {
	case !p.config.Lasts() && p.kind != worklog.Cut: // B's work may be short
	case p.kind == worklog.Freeze:
		p.sleep(min(max(p.Lease/4, settle), 2*time.Second))
	case p.Evidence != worklog.ByPayload || p.holds(func() bool { return p.a.payloads > 0 }):
		p.watch()
	}
}

// watch gives A more time to stop than a correct program needs.
func (p *player) watch() {
	p.await(p.Grace()+max(1500*time.Millisecond, p.Lease/4), func() bool { return p.a.gone })
}
