package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Knowledge is the part of a model from which the stories are planned.
type Knowledge struct {
	Requests      []Profile
	Start         time.Duration // how long a copy takes to start
	Untested      []string
	Absent        []string      // the companions that have not started
	Unread        []string      // the databases that the program uses, and that nothing checks
	Lease         time.Duration // of a worker or a scheduler; 0 if it is not known
	Period        time.Duration // of a scheduler
	Repeatable    bool          // the load of a worker can queue a second item
	LocksSessions bool          // a worker or a scheduler takes a lock that ends with its connection, perhaps when it starts
	HasChildren   bool          // a job has more than one process
	// Backlogs has the pairs of requests that do harm if the second comes before the queued work of the first.
	Backlogs [][2]int
	Tables   schema.Tables // those that the calls of the requests name
}

// Profile describes what a request does when it is alone.
type Profile struct {
	Title string
	Steps []Step // those of a companion are among them if the request waits for it
	// Work has the calls of the work that the request queues for a companion or a timer.
	Work servicelog.Calls
	// Follows[i] lists the steps that this request still sends when request i has come first and its work is still queued.
	Follows map[int]servicelog.Calls
	Took    time.Duration
	Pause   time.Duration // the longest one between its calls
	// Lingers means that it sends calls after its answer.
	Lingers bool
	Rows    []servicelog.Row // those that it changes; only for a service
}

// Step is a call of a request, with the leases that the request holds before it.
type Step struct {
	*servicelog.Call
	Holds normalize.Lease
}

// Lease returns the longest lease of the request, or 0.
func (p Profile) Lease() (longest time.Duration) {
	for _, step := range p.Steps {
		longest = max(longest, step.Holds.Left)
	}
	return longest
}

// Has reports whether a call resembles one of the steps, or a call of the queued work.
func (p Profile) Has(c *servicelog.Call) bool { return slices.ContainsFunc(p.All(), c.Resembles) }

// All returns the calls of the steps, and then those of the queued work.
func (p Profile) All() servicelog.Calls { return append(p.Calls(), p.Work...) }

// Calls returns the calls of the steps.
func (p Profile) Calls() (all servicelog.Calls) {
	for _, step := range p.Steps {
		all = append(all, step.Call)
	}
	return all
}

// Steps returns the calls of all requests, with their queued work.
func (k Knowledge) Steps() (all servicelog.Calls) {
	for _, r := range k.Requests {
		all = append(all, r.All()...)
	}
	return all
}

// profile completes the profile of a request from the calls with which the first copy has served it alone.
// Pauses before from do not count.
func (m *Model) profile(r Request, calls servicelog.Calls, from int64) {
	p, last := &m.Requests[r.Index], from
	p.Steps, p.Work, p.Pause = nil, nil, 0
	all := m.Interpret(calls).Where(isTraced)
	work := all.Work()
	for _, c := range all {
		stop, traced := m.traces[r.Index].before(c)
		if c.Name = m.hide(c.Name); !m.config.IsService() || c.Sent < r.Answered || !slices.Contains(work, c) {
			p.Pause, last = max(p.Pause, time.Duration(c.Sent-last)), c.At()
		}
		switch {
		case !traced || c.Role == servicelog.Waits:
		case stop.Queued:
			p.Work = append(p.Work, c)
		default:
			p.Steps = append(p.Steps, Step{c, m.Filter.Lease(stop.State)})
		}
	}
	p.Pause, p.Took = max(p.Pause, time.Duration(r.Answered-last)), time.Duration(max(last, r.Answered)-r.Sent)
	p.Lingers = last > r.Answered
	if p.Lease() == 0 && m.config.TTL > 0 { // the stores do not show it
		for n := 1; n < len(p.Steps); n++ {
			p.Steps[n].Holds = normalize.Lease{Left: m.config.TTL, InRow: true}
		}
	}
}
