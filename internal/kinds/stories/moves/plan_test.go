package moves

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/stage"
	_ "github.com/lockcheck/lockcheck/nemesis/network"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func lockWith(capabilities string) Lock {
	l := Lock{Can: strings.Fields(capabilities), Servers: []string{"s1", "s2", "s3"}, Quorum: true}
	for _, use := range Faults() {
		l.Faults = append(l.Faults, fault{use.Fault, use.On[0] == onServers}.id())
	}
	return l
}

// perfect returns the trace of a lock that does what the plan expects, with a GET and a SET in each move.
func perfect(s *Story) *Trace {
	t := &Trace{}
	for _, e := range s.edges {
		made := Made{Pair: e.plain.name}
		for _, command := range []string{"GET", "SET"} {
			made.Messages = append(made.Messages, scenarios.Message{To: "s1", Command: command, Number: 1}, scenarios.Message{From: "s1", Command: command, Number: 1})
		}
		t.Moves = append(t.Moves, made)
		for _, name := range e.sequel {
			t.Moves = append(t.Moves, Made{Pair: name})
		}
	}
	return t
}

// playAll plays a plan to its end, and returns the stories.
func playAll(t *testing.T, p *Plan, play func(*Story) *Trace) (all []*scenarios.Scenario) {
	t.Helper()
	for s := p.Next(reports.Narrow); s != nil; s = p.Next(reports.Narrow) {
		if all = append(all, p.Scenario(s)); len(all) > 20000 {
			t.Fatal("the plan does not end")
		}
		p.Learn(s, play(s))
	}
	return all
}

