package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/scenarios"
)

// story is a planned story.
type story struct {
	theme   string
	pair    [2]int // the requests, by index
	step    int    // of the first request, at which it is held back
	summary string
	moves   []scenarios.Move
	extra   bool // only a budget plays it, after the usual plan
}

func (s story) outlasts() bool {
	return s.theme == replicas.Cut || s.theme == replicas.Freeze || s.theme == lateHalf
}

// hasRequestsOf reports whether two stories have the same requests, in either order.
func (s story) hasRequestsOf(other story) bool {
	return s.pair == other.pair || s.pair == [2]int{other.pair[1], other.pair[0]}
}

// holdIndex returns the index of the story's first move that concerns a message, or -1.
func (s story) holdIndex() int {
	return slices.IndexFunc(s.moves, func(m scenarios.Move) bool { return m.At != scenarios.At{} })
}

func (s story) hasMovesOf(other story) bool { return slices.Equal(s.moves, other.moves) }

// isRace reports whether the story only chooses the order of messages.
func (s story) isRace() bool {
	return slices.Contains([]string{inTurn, queuedWork, overtake, halfway, oneCopy, twoItems, burst}, s.theme)
}

const a, b = replicas.First, replicas.Second

func move(name, client string) scenarios.Move { return scenarios.Move{Name: name, Client: client} }

func send(how string, i int, to string) scenarios.Move { return move(fmt.Sprint(how, "-", i+1), to) }

// at returns a move that concerns a call. Its client is the companion that sends the call, if there is one.
func at(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	m.Client = cmp.Or(c.Place().By, m.Client)
	m.At = scenarios.At{Fault: worklog.Overtaking, To: c.Server, Command: c.Command, Number: c.Number}
	return m
}

// atAnswer returns a move that concerns the answer to a call.
func atAnswer(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	m = at(m, c)
	m.At.From, m.At.To = m.At.To, ""
	return m
}

// holding returns a move that holds a copy back for a call.
func holding(m scenarios.Move, c *servicelog.Call) scenarios.Move {
	if c.Polled {
		return atAnswer(m, c)
	}
	return at(m, c)
}

// plan makes the stories of a program.
type plan struct {
	learn.Knowledge
	config *program.Config
	whole  bool // it keeps the stories that cannot differ from others; tests compare the two plans
}

// isReduced reports whether the plan leaves out the stories that cannot differ from others. That is only for services,
// because the other programs share too much that no call shows, such as their timers and their files.
func (p plan) isReduced() bool { return !p.whole && p.config.IsService() }

// stories returns all stories that need no earlier one.
func (p plan) stories() []story { return p.strategy().stories(p) }

// requestStories is stories for a service or a job.
func (p plan) requestStories() (all []story) {
	for i, r := range p.Requests {
		for j := range p.Requests {
			races := p.canRace(r.Calls(), p.Requests[j].Calls())
			for n := range r.Steps {
				if !isRepetition(r.Calls(), n) && (p.config.IsService() || !isPreamble(r.Steps[n].Call)) {
					all = append(all, p.atStep([2]int{i, j}, n, races[n])...)
				}
			}
			all = slices.Concat(all, p.bursts(i, j), p.workStories(i, j))
		}
	}
	return all
}

// isRepetition reports whether the nth call is in the middle of a long loop.
func isRepetition(calls servicelog.Calls, n int) bool {
	const ends = 5
	c := calls[n]
	return c.Number > ends && len(calls[n:].Where(func(later *servicelog.Call) bool { return later.Command == c.Command })) > ends
}

// isPreamble reports whether a call only prepares the next one, so that a story at that one shows the same.
func isPreamble(c *servicelog.Call) bool {
	return c.Role == servicelog.Begins || c.Says == fact.Queued || c.Role == "" && c.Does.Any(fact.Configures)
}

// firstEffect returns the first write under the lock. Without one, it returns the last call.
func firstEffect(calls servicelog.Calls) *servicelog.Call {
	writes := calls.After(calls.With(servicelog.Locks).First()).With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return !c.Polled && !isPreamble(c) })
	return cmp.Or(writes.Where(func(c *servicelog.Call) bool { return c.Data || c.Server == servicelog.API }).First(), writes.First(), calls.Last())
}

// areUnrelated reports whether no call of one request conflicts with those of the other.
func (p plan) areUnrelated(pair [2]int) bool {
	others := p.Requests[pair[1]].Calls()
	return !slices.ContainsFunc(p.Requests[pair[0]].Calls(), func(c *servicelog.Call) bool { return conflicts(c, others) })
}

