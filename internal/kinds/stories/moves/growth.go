package moves

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/spec"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file has the experiments that tell a leak from a pool or a cache. They follow the ending of a story without
// faults, and repeat the uses of its moves for as long as the client grows.

const (
	fewestUses = 128 // of an experiment, if they fit into its usual time

	usualExperiment   = 2 * time.Second
	growingExperiment = 30 * time.Second // for a client that grows
	longestExperiment = 3 * time.Minute  // for one that grows, and is quick enough to show in that time whether it leaks
	idleWindows       = 4                // so many leases may pass before the traffic for a released lock has ended
)

// experiment is the repetition of one use.
type experiment struct {
	*player
	record.Usage
	subject, partner int
	stem             string // of its keys
	uses             int64
}

// examineGrowth makes the experiments of a story, unless another story does.
func (p *player) examineGrowth(endings *Endings, sc *scenarios.Scenario) {
	calm := p.takes == reports.NoFault && !p.broken && !p.quickEnding
	if !calm || !p.lock.AllowsExperiments() {
		return
	}
	for _, m := range sc.Moves {
		uses := find(m.Name).uses
		due := uses != nil && !slices.Contains(p.examined, m.Name)
		if !due || p.stopped() || !endings.claim("growth in "+m.Name, sc) {
			continue
		}
		p.examined = append(p.examined, m.Name)
		p.examineUses(p.index(m.Client), uses)
	}
}

// AllowsExperiments reports whether clients may be measured and strained: they are processes, and the servers are lockcheck's own.
func (l *Lock) AllowsExperiments() bool { return !l.Virtual && !l.Borrowed }

func (p *player) examineUses(i int, uses []record.Use) {
	rivals := p.RivalsOf(i)
	if len(rivals) == 0 {
		return
	}
	idle := record.Idle{Client: p.cast[i].name}
	if p.trafficGoesOn(i, &idle) { // the story's own uses show that, and thousands more would only overload the client
		return
	}
	idle.Before = idle.After
	for n, use := range uses {
		stem := fmt.Sprintf("%s-use%d-%d", p.key, len(p.examined), n)
		e := &experiment{player: p, Usage: record.Usage{Client: idle.Client, Use: use}, subject: i, partner: rivals[0], stem: stem}
		if !e.run() || spec.Leaked(&e.Usage) != nil {
			return
		}
		idle.Uses += e.uses
	}
	p.trafficGoesOn(i, &idle)
}

// trafficGoesOn gives a client some leases to fall silent, records the last of them, and reports whether the client has not.
func (p *player) trafficGoesOn(i int, idle *record.Idle) bool {
	for range idleWindows {
		idle.After, idle.Named = p.listenIdly(i, p.key)
		if !spec.TrafficGoesOn(idle) {
			break
		}
	}
	if !p.stopped() {
		record.Note(p.stage.Events, history.Event{F: record.IdleEvent, Key: p.key, Value: record.Encode(idle)})
	}
	return spec.TrafficGoesOn(idle)
}

// run makes the experiment, and records it. It reports whether each use has worked.
func (e *experiment) run() bool {
	began := time.Now()
	limit := usualExperiment
	e.Rounds = []record.Sample{e.sample(false)}
	defer e.sample(true)
	for goOn := true; goOn; {
		if !e.round(began.Add(limit)) {
			return false
		}
		e.Rounds = append(e.Rounds, e.sample(false))
		goOn = e.uses < fewestUses
		if e.some((*evidence.Resource).Grows) {
			limit = patience(&e.Usage, time.Since(began)/time.Duration(e.uses))
			goOn = !e.some((*evidence.Resource).Outgrown) || len(e.Rounds) <= spec.SteadyRounds
		}
		goOn = goOn && time.Since(began) < limit
	}
	if e.some((*evidence.Resource).Outgrown) {
		e.rest()
	}
	record.Note(e.stage.Events, history.Event{F: record.UsageEvent, Key: e.key, Value: record.Encode(e.Usage)})
	e.noteLeftover()
	return !e.stopped()
}

// patience returns how long the experiment of a growing client may last, given how long each use has taken so far.
func patience(u *record.Usage, perUse time.Duration) time.Duration {
	for _, r := range evidence.Resources {
		if perUse*time.Duration(r.UsesToOutgrow(u)) < longestExperiment {
			return longestExperiment
		}
	}
	return growingExperiment
}