func TestDelicateMovesGetTheirShortestStoryAndInRealTimeALongLease(t *testing.T) {
	want := []string{"A try, A evict", "A try-shared, B try-shared, A die-sharing"}
	for seed := range int64(4) {
		l := lockWith("lease keepalive shared")
		l.Virtual = seed == 0
		var got []string
		for _, sc := range playAll(t, NewPlan(l, seed), perfect) {
			delicate := find(sc.Moves[len(sc.Moves)-1].Name).delicate
			if delicate {
				got = append(got, strings.Trim(strings.ReplaceAll(fmt.Sprintf("%q", sc.Moves), `" "`, ", "), `["]`))
			}
			if (sc.TTL.Time > 0) != (delicate && !l.Virtual || Withholds(sc)) {
				t.Fatalf("seed %d: wrong minimum lease %v for the moves %v", seed, sc.TTL.Time, sc.Moves)
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("seed %d: got %q", seed, got)
		}
	}
}

func TestEachSeedCoversTheSamePairsWithOtherStories(t *testing.T) {
	var pairs, stories [3][]string
	for i, seed := range []int64{1, 1, 2} {
		p := NewPlan(lockWith("lease renew wait"), seed)
		for _, sc := range playAll(t, p, perfect) {
			stories[i] = append(stories[i], string(scenarios.MovesFile(sc)))
		}
		if c := p.Coverage(); c.Covered != c.Planned || c.Unreachable > 0 || len(c.Missing) > 0 {
			t.Errorf("seed %d: %+v", seed, c)
		}
		pairs[i] = slices.Sorted(maps.Keys(p.pairs))
	}
	if !slices.Equal(stories[0], stories[1]) || slices.Equal(stories[0], stories[2]) {
		t.Error("the stories must depend on the seed, and on nothing else")
	}
	if !slices.Equal(pairs[0], pairs[2]) {
		t.Errorf("one seed has %d pairs, and another %d", len(pairs[0]), len(pairs[2]))
	}
}

func TestPlansHaveEachMoveAndOnlyThoseOfTheLock(t *testing.T) {
	made := map[string]bool{BeginAgain: true, RandomProgram: true, PauseThread: true, "take-hundreds": true, "pass-on": true, "work-beside": true} // only story files have these
	for _, capabilities := range []string{"", "lease", "wait lease renew check reentrant actors durable", "wait lease keepalive shared shutdown cancel block", "wait lease keepalive lost durable"} {
		l := lockWith(capabilities)
		l.Replication = stage.Replication{Members: l.Servers[:2], Streams: true}
		l.Ends, l.Evicts = true, true
		for _, sc := range playAll(t, NewPlan(l, 1), perfect) {
			sc.TTL = Opening().TTL
			parsed, err := scenarios.Parse("story", scenarios.MovesFile(sc))
			if err == nil {
				err = Check(parsed)
			}
			if err != nil {
				t.Fatalf("%v\n%s", err, scenarios.MovesFile(sc))
			}
			for i, m := range sc.Moves {
				if m.Line = parsed.Moves[i].Line; m != parsed.Moves[i] {
					t.Fatalf("%v was read as %v", m, parsed.Moves[i])
				}
				if needs := find(m.Name).needs; needs != "" && !l.can(needs) || len(sc.Nodes) > 0 && !l.can(client.CanActors) {
					t.Fatalf("a lock with %q has the story\n%s", capabilities, parsed.Source)
				}
				made[m.Name], made[m.At.Fault], made["overtaken by "+m.At.Doing] = true, true, true
			}
		}
	}
	for _, m := range table {
		if !made[m.name] || m.overtakes && !made["overtaken by "+m.name] {
			t.Errorf("no plan has the move %s", m.name)
		}
	}
	for _, k := range faultsAtMessages() {
		if !made[k.Name] {
			t.Errorf("no plan has the fault %s at a message", k.Name)
		}
	}
}

func TestAPlanDoesWithoutWhatNeverHappens(t *testing.T) {
	p := NewPlan(lockWith("lease"), 1)
	playAll(t, p, func(s *Story) *Trace {
		trace := perfect(s)
		if i := slices.IndexFunc(s.edges, func(e *edge) bool { return e.move.name == "freeze" }); i >= 0 && i+1 < len(s.edges) {
			trace.Moves[i+1].Pair = "another situation"
		}
		return trace
	})
	if c := p.Coverage(); c.Covered != c.Planned || c.Unreachable == 0 {
		t.Errorf("%+v", c)
	}
	for name, pair := range p.pairs {
		if pair.covered == strings.Contains(name, "frozen") && pair.move != "overtaking" {
			t.Errorf("%s: covered is %v", name, pair.covered)
		}
	}
}

func TestStoriesThatProveNothingLeaveTheirPairsMissing(t *testing.T) {
	p := NewPlan(lockWith("lease"), 1)
	for s := p.Next(reports.Narrow); s != nil; s = p.Next(reports.Narrow) {
		if s.edges[len(s.edges)-1].move.name == "race" {
			p.Drop(s)
		} else {
			p.Learn(s, perfect(s))
		}
	}
	if c := p.Coverage(); len(c.Missing) != 1 || c.Missing["race"] != c.Planned-c.Covered {
		t.Errorf("%+v", c)
	}
}

func TestALongerSearchNeverRunsOutOfStories(t *testing.T) {
	p := NewPlan(Lock{Servers: []string{"s1"}}, 1)
	playAll(t, p, perfect)
	gate := p.Coverage().Covered
	for range mostWeight {
		p.Extend()
		playAll(t, p, perfect)
	}
	if p.Extend(); p.Next(reports.Narrow) == nil || p.Coverage().Covered <= gate {
		t.Errorf("the gate covers %d pairs, and a longer search %+v", gate, p.Coverage())
	}
}

func TestMistakesInMoves(t *testing.T) {
	for move, want := range map[string]string{
		"{client: A, move: tri}":                                        `unknown move "tri"`,
		"{move: try}":                                                   `Add "client"`,
		"{client: A, move: outlast}":                                    `leave out "client"`,
		"{client: D, move: try}":                                        "only the first 3 clients",
		"{client: E, move: try}":                                        `unknown client "E"`,
		"{client: A, move: try, fault: reset}":                          "name one of them",
		"{client: A, move: try, to: s}":                                 `Name one of "fault" and "overtaken_by"`,
		"{client: A, move: try, to: s, overtaken_by: B}":                "belong together",
		"{client: A, move: try, to: s, overtaken_by: A, doing: try}":    "cannot overtake itself",
		"{client: A, move: try, to: s, overtaken_by: B, doing: freeze}": `cannot overtake with the move "freeze"`,
		"{client: A, move: try, to: s, fault: restart}":                 `fault "restart" cannot begin`,
		"{client: A, move: freeze, to: s, fault: reset}":                "cannot be disturbed",
	} {
		sc, err := scenarios.Parse("file", []byte("name: x\nclients: [A, B, C, D]\nmoves:\n  - "+move))
		if err == nil {
			err = Check(sc)
		}
		if err == nil || !strings.HasPrefix(err.Error(), "file:4: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", move, err, want)
		}
	}
}