// atStep returns the stories in which the first request of a pair is held back at its nth step. races is from canRace.
func (p plan) atStep(pair [2]int, n int, races bool) (all []story) {
	calls, step, same := p.Requests[pair[0]].Calls(), p.Requests[pair[0]].Steps[n], pair[0] == pair[1]
	first, other := send(replicas.Request, pair[0], a), send(replicas.Request, pair[1], b)
	hold, retry := holding(first, step.Call), move(replicas.Retry, b)
	add := func(theme, fault, summary string, moves ...scenarios.Move) {
		if fault == "" || p.config.Tries(fault) {
			all = append(all, story{theme, pair, n, fmt.Sprintf("%s [%s]", summary, step.Name), moves, false})
		}
	}
	if races {
		add(overtake, "", step.Copy+" held back at", hold, other, retry)
	}
	if p.config.IsService() && slices.Contains(calls.Work(), step.Call) { // faults hit only the calls that a request sends itself
		return all
	}
	outlasting := worklog.Cut
	if p.config.IsService() && (!p.isReduced() || !isPreamble(step.Call)) { // no call shows what two requests share in a process
		add(oneCopy, "", "both requests on A, one held back at", hold, send(replicas.Request, pair[1], a))
	} else if !p.config.IsService() && p.config.Tries(worklog.Overtaking) { // a job is overtaken even if that takes a lease
		outlasting = worklog.Overtaking
	}
	if step.Holds.Left > 0 && (!step.Holds.InRow || changes(step.Call)) {
		add(replicas.Cut, outlasting, "A held back past its lease at", hold, move(replicas.Cut, a), other)
	}
	if step.Holds.Left > 0 && changes(step.Call) && (!step.Holds.InRow || !p.config.Tries(outlasting)) {
		add(replicas.Freeze, worklog.Freeze, "A frozen past its lease at", hold, move(replicas.Freeze, a), other)
	}
	for _, c := range connections(calls, n) {
		add(replicas.Reset, worklog.Reset, fmt.Sprintf("A's connection for [%s] ended at", c.Name), hold, at(move(replicas.Reset, a), c), other, retry)
	}
	// A write under the lock may check a token that the server has forgotten, so a write to another server counts too.
	if first := firstEffect(calls); same && (step.Call == first || step.Server == servicelog.API || step.Role == servicelog.Writes && step.Data && step.Sent > first.Sent && !p.dataFailsOver()) {
		for _, kind := range p.serverFaults() {
			add(kind, kind, worklog.Tell(kind, a, "")+" at", hold, move(kind, a), other, retry, retry, retry)
		}
	}
	if same {
		addAPIFaults(add, first, step.Call)
	}
	if !same || !changes(step.Call) && (p.config.IsService() || n+1 < len(calls)) {
		return all
	}
	add(lostAnswer, worklog.Reset, "A losing the answer to", atAnswer(first, step.Call), atAnswer(move(replicas.Reset, a), step.Call), move(replicas.Finish, ""), other)
	if lock := calls.With(servicelog.Locks).First(); lock != nil && step.Call == calls.After(lock).With(servicelog.Writes).First() {
		add(replicas.Delay, worklog.Overtaking, "A held back for seconds at", hold, other, move(replicas.Delay, a), retry)
	}
	if p.isReduced() && p.isAtomic(pair[0]) && p.config.Faults == nil {
		return all
	}
	if n > 0 {
		add(replicas.Terminate, worklog.Terminate, "A sent SIGTERM at", hold, move(replicas.Terminate, a), other, retry)
	}
	if p.HasChildren && !p.config.Contained() { // a container ends with its main process
		add(replicas.KillMain, worklog.KillMain, "A's main process killed at", hold, move(replicas.KillMain, a), other)
	}
	if p.config.IsService() {
		add(replicas.Kill, worklog.Kill, "A killed at", hold, move(replicas.Kill, a), other, retry)
	} else { // each story of a job ends with a later run
		add(replicas.Kill, worklog.Kill, "A killed at", hold, move(replicas.Kill, a))
	}
	return all
}

// serverFaults returns the faults for the servers. Recorded requests get none, because their data would be lost.
func (p plan) serverFaults() []string {
	if p.config.Records() {
		return nil
	}
	return p.config.ServerFaults()
}

// addAPIFaults passes to add the stories in which the outside API fails a call. begin is their first move.
func addAPIFaults(add func(theme, fault, summary string, moves ...scenarios.Move), begin scenarios.Move, c *servicelog.Call) {
	if c.Server != servicelog.API || c.Polled {
		return
	}
	add(replicas.APIError, worklog.APIError, worklog.Tell(worklog.APIError, a, "")+" at", at(begin, c), move(replicas.APIError, a))
	if changes(c) {
		add(replicas.APITimeout, worklog.APITimeout, worklog.Tell(worklog.APITimeout, a, "")+" at", atAnswer(begin, c), move(replicas.APITimeout, a))
	}
}

