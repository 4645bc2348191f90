package stage

import (
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// watchdog detects two kinds of disturbances of the run's timing. This process may not have
// run for as long as a lease, because the machine was overloaded or somebody stopped the
// process. Or the machine's clock may have been set, or the machine suspended. Such a run
// may have missed events, but the events that it recorded are valid: a violation remains a
// violation.
type watchdog struct {
	ttl  time.Duration
	stop chan struct{}
	done chan stalls
}

// stalls holds what the watchdog measured with regular ticks.
type stalls struct {
	every      time.Duration // interval between ticks
	mono, wall time.Duration // time of the last tick, by both clocks
	late       time.Duration // longest delay of a tick
	lateTick   time.Duration // time of the tick with the longest delay
	offset     time.Duration // total of all steps of the machine's clock
	stepped    time.Duration // largest offset so far
	ttl        time.Duration
	recent     []tick        // ticks that span the last lease
	gained     time.Duration // largest gain of the machine's clock within a lease
}

// tick is the time of a tick, and how far the machine's clock was then ahead of the
// monotonic clock.
type tick struct{ time, ahead time.Duration }

// tick handles a tick. mono and wall are the time since the start, by the monotonic
// clock and by the machine's clock.
func (s *stalls) tick(mono, wall time.Duration) {
	if late := mono - s.mono - s.every; late > s.late {
		s.late, s.lateTick = late, mono
	}
	// Both clocks are read together, so a difference above a millisecond means that one was
	// set.
	if step := wall - s.wall - (mono - s.mono); step.Abs() > time.Millisecond {
		s.offset += step
	}
	if s.offset.Abs() > s.stepped.Abs() {
		s.stepped = s.offset
	}
	s.mono, s.wall = mono, wall

	// Even slow changes matter here. If a server's clock is slewed, as by NTP, a lease ends
	// early, by the time that the clock has gained since the grant.
	ahead := wall - mono
	// A lease may begin between two ticks, so keep the last tick before it.
	for len(s.recent) > 1 && s.recent[1].time <= mono-s.ttl {
		s.recent = s.recent[1:]
	}
	for _, earlier := range s.recent {
		s.gained = max(s.gained, ahead-earlier.ahead)
	}
	s.recent = append(s.recent, tick{mono, ahead})
}

// Fractions of a lease: a step of the clock matters if it is longer than lease/stepPart,
// and a tick comes every lease/tickPart.
const (
	stepPart = 10
	tickPart = 20
)

func startWatchdog(ttl time.Duration) *watchdog {
	w := &watchdog{ttl: ttl, stop: make(chan struct{}), done: make(chan stalls, 1)}
	go w.watch()
	return w
}

func (w *watchdog) watch() {
	s := stalls{every: min(max(w.ttl/tickPart, time.Millisecond), 50*time.Millisecond), ttl: w.ttl}
	start := time.Now()
	for over := false; !over; {
		select {
		case <-time.After(s.every):
		case <-w.stop:
			over = true
		}
		s.tick(clocks(start))
	}
	w.done <- s
}

// clocks returns the time since the start by the monotonic clock and by the machine's
// clock. time.Now reads the machine's clock first, and may be interrupted before it reads
// the other. So clocks takes three readings and returns the one with the shortest gap.
func clocks(start time.Time) (mono, wall time.Duration) {
	for range 3 {
		now := time.Now()
		m, w := now.Sub(start), now.Round(0).Sub(start.Round(0))
		if mono == 0 || w-m > wall-mono {
			mono, wall = m, w
		}
	}
	return mono, wall
}

// end stops the watch and returns the result.
func (w *watchdog) end() stalls {
	close(w.stop)
	return <-w.done
}

// drift returns an event if the clock gained noticeably, else nil. Its value is the
// fraction of a lease by which servers with this clock may have ended the lease early.
func (s stalls) drift() *history.Event {
	if s.gained < 100*time.Microsecond || s.ttl == 0 {
		return nil
	}
	e := history.Event{F: record.DriftEvent, Value: record.Encode(s.gained.Seconds() / s.ttl.Seconds())}
	if s.gained >= time.Millisecond {
		e.Error = fmt.Sprintf("the machine's clock gained up to %.1f ms within a lease, so a server may have ended the lease that much earlier", 1e3*s.gained.Seconds())
	}
	return &e
}

// doubt returns why the run proves nothing, or "".
func (s stalls) doubt() string {
	switch {
	case s.late >= s.ttl:
		return fmt.Sprintf("lockcheck itself did not run for %v, which is as long as a lease (%v), until %v after the clients had started: "+
			"the machine is overloaded, or somebody stopped lockcheck. Run fewer other programs, or choose a longer --ttl",
			s.late.Round(time.Millisecond), s.ttl, s.lateTick.Round(time.Millisecond))
	case s.stepped.Abs() > s.ttl/stepPart:
		return fmt.Sprintf("the machine's clock jumped by %+.3f s, or the machine was suspended: "+
			"leases did not last as long as they should. Run the scenario again", s.stepped.Seconds())
	}
	return ""
}

// report records what readers and the checker should know.
func (s stalls) report(events *history.Recorder) {
	record.Note(events, history.Event{F: record.StallEvent, Value: record.Encode(s.late)})
	if e := s.drift(); e != nil {
		record.Note(events, *e)
	}
	if why := s.doubt(); why != "" {
		record.Note(events, history.Event{F: record.InconclusiveEvent, Error: why})
	}
}
