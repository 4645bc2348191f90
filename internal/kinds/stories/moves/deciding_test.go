package moves

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/scenarios"
)

// lacks returns the first move of a story that the plan does not make in its situation, or nil. The moves are
// assumed to have the messages that the story disturbs.
func (p *Plan) lacks(sc *scenarios.Scenario) *scenarios.Move {
	n := p.starts[min(len(sc.Nodes), len(p.starts)-1)]
	seats := []int{0, 1, 2} // by client: of clients that are alike, the plan moves only the first
	for i, m := range sc.Moves {
		if n == nil {
			return &sc.Moves[i]
		}
		who := -1
		if client := slices.Index(sc.Clients, m.Client); client >= 0 {
			who = slices.IndexFunc([]int{0, 1, 2}, func(seat int) bool { return n.Alike(seat, seats[client]) })
			other := slices.Index(seats, who)
			seats[client], seats[other] = who, seats[client]
		}
		find := func(at scenarios.At) *edge {
			at.By = ""
			i := slices.IndexFunc(n.edges, func(e *edge) bool { return e.move.name == m.Name && e.who == who && e.at == at })
			return append([]*edge{nil}, n.edges...)[i+1]
		}
		e := find(scenarios.At{})
		if e != nil && m.At != (scenarios.At{}) {
			p.learnMessages(e, messagesUpTo(m.At, p.lock.Servers), callsUpTo(m.At, p.lock.Servers))
			e = find(m.At)
		}
		if e == nil {
			return &sc.Moves[i]
		}
		var rest []string
		for _, later := range sc.Moves[i+1:] {
			rest = append(rest, later.Name)
		}
		if slices.ContainsFunc(n.edges, func(x *edge) bool { return x.plain == e.plain && x.at == e.at && slices.Equal(x.sequel, rest) }) {
			return nil
		}
		n = e.to
	}
	return nil
}

func messagesUpTo(at scenarios.At, servers []string) (all []scenarios.Message) {
	for _, server := range servers {
		for n := 1; n <= max(1, at.Number); n++ {
			all = append(all, scenarios.Message{To: server, Command: at.Command, Number: n}, scenarios.Message{From: server, Command: at.Command, Number: n})
		}
	}
	return all
}

// Only the gate plays whole searches. This test shows without servers that each search still has the story that it needs.
func TestThePlanHasTheDecidingStoryOfEachBrokenLock(t *testing.T) {
	files, _ := filepath.Glob("../../../../lab/gate/testdata/deciding/*.yaml")
	if len(files) < 50 {
		t.Fatalf("only %d deciding stories", len(files))
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		sc, invalid := scenarios.Load(file)
		if err != nil || invalid != nil {
			t.Fatal(err, invalid)
		}
		if len(sc.Moves) == 0 || ProgramOf(sc) != nil { // one of the suite's named scenarios, or drawn beside the plan
			continue
		}
		var l Lock
		if err := json.NewDecoder(strings.NewReader(strings.TrimPrefix(string(text), "# "))).Decode(&l); err != nil {
			t.Fatal(file, err)
		}
		l.Can = append(l.Can, sc.Assume...)
		l.OneService = slices.ContainsFunc(sc.Moves, func(m scenarios.Move) bool { return m.At.To+m.At.From == scenarios.AnyServer })
		if m := NewPlan(l, 1).lacks(sc); m != nil {
			t.Errorf("%s:%d: the plan lacks the move %s", file, m.Line, m)
		}
	}
}