// keyConflicts returns the stories in which a call with an idempotency key is repeated while it is in progress. They follow
// from the story in which that call was overtaken, because only the data shows which calls have a key.
func (p plan) keyConflicts(s story, log *servicelog.Log) []story {
	if s.theme != overtake || s.pair[0] != s.pair[1] || p.config.Kind.FindsWork() || !p.config.Tries(worklog.APIConflict) {
		return nil
	}
	c := p.Requests[s.pair[0]].Steps[s.step].Call
	if c.Server != servicelog.API || !slices.ContainsFunc(log.Rows, func(r servicelog.Row) bool {
		route, cut := strings.CutSuffix(c.Command, "*") // the name of a call may lack the end of its path
		table := strings.ReplaceAll(r.Table, " ", ":")
		return r.Values[servicelog.KeyedColumn] != "" && (table == route || cut && strings.HasPrefix(table, route))
	}) {
		return nil
	}
	hold, prolong, other := atAnswer(send(replicas.Request, s.pair[0], a), c), move(replicas.APIConflict, a), send(replicas.Request, s.pair[1], b)
	summary := fmt.Sprintf("%s at [%s]", worklog.Tell(worklog.APIConflict, a, ""), c.Name)
	return []story{
		{replicas.APIConflict, s.pair, s.step, summary, []scenarios.Move{hold, prolong, other}, s.extra},
		{replicas.APIConflict, s.pair, s.step, summary + " after its connection ended", []scenarios.Move{hold, atAnswer(prolong, c), other}, s.extra},
	}
}

// dataFailsOver reports whether the second server has a replica. A failover after its first write would lose
// confirmed data, which no lock prevents.
func (p plan) dataFailsOver() bool {
	return slices.ContainsFunc(p.config.Pairs(), func(pair program.Pair) bool { return stage.IsData(pair.Primary) })
}

// connections returns a call for each connection whose end can matter before the nth call, if that one
// changes something: its own, and those that may hold the lock of a session.
func connections(calls servicelog.Calls, n int) (chosen servicelog.Calls) {
	if !changes(calls[n]) {
		return nil
	}
	for _, c := range slices.Backward(calls[:n+1].Where(func(c *servicelog.Call) bool { return !servicelog.IsCompanion(c.Copy) })) {
		if session := c.Role == servicelog.Locks && c.Lease == 0 || c.Protocol == ""; (session || c == calls[n]) && len(chosen.Beside(c)) == 0 {
			chosen = append(chosen, c)
		}
	}
	return chosen
}

func (p plan) bursts(i, j int) (all []story) {
	casts := []string{"AB", "BA"}
	if !p.config.IsService() {
		casts = casts[:1]
	} else if i == j && p.config.Records() { // its last unit has a meeting of its own
		casts = []string{"AB", "AA"}
	} else if i == j {
		casts = []string{"AB", "AA", "ABAB", strings.Repeat("AB", learn.Burst/2)}
	}
	for _, cast := range casts {
		s := story{theme: burst, pair: [2]int{i, j}, summary: fmt.Sprintf(p.config.Kind.Reword("%d requests at once"), len(cast))}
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
	if s.theme == queuedWork && s.step >= len(p.Requests[s.pair[0]].Steps) && s.moves[len(s.moves)-1] == send(replicas.Request, s.pair[1], b) {
		theme = halfway
	}
	held := log.Calls.Held()
	if theme == "" || theme == halfway && log.Fault() != "" || held == nil || s.step == 0 && !p.config.Kind.FindsWork() || !conflicts(held, p.Requests[s.pair[1]].Calls()) {
		return nil
	}
	calls, offset := p.stretchOf(s)
	rest := calls[s.step-offset:]
	before := s.moves[:slices.IndexFunc(s.moves, func(m scenarios.Move) bool { return m.Client == b })]
	second := send(replicas.Request, s.pair[1], b)
	if p.config.Kind.FindsWork() {
		second = move(replicas.Turn, b)
	}
	for n, c := range log.Calls.Of(b) {
		if c.Sent > held.HeldUntil || len(log.Requests) > 2 && c.Sent > log.Requests[2].Sent || c.Role == servicelog.Waits {
			break
		}
		polls := c.Number > 1 && !slices.ContainsFunc(p.Requests[s.pair[1]].Steps, func(step learn.Step) bool { return learn.PlaceOf(step.Call) == learn.PlaceOf(c) })
		if p.config.Kind.FindsWork() { // timers send calls too, and each of these stories takes seconds
			polls = polls || !p.Requests[0].Has(c) || c.Polled || !changes(c) || isPreamble(c)
		}
		if (n > 0 || p.config.Kind == servicelog.Worker) && !polls && conflicts(c, rest) {
			moves := append(slices.Clone(before), at(second, c), move(replicas.Resume, a))
			all = append(all, story{theme, s.pair, s.step, fmt.Sprintf("%s until B is at [%s]", s.summary, c.Name), moves, s.extra})
			if theme == lateHalf && mayCollide(held, c) { // without a fault, the bursts try this
				moves := append(slices.Clone(before), at(second, c), move(replicas.Collide, a))
				all = append(all, story{theme, s.pair, s.step, fmt.Sprintf("%s until B sends [%s] at the same moment", s.summary, c.Name), moves, s.extra})
			}
		}
	}
	return all
}

// mayCollide reports whether both writes may have a check of their own, which both can pass if they overlap.
func mayCollide(one, other *servicelog.Call) bool {
	return one.Server == other.Server && one.MayCheck() && other.MayCheck()
}
