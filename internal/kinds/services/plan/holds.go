package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file chooses the calls at which a service or a job is held back, and what happens during each hold.

func requestTo(name string, i int) scenarios.Move { return move.Send(move.Request, i, name) }

func serviceStories(p *Plan) []Story { return requestStories(p, (*hold).addServiceStories) }

func jobStories(p *Plan) []Story { return requestStories(p, (*hold).addJobStories) }

// requestStories holds each request at each of its calls, with each request as the rival.
func requestStories(p *Plan, addStories func(*hold)) (all []Story) {
	for i, r := range p.Requests {
		calls := r.Calls()
		for j := range p.Requests {
			races := p.canRace(p.afterRival([2]int{i, j}))
			for n := range calls {
				if isInsideLoop(calls, n) {
					continue
				}
				h := newHold(p, [2]int{i, j}, n)
				h.races = races[n]
				addStories(h)
				all = append(all, h.stories...)
			}
			all = slices.Concat(all, bursts(p, i, j), workStories(p, i, j))
		}
	}
	return all
}

// Overtaking returns the story in which request pair[0] is held back at a call while request pair[1] runs.
// ok is false if the first request does not send that call when it is alone.
func (p *Plan) Overtaking(pair [2]int, at servicelog.Place) (_ Story, ok bool) {
	calls := p.Requests[pair[0]].Calls()
	index := slices.Index(calls, calls.At(at))
	if index < 0 {
		return Story{}, false
	}
	return newHold(p, pair, index).overtake(), true
}

// hold collects the stories in which A is held back at one call.
type hold struct {
	plan    *Plan
	pair    [2]int
	calls   servicelog.Calls // all calls of the held request
	index   int              // the index of the held call
	step    learn.Step       // the held call
	races   bool             // a hold here can give a result that no serial run has
	start   scenarios.Move   // gives A its work
	rival   scenarios.Move   // gives B its work
	stories []Story
}

var retry = move.New(move.Retry, b)

func newHold(p *Plan, pair [2]int, index int) *hold {
	held := p.Requests[pair[0]]
	return &hold{
		plan:  p,
		pair:  pair,
		calls: held.Calls(),
		index: index,
		step:  held.Steps[index],
		start: requestTo(a, pair[0]),
		rival: requestTo(b, pair[1]),
	}
}

// held returns the move that starts A and holds it back.
func (h *hold) held() scenarios.Move { return move.Holding(h.start, h.step.Call) }

func (h *hold) isLastCall() bool { return h.index == len(h.calls)-1 }

func (h *hold) hasEqualRequests() bool { return h.pair[0] == h.pair[1] }

func (h *hold) add(theme, summary string, moves ...scenarios.Move) {
	h.stories = append(h.stories, h.story(theme, summary, moves...))
}

// story returns a story, and appends the name of the held call to its summary.
func (h *hold) story(theme, summary string, moves ...scenarios.Move) Story {
	if start, found := strings.CutSuffix(summary, " at"); found && h.step.Polled && h.plan.rules.findsWork {
		summary = start + " after"
	}
	summary = fmt.Sprintf("%s [%s]", summary, h.step.Name)
	return Story{Theme: theme, Pair: h.pair, Step: h.index, Summary: summary, Moves: moves}
}

// addFault adds a story if --faults allows the fault.
func (h *hold) addFault(fault, theme, summary string, moves ...scenarios.Move) {
	if h.plan.config.Tries(fault) {
		h.add(theme, summary, moves...)
	}
}

func (h *hold) addServiceStories() {
	p := h.plan
	h.addOvertake()
	if slices.Contains(h.calls.Work(), h.step.Call) { // faults hit only the calls that a request sends itself
		return
	}
	// Add this story even without a conflict, because two requests can share memory without sending any call.
	if !p.isReduced() || !isPreamble(h.step.Call) {
		h.add(OneCopy, "both requests on A, one delayed at", h.held(), requestTo(a, h.pair[1]))
	}
	h.addLeaseEnds(worklog.Cut)
	h.addResets()
	if !h.hasEqualRequests() {
		return
	}
	h.addServerFaults()
	h.addAPIFaults()
	if !changes(h.step.Call) {
		return
	}
	h.addLostAnswer(move.New(move.Finish, ""), h.rival)
	h.addDelay()
	if p.isReduced() && p.isAtomic(h.pair[0]) && p.config.Faults == nil {
		return
	}
	h.addSignals(h.rival, retry)
}

func (h *hold) addJobStories() {
	if isPreamble(h.step.Call) {
		return
	}
	h.addOvertake()
	if h.plan.config.Tries(worklog.Overtaking) { // for a job, overtaking includes the wait for a lease
		h.addLeaseEnds(worklog.Overtaking)
	} else {
		h.addLeaseEnds(worklog.Cut)
	}
	h.addResets()
	h.addServerFaults()
	h.addAPIFaults()
	if changes(h.step.Call) || h.isLastCall() {
		h.addLostAnswer(move.New(move.Finish, ""), h.rival)
		h.addDelay()
		h.addSignals() // a kill needs no rival, because each story of a job ends with a later run
	}
}

func (h *hold) addOvertake() {
	s := h.overtake()
	if !h.races {
		s = s.asImplied()
	}
	h.stories = append(h.stories, s)
}

