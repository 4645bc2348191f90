package plan

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

var programs = flag.Int("programs", 400, "how many pairs of programs the test of the reduced plan generates")

// learnPrograms makes the serial runs of some programs, and returns their outcomes too.
func learnPrograms(all ...[]instruction) (k learn.Knowledge, serial map[string]bool) {
	k.Start = time.Second
	serial = map[string]bool{}
	var logs [][]int
	for _, one := range all {
		s := newMemoryStore(one)
		s.finish()
		profile := learn.Profile{After: map[int]learn.Succession{}}
		for _, c := range s.calls {
			profile.Steps = append(profile.Steps, learn.Step{Call: c})
		}
		k.Requests = append(k.Requests, profile)
		logs = append(logs, s.logValues())
	}
	for i := range all {
		for j := range all {
			s := newMemoryStore(all[i], all[j])
			s.finish()
			serial[s.outcome([2]int{i, j})] = true
			addsUp := slices.Equal(s.logValues(), slices.Sorted(slices.Values(slices.Concat(logs[i], logs[j]))))
			k.Requests[j].After[i] = learn.Succession{Calls: s.calls.Of(b), OwnRows: map[string]bool{"log": addsUp}}
		}
	}
	return k, serial
}

func placeOf(m scenarios.Move) servicelog.Place {
	return servicelog.Place{Server: m.At.To, Command: m.At.Command, Number: m.At.Number}
}

// playInMemory plays an overtaking or a halfway story as the executor does.
func playInMemory(all [][]instruction, story Story) *memoryStore {
	s := newMemoryStore(all[story.Pair[0]], all[story.Pair[1]])
	first := s.clients[0]
	second := s.clients[1]
	first.run(placeOf(story.Moves[0]))
	second.run(placeOf(story.Moves[1]))
	first.release()
	first.run(servicelog.Place{})
	if story.Theme == Halfway {
		second.release()
	}
	second.run(servicelog.Place{})
	s.finish()
	return s
}

// search returns the outcomes of a plan that no serial run has, each with a story, and the number of played stories.
func search(all [][]instruction, whole bool, o Options) (found map[string]string, played int) {
	k, serial := learnPrograms(all...)
	p := New(&program.Config{Service: program.Service{Requests: []string{"POST /"}}, Faults: []string{"overtake"}}, k)
	p.Whole = whole
	q := NewQueue(p, Round{}, o)
	found = map[string]string{}
	for story, ok := q.Take(); ok; story, ok = q.Take() {
		q.Done(story)
		if story.Theme != Overtake && story.Theme != Halfway {
			continue
		}
		played++
		s := playInMemory(all, story)
		if outcome := s.outcome(story.Pair); !serial[outcome] {
			found[outcome] = fmt.Sprint(story.Pair, story.Step, " ", story.Summary, story.Moves[1].At.Number)
		}
		log := &servicelog.Log{Calls: s.calls}
		q.Add(p.FollowUps(story, log))
		q.Prune(story, log)
	}
	return found, played
}

func TestTheReducedPlanHasAllOutcomesOfTheFullOne(t *testing.T) {
	var playedFull, playedReduced, outcomes, failures int
	for seed := range uint64(*programs) {
		r := rand.New(rand.NewPCG(seed, 0))
		all := [][]instruction{generateProgram(r), generateProgram(r)}
		full, n := search(all, true, Options{})
		reduced, m := search(all, false, Options{})
		playedFull += n
		playedReduced += m
		outcomes += len(full)
		for _, outcome := range slices.Sorted(maps.Keys(full)) {
			if reduced[outcome] == "" {
				t.Errorf("seed %d: the reduced plan misses %s\nof %s\nin %v\nand %v", seed, outcome, full[outcome], all[0], all[1])
				failures++
				break
			}
		}
		if failures > 5 {
			return
		}
	}
	t.Logf("%d of %d stories have found all %d outcomes", playedReduced, playedFull, outcomes)
	if 2*outcomes < *programs || 2*playedReduced > playedFull {
		t.Error("the programs have too few races, or the plan is hardly reduced")
	}
}

func TestABudgetAddsTheImpliedStories(t *testing.T) {
	at := cell{table: "x"}
	all := [][]instruction{{{verb: "read", cell: cell{table: "y"}}, {verb: "read", cell: at}, {verb: "sum", cell: cell{table: "y"}}, {verb: "write", cell: at, operand: 1}}}
	_, full := search(all, true, Options{})
	_, usual := search(all, false, Options{})
	_, withBudget := search(all, false, Options{HasBudget: true})
	if usual != 1 || withBudget < full {
		t.Errorf("the usual plan has %d stories, and a budget %d of %d", usual, withBudget, full)
	}
}

// The companion "inventory" reads and lowers the stock for both requests. So B's own calls lack the rival's write.
func TestAHoldInACompanionOfBothRequestsStandsOnlyForItself(t *testing.T) {
	request := func(copyName string, at int64) servicelog.Calls {
		calls := callsOf("UPDATE reservations; SELECT stock; UPDATE stock; UPDATE orders")
		for n, sender := range []string{copyName, "inventory", "inventory", copyName} {
			calls[n].Copy = sender
			calls[n].Command = fmt.Sprint("call ", n)
			calls[n].Sent += at
			calls[n].Answered = calls[n].Sent
		}
		return calls
	}
	var profile learn.Profile
	for _, c := range request(a, 0) {
		profile.Steps = append(profile.Steps, learn.Step{Call: c})
	}
	p := New(&program.Config{Service: program.Service{Requests: []string{"POST /"}}}, learn.Knowledge{Requests: []learn.Profile{profile}})
	held := request(a, 0)
	held[2].HeldUntil = 20
	held[2].Answered = 21
	held[3].Sent = 22
	held[3].Answered = 22
	log := &servicelog.Log{Calls: slices.Concat(held[:3], request(b, 10), held[3:])}

	class, ok := p.ClassOf(Story{Theme: Overtake, Step: 2}, log)
	if !ok || class.contain(1) || !class.contain(2) || class.contain(3) {
		t.Errorf("the hold between the read and the write stands for %+v (%v)", class, ok)
	}
}
