package copies

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Story is a story for a program.
type Story struct {
	*scenarios.Scenario
	Kind string // of its fault, or ""
	At   int    // index of the request at which that begins, or -1
}

// IsRace reports whether the story only varies the timing of the two copies, and breaks nothing.
func (s Story) IsRace() bool { return s.Kind == "" || s.Kind == worklog.Overtaking }

// Plan lists the stories for a program.
type Plan struct {
	*program.Config
	HasServer bool              // the lock has one
	Requests  []worklog.Request // those of a run without a second copy
}

// mostOvertaken limits the requests that are all overtaken. Of more, the plan takes the first and
// the last ones of each name.
const mostOvertaken = 100

var startFirst, startSecond = scenarios.Move{Name: start, Client: first}, scenarios.Move{Name: start, Client: second}

func (p Plan) story(kind string, at int, summary string, moves ...scenarios.Move) Story {
	return Story{Kind: kind, At: at, Scenario: &scenarios.Scenario{
		Name: p.Title(), Summary: summary, Clients: []string{first, second}, Key: scenarios.DefaultKey,
		TTL: scenarios.Duration{Time: cmp.Or(p.TTL, program.DefaultLease)}, Moves: moves,
	}}
}

// Alone returns the story in which no two copies run at the same time.
func (p Plan) Alone() Story { return p.story("", -1, "one replica at a time", startFirst) }

func isAlone(sc *scenarios.Scenario) bool {
	return len(sc.Moves) == 1 && sc.Moves[0].Name == start && sc.Moves[0].At == scenarios.At{}
}

// Control returns the story with two copies and no fault.
func (p Plan) Control() Story {
	const summary = "two replicas and no fault"
	if !p.Lasts() {
		return p.story("", -1, summary, scenarios.Move{Name: race})
	}
	return p.story("", -1, summary, startFirst, startSecond, scenarios.Move{Name: linger})
}

// Calm returns a story without a fault that lasts as long as one with a fault.
func (p Plan) Calm() Story {
	s := p.Control()
	if p.Lasts() {
		s.Moves = append(s.Moves, scenarios.Move{Name: outlast})
	}
	return s
}

// faults returns the kinds of the faults to try, except for overtaking.
func (p Plan) faults() (kinds []string) {
	for _, m := range faultMoves {
		if p.Tries(m.kind) && (p.HasServer || !needsServer(m.kind)) && !worklog.HitsServers(m.kind) {
			kinds = append(kinds, m.kind)
		}
	}
	return append(kinds, p.ServerFaults()...)
}

// Faults returns the faults that any story of the plan may inject.
func (p Plan) Faults(*scenarios.Scenario) (all []scenarios.FaultUse) {
	for _, kind := range p.faults() {
		all = append(all, scenarios.FaultUse{Fault: kind, On: []string{first}})
	}
	return all
}

func faultOf(m scenarios.Move) string {
	for _, known := range faultMoves {
		if known.name == m.Name {
			return known.kind
		}
	}
	return ""
}

// DuringWork returns the stories in which a fault hits a copy while it works.
func (p Plan) DuringWork() (all []Story) {
	if p.Evidence() == "" {
		return nil
	}
	wait := scenarios.Move{Name: outlast}
	if p.TTL > 0 {
		all = append(all, p.story("", -1, "A working for longer than a lease", startFirst, startSecond, wait))
	}
	for _, m := range faultMoves {
		if !slices.Contains(p.faults(), m.kind) {
			continue
		}
		moves := []scenarios.Move{startFirst, startSecond, {Name: m.name, Client: first}, wait}
		if !p.Lasts() { // A would be done before B has started
			moves[1], moves[2] = moves[2], moves[1]
		}
		all = append(all, p.story(m.kind, -1, worklog.Tell(m.kind, first, ""), moves...))
	}
	return all
}