func (h *hold) overtake() Story {
	return h.story(Overtake, h.step.Copy+" delayed at", h.held(), h.rival, retry)
}

// addLeaseEnds adds the stories in which A outlasts its lease. cutFault is the entry of --faults that allows the cut.
// A lease in a row cannot be ended early, so it gets only one story for each write.
func (h *hold) addLeaseEnds(cutFault string) {
	lease := h.step.Holds
	if lease.Left <= 0 {
		return
	}
	writes := changes(h.step.Call)
	if writes || !lease.InRow {
		h.addCut(cutFault)
	}
	if writes && (!lease.InRow || !h.plan.config.Tries(cutFault)) {
		h.addFreeze()
	}
}

func (h *hold) addCut(fault string) {
	h.addFault(fault, move.Cut, "A partitioned past its lease at", h.held(), move.New(move.Cut, a), h.rival)
}

func (h *hold) addFreeze() {
	h.addFault(worklog.Freeze, move.Freeze, "A paused past its lease at", h.held(), move.New(move.Freeze, a), h.rival)
}

func (h *hold) addResets() {
	for _, c := range connectionsAt(h.calls, h.index) {
		summary := fmt.Sprintf("A's connection for [%s] ended at", c.Name)
		reset := move.AtCall(move.New(move.Reset, a), c)
		h.addFault(worklog.Reset, move.Reset, summary, h.held(), reset, h.rival, retry)
	}
}

func (h *hold) addServerFaults() {
	if h.plan.rules.recorded { // skip these faults, which would destroy the saved data of all requests
		return
	}
	first := firstEffect(h.calls)
	// Include later writes to the data server, which may check a fencing token that the lock server has forgotten.
	isLaterWrite := h.step.Role == servicelog.Writes && h.step.Data && h.step.Sent > first.Sent
	mayCheckToken := isLaterWrite && !dataFailsOver(h.plan.config)
	if h.step.Call == first || h.step.Server == servicelog.API || mayCheckToken {
		h.addOutages(h.rival, retry, retry, retry)
	}
}

func (h *hold) addOutages(afterwards ...scenarios.Move) {
	for _, fault := range h.plan.config.ServerFaults() {
		moves := append([]scenarios.Move{h.held(), move.New(fault, a)}, afterwards...)
		h.addFault(fault, fault, faultAt(fault), moves...)
	}
}

func faultAt(fault string) string { return worklog.Tell(fault, a, "") + " at" }

func (h *hold) addAPIFaults() {
	c := h.step.Call
	if c.Server != servicelog.API || c.Polled {
		return
	}
	h.addFault(move.APIError, move.APIError, faultAt(move.APIError), move.AtCall(h.start, c), move.New(move.APIError, a))
	if changes(c) {
		h.addFault(move.APITimeout, move.APITimeout, faultAt(move.APITimeout), move.AtAnswer(h.start, c), move.New(move.APITimeout, a))
	}
}

func (h *hold) addLostAnswer(afterwards ...scenarios.Move) {
	moves := []scenarios.Move{move.AtAnswer(h.start, h.step.Call), move.AtAnswer(move.New(move.Reset, a), h.step.Call)}
	h.addFault(worklog.Reset, LostAnswer, "A losing the response to", append(moves, afterwards...)...)
}

// addDelay adds a story only at the first write under a lock.
func (h *hold) addDelay() {
	lock := h.calls.With(servicelog.Locks).First()
	if lock != nil && h.step.Call == h.calls.After(lock).With(servicelog.Writes).First() {
		h.addFault(worklog.Overtaking, move.Delay, "A delayed for seconds at", h.held(), h.rival, move.New(move.Delay, a), retry)
	}
}

func (h *hold) addSignals(afterKill ...scenarios.Move) {
	if h.index > 0 {
		h.addFault(worklog.Terminate, move.Terminate, "A sent SIGTERM at", h.held(), move.New(move.Terminate, a), h.rival, retry)
	}
	if h.plan.HasChildren && !h.plan.config.Contained() { // skip containers, which end with their main process
		h.addFault(worklog.KillMain, move.KillMain, "A's main process killed at", h.held(), move.New(move.KillMain, a), h.rival)
	}
	h.addKill(afterKill...)
}

func (h *hold) addKill(afterwards ...scenarios.Move) {
	moves := append([]scenarios.Move{h.held(), move.New(move.Kill, a)}, afterwards...)
	h.addFault(worklog.Kill, move.Kill, "A killed at", moves...)
}

// dataFailsOver reports whether the data server has a replica. A failover after the first write would then lose
// confirmed data, which no lock prevents.
func dataFailsOver(c *program.Config) bool {
	return slices.ContainsFunc(c.Pairs(), func(pair program.Pair) bool { return stage.IsData(pair.Primary) })
}

// bursts returns the stories in which requests i and j begin at the same moment.
func bursts(p *Plan, i, j int) (all []Story) {
	patterns := p.rules.mixedBursts
	if i == j {
		patterns = p.rules.equalBursts
	}
	for _, copies := range patterns {
		s := Story{Theme: Burst, Pair: [2]int{i, j}, Summary: fmt.Sprintf(p.config.Kind.Reword("%d requests at once"), len(copies))}
		for n, to := range copies {
			s.Moves = append(s.Moves, move.Send(move.Gather, s.Pair[n%2], string(to)))
		}
		all = append(all, s)
	}
	return all
}
