package moves

import (
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// programFault is what the nemesis can do to a process during a program.
type programFault struct {
	name    string
	offered func(*Lock) bool
	lasts   bool // for more than a lease, after which the other processes can take the victim's locks
	slow    bool // it may last for many seconds, so the gate's own programs do without it
	begin   func(r *program, victim int)
}

func injects(f fault) func(*Lock) bool { return func(l *Lock) bool { return l.canInject(f) } }

func programFaults() []programFault {
	return []programFault{
		{name: pause.kind, offered: injects(pause), lasts: true, begin: func(r *program, i int) { r.harm(i, ideal.Frozen, pause, nil) }},
		{name: partition.kind, offered: injects(partition), lasts: true, begin: func(r *program, i int) { r.cut(i) }},
		{name: "overrun", offered: (*Lock).lapses, lasts: true, begin: func(*program, int) {}},
		{name: record.Withhold, offered: injects(partition), lasts: true, slow: true, begin: (*program).withholdReplies},
		{name: reset.kind, offered: injects(reset), begin: func(r *program, i int) { r.reset(i) }},
		{name: kill.kind, offered: injects(kill), begin: func(r *program, i int) { r.die(i) }},
		{name: client.Cancel, offered: func(l *Lock) bool { return l.can(client.CanCancel) }, begin: (*program).cancelCalls},
		{name: restart.kind, offered: func(l *Lock) bool { return l.survivesRestart() && l.canInject(restart) }, begin: (*program).restartServers},
	}
}

// findProgramFault returns the fault with a name, or nil.
func findProgramFault(name string) *programFault {
	all := programFaults()
	if i := slices.IndexFunc(all, func(f programFault) bool { return f.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

func (f *programFault) takes() reports.Gravity {
	if f.lasts {
		return reports.LongDelay
	}
	return reports.OrdinaryFault
}

// suffer lets a fault begin during a burst. If the fault lasts, another burst comes before its end.
func (r *program) suffer(f *programFault) {
	victim := r.rng.IntN(outsider)
	r.burst(func() {
		r.escalate(f.takes())
		f.begin(r, victim)
	})
	if !f.lasts || r.stopped() {
		return
	}
	r.idle(r.leases(2*halfLease), nil)
	r.burst(nil)
	if r.Seats[victim].Health.Stalled() {
		r.mend(victim)
	}
}

// withholdReplies holds back all replies to a process, until one of its calls has timed out or the story loses patience.
func (r *program) withholdReplies(victim int) {
	threads := r.threadsOf(victim)
	for _, t := range threads {
		t.failed.Store(false)
	}
	r.harm(victim, ideal.Cut, partition, map[string]string{"peers": strings.Join(r.lock.Servers, ","), "direction": "replies"})
	end := time.Now().Add(UsualPatience + r.lease)
	timedOut := func(t *thread) bool { return t.failed.Load() }
	for time.Now().Before(end) && !r.stopped() {
		if slices.ContainsFunc(threads, timedOut) || !slices.ContainsFunc(threads, (*thread).isBusy) {
			return
		}
		r.idle(r.briefly(tryPause), nil)
	}
}

// cancelCalls cancels random calls of a process for the rest of the burst, and then its waiters.
func (r *program) cancelCalls(victim int) {
	f := r.allowCancelling(victim)
	r.cancels.Store(int32(victim))
	r.settle(r.briefly(1))
	r.cancels.Store(ideal.Nobody)
	for _, t := range r.threadsOf(victim) {
		r.stage.Client(r.cast[t.place].name).Cancel()
	}
	r.idle(r.briefly(tryPause), nil)
	r.heal(f)
}

func (r *program) restartServers(int) { r.restart(ideal.Nobody) }
