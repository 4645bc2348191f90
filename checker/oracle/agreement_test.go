package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"golang.org/x/tools/txtar"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/opinion"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

func runOf(h *history.History, o checker.Options) *evidence.Run {
	return evidence.Read(h, evidence.Options{
		Model: o.Model, TTL: o.TTL, Drift: o.Drift, Strict: o.Convention == checker.FailedIgnored,
		Grace: int64(cmp.Or(o.Grace, checker.DefaultGrace)), Bound: int64(o.Bound),
	})
}

// specOf returns a lock as the specification reads it.
func specOf(r *evidence.Run, key int32) *spec.Lock {
	var ops []*history.Op
	for i := range r.Ops {
		if r.Ops[i].Key == key {
			ops = append(ops, &r.Ops[i])
		}
	}
	return spec.Read(r, key, ops, slices.DeleteFunc(slices.Clone(r.Notices), func(n history.Notice) bool { return n.Key != key }))
}

func porcupineFinds(l *spec.Lock, q opinion.Question) bool {
	return opinion.Ask(l, q, history.Never).Decide(time.Now().Add(time.Hour)) == porcupine.Illegal
}

// breaches has a line for each violation that two checkers can be asked about, by the rule or the property that it breaks.
type breaches map[string][]string

// add adds a violation. The fast checker joins a grant with its renewals, and the specification does not. So they name the
// same operation only for an overlap that begins with a fresh grant.
func (b breaches) add(l *spec.Lock, v spec.Violation) {
	line := ""
	switch v.Rule {
	case spec.Overlap, spec.HeldWhileCut, spec.UsedUp:
		b["overlap of beliefs"] = []string{""}
		if !slices.ContainsFunc(l.Grants, func(g *spec.Grant) bool { return g.Op == v.Op && g.Fresh() }) {
			return
		}
		line = fmt.Sprint(v.Op.Index)
	case spec.BrokenLease, spec.TokenOrder, spec.StaleWrite, spec.CorruptData, spec.ForeignRelease:
	case spec.UnnoticedLoss:
		line = fmt.Sprint(v.Span)
	default:
		line = fmt.Sprint(v.Op.Index, v.Span)
	}
	b[string(v.Rule)] = slices.Compact(slices.Sorted(slices.Values(append(b[string(v.Rule)], line))))
}

// differences returns, by rule, how the fast checker, the specification and porcupine differ on a history. It counts the
// broken rules in broken.
func differences(h *history.History, o checker.Options, broken map[string]int) map[string]string {
	r := runOf(h, o)
	all := map[string]string{}
	bySpec := map[string]bool{} // the properties, before any excuse
	for batch := range holds.Read(r, func(int32) bool { return true }) {
		for _, k := range batch {
			l := specOf(r, k.Key)
			want := breaches{}
			for _, v := range l.Violations() {
				want.add(l, v)
				bySpec[v.Rule.Property()] = true
			}
			for rule := range want {
				broken[rule]++
			}
			compareFast(k, l, want, all)
			comparePorcupine(l, want, all)
		}
	}
	for _, v := range (spec.Client{Run: r}).Violations() {
		bySpec[v.Rule.Property()] = true
		broken[string(v.Rule)]++
	}
	byModelAlone := r.Shared() && !r.Watched && r.Stated == 0
	if len(all) > 0 || byModelAlone {
		return all
	}
	o.NoSecondOpinion = false // a disagreement crashes the test
	for _, p := range checker.Check(h, o).Properties {
		if found := p.Verdict == checker.Violated || p.Excuses != ""; found != bySpec[p.Name] {
			all["verdict on "+p.Name] = fmt.Sprintf("the specification says %v; the verdict is %s", bySpec[p.Name], says(&p))
		}
	}
	return all
}

func compareFast(k *holds.Lock, l *spec.Lock, want breaches, all map[string]string) {
	found := find.Violations(k, find.Options{
		Doubted: func(spec.Rule) bool { return false },
		Search:  func(*holds.Lock) (kept, decided bool) { return !porcupineFinds(l, opinion.Leases), true },
	})
	got := breaches{string(spec.CorruptData): want[string(spec.CorruptData)]} // package checker judges that itself
	for _, v := range found.Violations {
		got.add(l, v.Violation)
	}
	for _, rule := range slices.Concat(slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(got))) {
		if !slices.Equal(got[rule], want[rule]) {
			all[rule] = fmt.Sprintf("the specification finds %q, the fast checker %q", want[rule], got[rule])
		}
	}
}

func comparePorcupine(l *spec.Lock, want breaches, all map[string]string) {
	tokens := opinion.TokensInLeases
	if l.Shared() || want[string(spec.BrokenLease)] != nil {
		tokens = opinion.Tokens
	}
	questions := map[string]opinion.Question{"overlap of beliefs": opinion.Beliefs, string(spec.BrokenLease): opinion.Leases}
	if l.Permits() == 1 {
		questions[string(spec.TokenOrder)] = tokens
	}
	for rule, q := range questions {
		if found := porcupineFinds(l, q); found != (want[rule] != nil) {
			all["porcupine on "+rule] = fmt.Sprintf("porcupine says %v", found)
		}
	}
}

// shrinkSketch removes the lines and the words of a sketch without which it still meets a condition.
func shrinkSketch(text string, condition func(string) bool) string {
	lines := strings.Split(text, "\n")
	for again := true; again; {
		again = false
		for i := len(lines) - 1; i >= 0; i-- {
			if fewer := slices.Delete(slices.Clone(lines), i, i+1); condition(strings.Join(fewer, "\n")) {
				lines, again = fewer, true
			}
		}
	}
	return strings.Join(lines, "\n")
}

// disagreements returns, for each rule on which the three differ, a shrunk history that shows it.
func disagreements(text string, broken map[string]int) (all []string) {
	differ := func(text string, broken map[string]int) map[string]string {
		h, o := parseSketch(text)
		return differences(h, o, broken)
	}
	for rule := range differ(text, broken) {
		small := shrinkSketch(text, func(less string) bool {
			return strings.Contains(less, "-") && differ(less, map[string]int{})[rule] != ""
		})
		all = append(all, fmt.Sprintf("%s: %s\n%s", rule, differ(small, map[string]int{})[rule], small))
	}
	return all
}

// The seeds that CI draws do not reach the histories of this archive.
func TestAllThreeAgreeOnRareHistories(t *testing.T) {
	archive, err := txtar.ParseFile("testdata/rare.txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range archive.Files {
		for _, difference := range disagreements(strings.TrimSpace(string(file.Data)), map[string]int{}) {
			t.Errorf("%s: %s", file.Name, difference)
		}
	}
}

// TestAllThreeAgree compares the fast checker, the specification and porcupine on wild histories.
func TestAllThreeAgree(t *testing.T) {
	n := oracleHistories(t, 20_000)
	broken := map[string]int{}
	failures := 0
	for seed := uint64(0); seed < n && failures < 20; seed++ {
		for _, difference := range disagreements(wildSketch(seed), broken) {
			t.Errorf("seed %d, %s", seed, difference)
			failures++
		}
	}
	t.Logf("the locks on which each rule is broken: %v", broken)
	for _, rule := range spec.Rules {
		if broken[string(rule)] == 0 && n >= 20_000 {
			t.Errorf("no history breaks the rule %q", rule)
		}
	}
}
