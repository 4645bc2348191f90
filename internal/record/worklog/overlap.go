package worklog

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Overlap is a time in which two copies worked.
type Overlap struct {
	Earlier, Later Stretch
	From, To       int64
	// Blamed is the time from which the overlap counts. Before it, a copy under a fault could not
	// have stopped. It may be after To.
	Blamed int64
	// WentOn is the time at which the blamed copy stopped working. It usually equals To. It is later
	// if a frozen copy woke up during the overlap, and still worked after the other copy had stopped.
	WentOn int64
	// Faulted means that the story's fault had hit one of the two executions.
	Faulted bool
	// InTurns means that a copy seems to take and free the lock all the time.
	InTurns bool
}

// Counts reports whether a correct program would have stopped earlier.
func (o Overlap) Counts() bool { return o.Blamed < o.WentOn }

// Suspected reports whether late log lines can explain the overlap.
func (o Overlap) Suspected() bool { return o.Earlier.Suspected || o.Later.Suspected }

// Overlaps returns the times in which two copies worked.
func (l *Log) Overlaps() (all []Overlap) {
	for i, a := range l.Stretches {
		for _, b := range l.Stretches[i+1:] {
			o := Overlap{Earlier: a, Later: b, From: max(a.From, b.From), To: min(a.To, b.To)}
			if a.Copy == b.Copy || o.From >= o.To {
				continue
			}
			o.Blamed, o.WentOn, o.InTurns = o.From, o.To, l.TakesTurns(a) || l.TakesTurns(b)
			for _, s := range []Stretch{a, b} {
				if !l.hit(s, o.From) {
					continue
				}
				o.Faulted, o.Blamed = true, l.couldHaveStopped(o.From)
				if f := l.Fault; f.Kind == Freeze && o.To > f.To {
					o.From, o.WentOn = max(o.From, f.To), s.To
				}
			}
			all = append(all, o)
		}
	}
	return all
}

// hit reports whether the fault hit the process that did the work s, no later than the time by.
func (l *Log) hit(s Stretch, by int64) bool {
	f := l.Fault
	return f != nil && f.On == s.Copy && f.From <= by && !slices.ContainsFunc(l.Executions, func(x Execution) bool {
		return x.Copy == s.Copy && f.From < x.From && x.From <= s.First
	})
}

// couldHaveStopped returns the deadline by which the disturbed copy must stop working. began is the
// time at which the overlap began.
func (l *Log) couldHaveStopped(began int64) int64 {
	// A copy that is cut off knows when its lease ends, and one that shuts down decides when it
	// releases. Both need only a moment to stop.
	stopped := began + int64(max(l.Lease/10, 250*time.Millisecond))
	switch f := l.Fault; f.Kind {
	case Freeze, Restart, Failover:
		return max(stopped, min(f.To, l.End)+int64(l.Grace()))
	case Overtaking:
		if !l.Leased || len(l.Executions) > 0 && began-l.Executions[0].From < int64(l.Lease)*3/4 {
			return began // no lease has ended, so the lock itself has failed
		}
	case Reset, KillMain:
		return max(stopped, f.From+int64(l.Grace()))
	}
	return stopped
}

// ErrUnseen means that a story does not show whether there was a takeover.
var ErrUnseen = errors.New("the story cannot show one")

// Takeover returns the time from the fault until another copy worked. Without evidence of work, it
// is the time until another copy ended successfully. The error says why there is no such time.
func (l *Log) Takeover() (time.Duration, error) {
	f := l.Fault
	if f == nil {
		return 0, errors.New("there was no fault")
	}
	if l.Evidence != "" && !l.Worked(f.On, 0, f.From) {
		return 0, fmt.Errorf("%w: %s had not begun to work", ErrUnseen, f.On)
	}
	var at []int64
	for _, s := range l.Stretches {
		if s.Copy != f.On && s.First > f.From && (s.First < l.Ending || f.Kind == Kill) && !(s.Suspected && s.From == s.To) {
			at = append(at, s.First)
		}
	}
	for _, x := range l.Executions {
		if l.Evidence == "" && x.Copy != f.On && x.Succeeded() && x.To > f.From {
			if l.Leased && x.From < f.From+int64(l.Lease) && x.To < f.From+int64(l.Lease) {
				return 0, fmt.Errorf("%w: exit status 0 may also mean that the lock was taken", ErrUnseen)
			}
			at = append(at, x.To)
		}
	}
	if len(at) == 0 || Lasts(f.Kind) && slices.Min(at) > f.To {
		return 0, errors.New("no other replica took over")
	}
	return time.Duration(slices.Min(at) - f.From), nil
}