func (e *experiment) some(condition func(*evidence.Resource, *record.Usage) bool) bool {
	return slices.ContainsFunc(evidence.Resources, func(r *evidence.Resource) bool { return condition(r, &e.Usage) })
}

// round doubles the number of uses, but stops early at a deadline. It reports whether each use has worked.
func (e *experiment) round(deadline time.Time) bool {
	wanted := min(max(repetitions, 2*e.uses), evidence.MostUses)
	for more := true; more; more = e.uses < wanted && time.Now().Before(deadline) {
		if !e.useOnce() || e.stopped() {
			return false
		}
		e.uses++
	}
	return true
}

func (e *experiment) sample(last bool) (s record.Sample) {
	if e.stopped() || e.cast[e.subject].open != nil {
		return s
	}
	s, err := e.stage.Sample(e.ctx, e.Client, last)
	if !e.stage.Client(e.Client).Ended(err) { // the history shows that end
		e.fail(err)
	}
	s.Uses = e.uses
	return s
}

// rest gives a client the time to end what it keeps only for a while, such as a timer.
func (e *experiment) rest() {
	end := time.Now().Add(2*e.lease + evidence.Recovery)
	unbounded := func(r *evidence.Resource, u *record.Usage) bool { return spec.Unbounded(u, r) }
	for time.Now().Before(end) && !e.stopped() {
		e.idle(time.Second, nil)
		e.Rested = new(e.sample(false))
		if !e.some(unbounded) {
			return
		}
	}
}

// useOnce makes one use, after which nobody holds a lock. It reports whether that has worked.
func (e *experiment) useOnce() bool {
	switch e.Use {
	case record.NewNames:
		return e.visitKey(fmt.Sprintf("%s-n%d", e.stem, e.uses))
	case record.FailedWait:
		return e.meetHolder(5*time.Millisecond, func() { e.await(e.subject, 0) })
	case record.HandOvers:
		return e.meetHolder(e.leases(longWait), func() { e.idle(2*time.Millisecond, nil) })
	}
	return e.visitKey(e.stem)
}

// takeKey lets a client take a free lock, and reports whether it has.
func (e *experiment) takeKey(i int, key string) (granted bool) {
	e.begin(i, e.repeat(acquire(key, false, 0), e.grace()), func(answer history.Event) { granted = answer.Type == history.OK })
	return e.awaitOrRelease(i, key) && granted
}

// visitKey makes each call that a holder has.
func (e *experiment) visitKey(key string) bool {
	i := e.subject
	if !e.takeKey(i, key) {
		return false
	}
	if e.Can(client.CanReentrant) && e.takeKey(i, key) {
		e.ask(i, history.Release, key, ignore)
	}
	for _, f := range []string{history.Renew, history.Check, history.Release} {
		if f == history.Release || e.Can(f) {
			e.ask(i, f, key, ignore)
		}
	}
	return e.cast[i].open == nil
}

// meetHolder lets the subject wait for the partner, which releases the lock after meanwhile.
func (e *experiment) meetHolder(wait time.Duration, meanwhile func()) bool {
	if !e.takeKey(e.partner, e.stem) {
		return false
	}
	if !e.Can(client.CanWait) {
		wait = 0
	}
	granted := false
	e.begin(e.subject, e.repeat(acquire(e.stem, false, wait), 0), func(answer history.Event) { granted = answer.Type == history.OK })
	meanwhile()
	e.ask(e.partner, history.Release, e.stem, ignore)
	if !e.await(e.subject, wait) {
		return false
	}
	if granted {
		e.ask(e.subject, history.Release, e.stem, ignore)
	}
	return e.cast[e.subject].open == nil
}

// noteLeftover records the keys that stay for ever, if most names have left one.
func (e *experiment) noteLeftover() {
	if e.Use != record.NewNames {
		return
	}
	stay := map[string]bool{} // each server of a lock has its own copy
	left := record.Leftover{Names: int(e.uses)}
	for _, entry := range e.stage.Entries(e.ctx, e.stem) {
		if !entry.Expires() {
			stay[entry.Name] = true
			left.Example = e.quote(entry.Name)
		}
	}
	left.Keys = len(stay)
	if 2*left.Keys > left.Names {
		record.Note(e.stage.Events, history.Event{F: record.LeftoverEvent, Value: record.Encode(left)})
	}
}
