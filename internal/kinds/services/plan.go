package services

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Themes of stories, as the coverage names them.
const (
	inTurn     = "one after another"
	overtake   = "overtake"
	halfway    = "halfway"
	oneCopy    = "one copy"
	burst      = "burst"
	lostAnswer = servicelog.LostAnswer
	lateHalf   = "cut, halfway"
)

// themes are played in this order. A slow burst can make a request give up its wait too, but the delay shows
// that cause more clearly, and every time.
var themes = []explore.Term{
	{Name: overtake, Meaning: "A is held back at a message while B runs"},
	{Name: halfway, Meaning: "A goes on while B is held back too"},
	{Name: oneCopy, Meaning: "both requests go to A"},
	{Name: replicas.Delay, Meaning: "A is held back until B gives up its wait"},
	{Name: burst, Meaning: "several requests begin at the same moment"},
	{Name: lostAnswer, Meaning: "A does not get the answer to a message"},
	{Name: replicas.Reset, Meaning: "one connection of A ends"},
	{Name: replicas.Cut, Meaning: "A is held back until its leases have ended"},
	{Name: replicas.Freeze, Meaning: "A does not run until its leases have ended"},
	{Name: lateHalf, Meaning: "after its leases have ended, A goes on while B is held back"},
	{Name: replicas.Terminate, Meaning: "A gets SIGTERM, and B gets the request again"},
	{Name: replicas.Kill, Meaning: "A is killed, and B gets the request again"},
}

// story is a planned story.
type story struct {
	theme   string
	pair    [2]int // the requests, by index
	step    int    // of the first request, at which it is held back
	summary string
	moves   []scenarios.Move
}

func (s story) outlasts() bool {
	return s.theme == replicas.Cut || s.theme == replicas.Freeze || s.theme == lateHalf
}

// isRace reports whether the story only chooses the order of messages.
func (s story) isRace() bool {
	return slices.Contains([]string{inTurn, overtake, halfway, oneCopy, burst}, s.theme)
}

const a, b = replicas.First, replicas.Second

func move(name, client string) scenarios.Move { return scenarios.Move{Name: name, Client: client} }

func send(how string, i int, to string) scenarios.Move { return move(fmt.Sprint(how, "-", i+1), to) }

// at returns a move that concerns a call.
func at(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	m.At = scenarios.At{Fault: worklog.Overtaking, To: c.Server, Command: c.Command, Number: c.Number}
	return m
}

// atAnswer returns a move that concerns the answer to a call.
func atAnswer(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	m = at(m, c)
	m.At.From, m.At.To = m.At.To, ""
	return m
}

// control is the first story, before which the player makes the serial runs.
var control = story{theme: inTurn, summary: "one request after another", moves: []scenarios.Move{
	send(replicas.Request, 0, a), move(replicas.Finish, ""), send(replicas.Request, 0, b),
}}

// plan makes the stories of a service.
type plan struct {
	replicas.Knowledge
	config *program.Config
}

// stories returns all stories that need no earlier one.
func (p plan) stories() (all []story) {
	for i, r := range p.Requests {
		for j := range p.Requests {
			for n := range r.Steps {
				if !isRepetition(r, n) {
					all = append(all, p.atStep([2]int{i, j}, n)...)
				}
			}
			all = append(all, bursts(i, j)...)
		}
	}
	return all
}

// isRepetition reports whether a step is in the middle of a long loop.
func isRepetition(r replicas.Profile, n int) bool {
	const ends = 5
	c := r.Steps[n]
	return c.Number > ends && len(r.Calls()[n:].Where(func(later *servicelog.Call) bool { return later.Command == c.Command })) > ends
}

// changes reports whether a call changes data or a lock.
func changes(c *servicelog.Call) bool {
	return slices.Contains([]servicelog.Role{servicelog.Locks, servicelog.Unlocks, servicelog.Writes, servicelog.Commits, servicelog.Counts}, c.Role)
}

// conflicts reports whether the order of a call and some others can matter.
func conflicts(c *servicelog.Call, others servicelog.Calls) bool {
	return slices.ContainsFunc(others, func(other *servicelog.Call) bool {
		commits := c.Server == other.Server && (c.Role == servicelog.Commits || other.Role == servicelog.Commits && changes(c))
		return commits || c.Role != "" && c.Role != servicelog.Begins && c.Role != servicelog.Aborts && c.Shares(other) && (changes(c) || changes(other))
	})
}

