package replicas

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

const (
	// tick is the time between two looks at something that sends no news.
	tick = 2 * time.Millisecond
	// moment is how long a process must sleep before it counts as one that waits.
	moment = 20 * time.Millisecond
)

// await waits until a condition holds, for at most some time. It reports whether the condition holds.
func (s *session) await(limit time.Duration, condition func() bool) bool {
	for began := time.Now(); !condition(); {
		waited := time.Since(began)
		if s.failed() || waited > limit {
			return false
		}
		select {
		case <-s.traffic.News():
		case <-time.After(min(max(tick, waited/50), moment)):
		}
	}
	return true
}

// holds reports whether a call of a copy is held back.
func (s *session) holds(name string) bool { return len(s.traffic.Held(name)) > 0 }

// idleness measures for how long a copy has not sent anything, waited for a server or wanted a processor. So
// a busy machine does not make a copy look as if it waited for a lock.
type idleness struct {
	of     *replica
	last   int64 // traffic.Activity.Last
	looked time.Time
	total  time.Duration
}

func (i *idleness) look(a traffic.Activity) time.Duration {
	passed := min(time.Since(i.looked), 2*tick) // in a longer time, the proxies may not have run either
	first := i.looked.IsZero()
	if i.looked = time.Now(); first || a.Last != i.last || a.Open > 0 {
		i.last, i.total = a.Last, 0
		return 0
	}
	if !a.SetsUp && !process.Runnable(i.of.pids) {
		i.total += passed
	}
	return i.total
}

func (s *session) awaitIdle(r *replica, limit time.Duration) {
	idle := idleness{of: r}
	r.listProcesses()
	s.await(limit, func() bool { return !r.runs() || idle.look(traffic.Activity{}) >= moment })
}

// blocked returns a condition that holds once a request waits for another one. It asks the servers and the
// wire first. Silence counts only for a lock that neither of them shows.
func (s *session) blocked(f *flight) func() bool {
	profile, since, idle := s.Requests[f.Index], s.traffic.Now(), idleness{of: f.to}
	var listed time.Time
	return func() bool {
		if s.config.Kind == servicelog.Job {
			if pid, err := f.to.MainPID(); err == nil && !slices.Contains(f.to.pids, pid) || s.HasChildren && time.Since(listed) > moment { // a script starts new processes all the time
				f.to.listProcesses()
				listed = time.Now()
			}
			f.arrived.Store(s.traffic.Activity(f.Copy, f.Sent).Last > 0)
		}
		a := s.traffic.Activity(f.Copy, since)
		switch silent := time.Duration(s.traffic.Now() - max(since, a.Last)); {
		case s.config.Kind == servicelog.Job && !f.arrived.Load():
			return idle.look(a) > lateWork+profile.took
		case a.Queued, a.Denied && a.Denials > 2, a.Repeats > len(profile.Steps)+2, silent > time.Second+3*profile.took:
			return true
		case a.Open > 0 && silent >= tick:
			n, err := s.data.Waiting(s.ctx)
			s.fail(err)
			return n > 0
		case a.Denied:
			return idle.look(a) >= moment
		}
		return f.arrived.Load() && idle.look(a) >= 2*moment+profile.pause*3/2
	}
}

// settle waits until the copies have sent nothing for some time. They may go on working after an answer.
func (s *session) settle(quiet time.Duration) {
	const lost = time.Second // a call that is open for longer has lost its connection, or waits for news
	since, copies := s.traffic.Now(), []*idleness{{of: s.a}, {of: s.b}}
	s.await(2*time.Second+3*quiet, func() bool {
		settled := true
		for _, idle := range copies {
			a := s.traffic.Activity(idle.of.name, 0)
			if time.Duration(s.traffic.Now()-a.Last) > lost || !idle.of.runs() {
				a.Open = 0
			}
			settled = idle.look(a) >= min(quiet, moment) && a.Open == 0 && time.Duration(s.traffic.Now()-max(since, a.Last)) >= quiet && settled
		}
		return settled
	})
}

// bound returns the time after which a request that nothing holds back counts as stuck. It is generous,
// because a verdict depends on it.
func (s *session) bound() (limit time.Duration) {
	for _, r := range s.Requests {
		limit = max(limit, 20*r.took+min(r.Lease(), s.longestLease()))
	}
	return limit + s.margin()
}

// margin is the part of bound that allows for a busy machine.
func (s *session) margin() time.Duration { return min(s.config.Timeout, 15*time.Second) }

// longestLease returns the longest lease whose end a story waits for.
func (s *session) longestLease() time.Duration {
	return max(5*time.Minute+time.Second, s.config.Timeout)
}