func TestStoriesThatTakeLessComeFirst(t *testing.T) {
	p, last := NewPlan(lockWith("lease renew wait"), 1), reports.NoFault
	p.FitInto(0)
	seen := map[string]reports.Gravity{}
	playAll(t, p, func(s *Story) *Trace {
		if s.Takes < last && s.edges[len(s.edges)-1].at == (scenarios.At{}) { // the plan learns messages as it goes
			t.Errorf("%v takes %v, and comes after a story that takes %v", p.Scenario(s).Moves, s.Takes, last)
		}
		last = max(last, s.Takes)
		for _, e := range s.edges {
			if name := e.move.name + " " + e.at.Fault; e.takes > s.Takes {
				t.Errorf("%v takes more than %v", p.Scenario(s).Moves, s.Takes)
			} else if _, ok := seen[name]; !ok {
				seen[name] = s.Takes
			}
		}
		return perfect(s)
	})
	for name, want := range map[string]reports.Gravity{
		"release-again ": reports.NoFault, "keep ": reports.NoFault, "die ": reports.OrdinaryFault, "start-cut-off ": reports.OrdinaryFault,
		"try reset": reports.OrdinaryFault, "forget ": reports.LongDelay, "try pause": reports.LongDelay,
	} {
		if got, ok := seen[name]; !ok || got != want {
			t.Errorf("%s first comes in a story that takes %v, want %v", name, got, want)
		}
	}
}

func TestEachThemeGetsAStoryBeforeAnyGetsASecond(t *testing.T) {
	p := NewPlan(lockWith("lease renew wait"), 1)
	p.FitInto(0)
	for {
		var untold []*edge
		best := path{takes: reports.Narrow}
		for _, n := range p.reach() {
			for _, e := range n.edges {
				if *e.pair.told || e.withholds() {
					continue
				}
				if untold = append(untold, e); e.path().better(best) {
					best = e.path()
				}
			}
		}
		if len(untold) == 0 {
			return
		}
		s := p.Next(reports.Narrow)
		if s.Takes >= best.takes && !slices.ContainsFunc(untold, func(e *edge) bool { return e.path() == best && slices.Contains(s.edges, e) }) {
			t.Fatalf("%v comes before a new theme with the path %+v", p.Scenario(s).Moves, best)
		}
		p.Learn(s, perfect(s))
	}
}

func TestALateMoveCoversNothing(t *testing.T) {
	p := NewPlan(lockWith("lease"), 1)
	playAll(t, p, func(s *Story) *Trace {
		trace := perfect(s)
		for i, e := range s.edges {
			trace.Moves[i].Late = e.move.name == "start"
		}
		return trace
	})
	for name, pair := range p.pairs {
		if pair.covered && pair.move == "start" {
			t.Errorf("%s is covered", name)
		}
	}
	if c := p.Coverage(); c.Missing["start"] == 0 || c.Unreachable > 0 {
		t.Errorf("%+v", c)
	}
}

func TestAFailedRenewalLeavesTimeForARetry(t *testing.T) {
	p := NewPlan(Lock{Can: []string{"lease", "keepalive"}, Servers: []string{"a"}, Faults: []string{reset.id()}}, 1)
	call := Call{Errors: []string{"LOADING"}}
	call.To = "a"
	for _, n := range p.reach() {
		for _, e := range n.edges {
			p.learnMessages(e, []scenarios.Message{{To: "a"}}, []Call{call})
		}
	}
	leases := map[string]time.Duration{}
	for s := p.Next(reports.LongDelay); s != nil; s = p.Next(reports.LongDelay) {
		if last := s.edges[len(s.edges)-1]; last.at.Error != "" {
			leases[last.move.name] = p.Scenario(s).TTL.Time
		}
	}
	if leases["keep"] != LongLease || leases["release"] != 0 {
		t.Errorf("the stories with errors have the minimum leases %v", leases)
	}
}