// atStep returns the stories in which the first request of a pair is held back at its nth step.
func (p plan) atStep(pair [2]int, n int) (all []story) {
	calls, step, same := p.Requests[pair[0]].Calls(), p.Requests[pair[0]].Steps[n], pair[0] == pair[1]
	first, other := send(replicas.Request, pair[0], a), send(replicas.Request, pair[1], b)
	hold, retry := at(first, step.Call), move(replicas.Retry, b)
	add := func(theme, fault, summary string, moves ...scenarios.Move) {
		if fault == "" || p.config.Tries(fault) {
			all = append(all, story{theme, pair, n, fmt.Sprintf("%s [%s]", summary, step.Name), moves})
		}
	}
	add(overtake, "", "A held back at", hold, other, retry)
	add(oneCopy, "", "both requests on A, one held back at", hold, send(replicas.Request, pair[1], a))
	if step.Holds.Left > 0 && (!step.Holds.InRow || changes(step.Call)) {
		add(replicas.Cut, worklog.Cut, "A held back past its lease at", hold, move(replicas.Cut, a), other)
	}
	if step.Holds.Left > 0 && changes(step.Call) && (!step.Holds.InRow || !p.config.Tries(worklog.Cut)) {
		add(replicas.Freeze, worklog.Freeze, "A frozen past its lease at", hold, move(replicas.Freeze, a), other)
	}
	for _, c := range connections(calls, n) {
		add(replicas.Reset, worklog.Reset, fmt.Sprintf("A's connection for [%s] ended at", c.Name), hold, at(move(replicas.Reset, a), c), other, retry)
	}
	if !same || !changes(step.Call) {
		return all
	}
	add(lostAnswer, worklog.Reset, "A losing the answer to", atAnswer(first, step.Call), atAnswer(move(replicas.Reset, a), step.Call), move(replicas.Finish, ""), other)
	if lock := calls.With(servicelog.Locks).First(); lock != nil && step.Call == calls.After(lock).With(servicelog.Writes).First() {
		add(replicas.Delay, worklog.Overtaking, "A held back for seconds at", hold, other, move(replicas.Delay, a), retry)
	}
	if n > 0 {
		add(replicas.Terminate, worklog.Terminate, "A sent SIGTERM at", hold, move(replicas.Terminate, a), other, retry)
	}
	add(replicas.Kill, worklog.Kill, "A killed at", hold, move(replicas.Kill, a), other, retry)
	return all
}

// connections returns a call for each connection whose end can matter before the nth call, if that one
// changes something: its own, and those that may hold the lock of a session.
func connections(calls servicelog.Calls, n int) (chosen servicelog.Calls) {
	if !changes(calls[n]) {
		return nil
	}
	for _, c := range slices.Backward(calls[:n+1]) {
		if session := c.Role == servicelog.Locks && c.Lease == 0 || c.Protocol == ""; (session || c == calls[n]) && len(chosen.Beside(c)) == 0 {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

func bursts(i, j int) (all []story) {
	casts := []string{"AB", "BA"}
	if i == j {
		casts = []string{"AB", "AA", "ABAB", strings.Repeat("AB", replicas.Burst/2)}
	}
	for _, cast := range casts {
		s := story{theme: burst, pair: [2]int{i, j}, summary: fmt.Sprintf("%d requests at once", len(cast))}
		for n, to := range cast {
			s.moves = append(s.moves, send(replicas.Gather, s.pair[n%2], string(to)))
		}
		all = append(all, s)
	}
	return all
}

// sequels returns the stories in which A goes on while B is halfway. They follow from one in which B ran as
// far as it could, because only that shows which calls B sends there.
func (p plan) sequels(s story, log *servicelog.Log) (all []story) {
	theme := map[string]string{overtake: halfway, replicas.Cut: lateHalf}[s.theme]
	held := log.Calls.Where(func(c *servicelog.Call) bool { return c.HeldUntil != 0 }).First()
	if theme == "" || held == nil || s.step == 0 || !conflicts(held, p.Requests[s.pair[1]].Calls()) {
		return nil
	}
	rest := p.Requests[s.pair[0]].Calls()[s.step:]
	before := s.moves[:slices.IndexFunc(s.moves, func(m scenarios.Move) bool { return m.Client == b })]
	for n, c := range log.Calls.Of(b) {
		if c.Sent > held.HeldUntil || len(log.Requests) > 2 && c.Sent > log.Requests[2].Sent || c.Role == servicelog.Waits {
			break
		}
		polls := c.Number > 1 && !slices.ContainsFunc(p.Requests[s.pair[1]].Steps, func(step replicas.Step) bool { return replicas.PlaceOf(step.Call) == replicas.PlaceOf(c) })
		if n > 0 && !polls && conflicts(c, rest) {
			moves := append(slices.Clone(before), at(send(replicas.Request, s.pair[1], b), c), move(replicas.Resume, a))
			all = append(all, story{theme, s.pair, s.step, fmt.Sprintf("%s until B is at [%s]", s.summary, c.Name), moves})
		}
	}
	return all
}

// most returns how many stories like one are played without a budget. It limits those whose number is
// quadratic, and those that wait for a lease or start a copy again.
func (p plan) most(like story) int {
	const sequels, waiting = 40, 20 * time.Second
	within := func(each time.Duration) int { return max(1, int(waiting/each)) * len(p.Requests) }
	switch like.theme {
	case replicas.Terminate, replicas.Kill:
		return within(p.Start + p.realWait(like))
	case lateHalf:
		return within(max(waiting/sequels, p.realWait(like)))
	case halfway:
		return sequels * len(p.Requests)
	}
	return math.MaxInt
}

// realWait returns the longest lease of a story that cannot be ended early, or 0.
func (p plan) realWait(s story) time.Duration {
	r := p.Requests[s.pair[0]]
	if slices.ContainsFunc(r.Steps, func(step replicas.Step) bool { return step.Holds.InRow }) {
		return r.Lease()
	}
	return 0
}

// writesFirst orders stories so that those at a write come first. A late write does harm even if the
// service looks at its clock, so the real wait that confirms it is not in vain.
func (p plan) writesFirst(all []story) {
	rank := func(s story) int {
		if s.theme != burst && p.Requests[s.pair[0]].Steps[s.step].Role == servicelog.Writes {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(all, func(x, y story) int { return rank(x) - rank(y) })
}
