package checker

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// For each lock that the quick check clears, judging every hold must give the
// same result and find nothing.
func TestQuickCheck(t *testing.T) {
	clear, mixed, all := 0, 0, 0
	same := func(h *history.History, o Options) {
		t.Helper()
		all++
		run := o.read(h)
		glances := holds.QuickCheck(run, func(*history.Op) {})
		if slices.ContainsFunc(glances, func(g holds.Glance) bool { return !g.Suspect }) {
			clear++
			if slices.ContainsFunc(glances, func(g holds.Glance) bool { return g.Suspect }) {
				mixed++
			}
		}
		quick, full := &results{Run: run, options: o}, &results{Run: run, options: o}
		quick.examine(glances)
		full.examine(slices.Repeat([]holds.Glance{{Suspect: true}}, len(glances)))
		if got, want := quick.verdicts(), full.verdicts(); !reflect.DeepEqual(got, want) {
			t.Fatalf("the quick check says\n%s\njudging every hold says\n%s\n%s", reasonsOf(&Report{Properties: got}), reasonsOf(&Report{Properties: want}), dump(h))
		}
		if got, want := quick.notes.list(), full.notes.list(); !reflect.DeepEqual(got, want) {
			t.Fatalf("the quick check finds\n%v\njudging every hold\n%v\n%s", got, want, dump(h))
		}
	}
	rng := rand.New(rand.NewPCG(5, 5))
	for i := range 10_000 {
		o := Options{Grace: 3, Bound: 0}
		if i%2 == 0 {
			o.Bound = 10
		}
		h := random(rng)
		if i%4 == 0 {
			h = mergeHistories(h, random(rng))
		}
		same(h, o)
	}
	for seed := range uint64(1000) {
		c := simulation{Seed: seed, Ops: 60, Clients: 2 + int(seed%5), Keys: 1 + int(seed/2%3), Try: seed%3 == 0}
		if seed%2 == 0 {
			c.TTL, c.Renew, c.Deadline = simulatedLease, seed%4 == 0, seed%8 < 3
		}
		c.Tokens = seed%5 < 3
		c.Writes = c.Tokens && seed%5 < 2
		if seed%7 == 0 {
			c.Unknown = 0.05
		}
		if seed%11 < 6 {
			c.Flaw = Flaw(1 + seed%11)
		}
		same(simulate(c), Options{Bound: 500_000})
	}
	if clear < all/100 || mixed < all/200 {
		t.Errorf("of %d histories only %d had locks that were cleared quickly, %d besides others", all, clear, mixed)
	}
	t.Logf("of %d histories %d had locks that were cleared quickly, %d besides others", all, clear, mixed)
}

// mergeHistories merges two histories with different processes and locks.
func mergeHistories(x, y *history.History) *history.History {
	h := &history.History{Values: x.Values, Errors: x.Errors, Terms: slices.Concat(x.Terms, y.Terms), Events: x.Events + y.Events}
	for i, part := range []*history.History{x, y} {
		processes, keys, terms := int32(len(h.Processes)), int32(len(h.Keys)), int32(i*len(x.Terms))
		h.Processes = append(h.Processes, part.Processes...)
		for _, k := range part.Keys {
			h.Keys = append(h.Keys, fmt.Sprint(k, i))
		}
		for _, op := range part.Ops {
			op.Process, op.Key = op.Process+processes, op.Key+keys
			if op.Term > 0 {
				op.Term += terms
			}
			h.Ops = append(h.Ops, op)
		}
		for _, n := range part.Notices {
			n.Process, n.Key = n.Process+processes, n.Key+keys
			h.Notices = append(h.Notices, n)
		}
	}
	slices.SortStableFunc(h.Ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortStableFunc(h.Notices, func(a, b history.Notice) int { return cmp.Compare(a.Time, b.Time) })
	return h
}