// Overtakings returns the stories in which B runs while a request of A is held back. left is the
// number of requests that have none.
func (p Plan) Overtakings() (all []Story, left int) {
	if !p.Once || !p.Tries(worklog.Overtaking) {
		return nil, 0
	}
	total, seen := map[string]int{}, map[string]int{}
	for _, q := range p.Requests {
		total[q.Name]++
	}
	for i, q := range p.Requests {
		seen[q.Name]++
		if len(p.Requests) > mostOvertaken && (seen[q.Name] > 2 && seen[q.Name] < total[q.Name] || len(all) >= 2*mostOvertaken) {
			left++
			continue
		}
		m, summary := startFirst, worklog.Tell(worklog.Overtaking, first, p.describe(i))
		m.At = placeOf(q)
		m.At.By = second
		if p.Evidence() != "" { // A goes on while B works
			m.At.Doing = start
			all = append(all, p.story(worklog.Overtaking, i, summary, m))
			summary += " during a whole run of the other replica"
		}
		if p.Evidence() == "" || p.Invariant != "" { // A goes on with what it knew before B ran
			m.At.Doing = visit
			all = append(all, p.story(worklog.Overtaking, i, summary, m))
		}
	}
	return all, left
}

// describe names a request so that it differs from all others.
func (p Plan) describe(i int) string {
	return worklog.Numbered(i+1, p.Requests[i].Name)
}

// AtRequests returns the stories in which a fault begins at a request. guarded has the indexes of
// the requests at which A holds the lock. The likeliest stories hit the first, the middle and the
// last of those, or of all requests if none is known.
func (p Plan) AtRequests(guarded []int) (likeliest, more []Story) {
	if !p.Once || len(p.Requests) == 0 {
		return nil, nil
	}
	early, middle, late := 0, len(p.Requests)/2, len(p.Requests)-1
	if sorted := slices.Sorted(slices.Values(guarded)); len(sorted) > 0 {
		early, middle, late = sorted[0], sorted[len(sorted)/2], sorted[len(sorted)-1]
	}
	rival := startSecond
	if p.Invariant != "" {
		rival.Name = visit
	}
	for i, q := range p.Requests {
		for _, kind := range p.faults() {
			m := startFirst
			m.At = placeOf(q)
			m.At.Fault = kind
			s := p.story(kind, i, worklog.Tell(kind, first, p.describe(i)), m, rival, scenarios.Move{Name: outlast})
			// One request is enough for these faults. A lock without a lease survives a cut or a freeze at
			// any request, and kill-main is much like kill.
			anywhere := worklog.Lasts(kind) && p.TTL == 0 || kind == worklog.KillMain || worklog.HitsServers(kind)
			if !p.Lasts() && (i == middle || !anywhere && (i == early || i == late)) { // else DuringWork has the faults
				likeliest = append(likeliest, s)
			} else {
				more = append(more, s)
			}
		}
	}
	return likeliest, more
}

// Missed reports whether a story did not get to its fault for an ordinary reason: a program need not
// send the same requests each time, and a short job may end first. l may be nil.
func Missed(s Story, l *worklog.Log) bool {
	return l != nil && l.Fault == nil && len(l.Executions) == 1 && (s.At >= 0 || s.Kind != "" && l.Executions[0].Succeeded())
}

// Guarded reports whether A kept B from doing the job in a story of Overtakings, so that A must have
// held the lock at that request.
func Guarded(l *worklog.Log) bool {
	i := slices.IndexFunc(l.Executions, func(x worklog.Execution) bool { return x.Copy == second })
	if i < 0 || l.Fault == nil {
		return false
	}
	x := l.Executions[i]
	if l.Evidence != "" {
		return !l.Worked(second, x.From, min(x.To, l.Fault.To))
	}
	return !x.Succeeded() || x.To > l.Fault.To || worklog.Refused(l.Sent(second, x.From, x.To))
}

// Learn returns what a program showed in the story Alone. ends says whether it ended by itself.
func Learn(l *worklog.Log) (learnt program.Learnt, requests []worklog.Request, ends bool) {
	a, last := l.Executions[0], l.Executions[len(l.Executions)-1]
	if learnt.Takes = time.Duration(a.To - a.From); !l.Once {
		learnt.Takes = time.Duration(l.Stretches[0].First - a.From)
	}
	learnt.WorksAgain = l.Worked(second, last.From, l.End)
	learnt.LocksAgain = !worklog.Refused(l.Sent(second, last.From, l.End))
	learnt.Waits = slices.ContainsFunc(l.Requests, func(q worklog.Request) bool { return strings.HasPrefix(q.Name, "WAIT") })
	return learnt, l.Sent(first, 0, l.End), a.Succeeded()
}
