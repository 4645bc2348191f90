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
	Untested      []string      // lines that tell the user what no story tests
	Absent        []string      // the companions that have not started
	Unread        []string      // the databases that the program uses, and that nothing checks
	Lease         time.Duration // the lease of a worker or a scheduler; 0 if unknown
	Period        time.Duration // the time between two ticks of a scheduler
	Repeatable    bool          // the load of a worker can queue a second item
	LocksSessions bool          // a worker or a scheduler takes a lock that ends with its database session
	HasChildren   bool          // a job has more than one process
	// Backlogs lists the pairs of requests that do harm if the second comes before the queued work of the first.
	Backlogs [][2]int
	Tables   schema.Tables // the tables that the requests use
}

// Steps returns the calls of all requests, including their queued work.
func (k Knowledge) Steps() (all servicelog.Calls) {
	for _, r := range k.Requests {
		all = append(all, r.All()...)
	}
	return all
}

// Profile describes what a request does when it runs alone.
type Profile struct {
	Title string
	Steps []Step // includes the calls of a companion if the request waits for that companion
	// Work lists the calls of the work that the request queues for a companion or a timer.
	Work servicelog.Calls
	// Follows[i] lists the steps that this request still sends while the work of an earlier request i is queued.
	Follows map[int]servicelog.Calls
	// After[i] describes this request in the serial run where it follows request i. Without such a run, there is no entry.
	After map[int]Succession
	Took  time.Duration
	Pause time.Duration // the longest pause between two calls
	// Lingers means that the request sends calls after its answer.
	Lingers bool
	// LastStep is the index in Steps at which the last request of a sequence first touches data. It is 0 for a single request.
	LastStep int
	Rows     []servicelog.Row // the rows that the request changes; set only for a service
}

// Step is a call of a request, with the lease that the request holds just before the call.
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

// Has reports whether c resembles a step or a call of the queued work.
func (p Profile) Has(c *servicelog.Call) bool { return slices.ContainsFunc(p.All(), c.Resembles) }

// All returns the calls of the steps, followed by the calls of the queued work.
func (p Profile) All() servicelog.Calls { return append(p.Calls(), p.Work...) }

// Calls returns the calls of the steps.
func (p Profile) Calls() (all servicelog.Calls) {
	for _, step := range p.Steps {
		all = append(all, step.Call)
	}
	return all
}

// learnProfile fills in the profile of r from the calls with which the first copy has served r alone.
// Pauses before the time from do not count.
func (m *Model) learnProfile(r Request, calls servicelog.Calls, from int64) {
	p := &m.Requests[r.Index]
	p.Steps = nil
	p.Work = nil
	all := m.Interpret(calls).Where(isTraced)
	for _, c := range all {
		c.Name = m.hide(c.Name)
		stop, traced := m.Traces.byRequest[r.Index].before(c)
		switch {
		case !traced || c.Role == servicelog.Waits:
		case stop.Queued:
			p.Work = append(p.Work, c)
		default:
			p.Steps = append(p.Steps, Step{Call: c, Holds: m.Filter.Lease(stop.State)})
		}
	}
	if r.LastStep != 0 {
		p.LastStep = max(0, slices.IndexFunc(p.Steps, func(s Step) bool { return s.Sent >= r.Sent+int64(r.LastStep) && s.Objects != nil }))
	}
	if p.Lease() == 0 && m.config.TTL > 0 { // use --ttl, because no lease was found in the stores
		for n := 1; n < len(p.Steps); n++ {
			p.Steps[n].Holds = normalize.Lease{Left: m.config.TTL, InRow: true}
		}
	}
	if m.rules.queuesWork { // leave queued work after the answer out of the request's duration
		work := all.Work()
		all = all.Where(func(c *servicelog.Call) bool { return c.Sent < r.Answered || !slices.Contains(work, c) })
	}
	p.measure(r, all, from)
}

// measure sets Pause, Took and Lingers from the calls of r. Pauses before the time from do not count.
func (p *Profile) measure(r Request, calls servicelog.Calls, from int64) {
	p.Pause = 0
	last := from
	for _, c := range calls {
		p.Pause = max(p.Pause, time.Duration(c.Sent-last))
		last = c.At()
	}
	p.Pause = max(p.Pause, time.Duration(r.Answered-last))
	p.Took = time.Duration(max(last, r.Answered) - r.Sent)
	p.Lingers = last > r.Answered
}

// follow sets Follows[earlier] from the calls that this request sent while the work of request earlier was queued.
func (p *Profile) follow(earlier int, calls servicelog.Calls) {
	if p.Follows == nil {
		p.Follows = map[int]servicelog.Calls{}
	}
	p.Follows[earlier] = p.Calls().Where(func(c *servicelog.Call) bool { return calls.At(c.Place()) != nil })
}