func TestOnlyANewCallIsWithheldAfterAnExpiry(t *testing.T) {
	p := NewPlan(Lock{Can: []string{"lease"}, Servers: []string{"a"}, Faults: []string{"latency"}}, 1)
	get := scenarios.Message{To: "a", Command: "GET", Number: 1}
	set := scenarios.Message{To: "a", Command: "SET", Number: 1}
	for _, n := range p.reach() {
		messages := []scenarios.Message{set}
		if slices.ContainsFunc(n.Seats[:], func(a ideal.Seat) bool { return a.Grip.Lost() }) {
			messages = []scenarios.Message{get, set}
		}
		for _, e := range n.edges {
			if e.move.name == "try" {
				p.learnMessages(e, messages, nil)
			}
		}
	}
	var withheld []string
	for s := p.Next(reports.Narrow); s != nil; s = p.Next(reports.Narrow) {
		if last := s.edges[len(s.edges)-1]; last.withholds() {
			withheld = append(withheld, last.at.Command)
		}
	}
	if want := []string{"SET", "GET"}; !slices.Equal(withheld, want) {
		t.Errorf("the plan withholds %v, want %v", withheld, want)
	}
}

func TestEachCallIsWithheldFirstAndAgainOnlyIfItsClientNeverGaveUp(t *testing.T) {
	p := NewPlan(lockWith("lease wait"), 1)
	opening := perfect(&Story{edges: p.starts[0].edges[:1]})
	p.LearnOpening(opening)
	play := func(s *Story) *Trace {
		trace, last := perfect(s), s.edges[len(s.edges)-1]
		if last.withholds() && last.move.name == "release" {
			trace.Timeouts = []Timeout{{Reaction: StillWaited}}
		}
		return trace
	}
	all := playAll(t, p, play)
	if !Withholds(all[0]) || all[0].TTL.Time != 14*time.Second {
		t.Errorf("the first story is %v, with a lease of %v", all[0].Moves, all[0].TTL)
	}
	withheld := slices.DeleteFunc(all, func(sc *scenarios.Scenario) bool { return !Withholds(sc) })
	abandoned := 0
	for _, sc := range withheld {
		if last := sc.Moves[len(sc.Moves)-1]; last.Name == "wait-once" && last.At.From != "" {
			abandoned++
		}
	}
	if abandoned != 2 {
		t.Errorf("%d stories end with a waiter that misses one of its two answers", abandoned)
	}
	if len(withheld)-abandoned != 8 {
		t.Errorf("%d stories withhold the four messages of an acquire and a release", len(withheld))
	}
	p.WaitLonger(2 * time.Minute)
	again := playAll(t, p, play)
	if len(again) != 4 || again[0].Moves[1].Name != "release" || again[0].TTL.Time != 40*time.Second {
		t.Errorf("%d stories wait longer: %v", len(again), again)
	}
}

// A library may clean up after a dead waiter in only one form of its wait.
func TestAWaitWithoutALimitReplacesNoOtherWait(t *testing.T) {
	deaths := map[string]bool{} // by the move that the client has made just before
	for _, sc := range playAll(t, NewPlan(lockWith("lease wait block"), 1), perfect) {
		last := map[string]string{}
		for _, m := range sc.Moves {
			if m.Name == "die" {
				deaths[last[m.Client]] = true
			}
			last[m.Client] = m.Name
		}
	}
	if !deaths["wait"] || !deaths["block"] {
		t.Errorf("clients die only after %v", deaths)
	}
	l := lockWith("wait block")
	if r := l.waitFor("k", false, time.Second); r.Block || r.Wait != 1000 {
		t.Errorf("a wait with a limit is %+v", r)
	}
	if r := l.blockFor("k", false, time.Second); !r.Block {
		t.Errorf("a wait without a limit is %+v", r)
	}
}
