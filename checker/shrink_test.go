package checker

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// sections makes a valid history of n operations on one lock. Clients take
// turns, and read and write a register that only they change. unknown is the
// share of releases with an unknown outcome. As many acquires get no answer and
// were never granted.
func sections(n, clients int, unknown float64, seed uint64) *history.History {
	r := rand.New(rand.NewPCG(seed, 5))
	h := &history.History{Keys: []string{"k"}, Errors: []string{""}, Terms: []history.Term{{}}}
	for i := range clients {
		h.Processes = append(h.Processes, fmt.Sprintf("c%d", i))
	}
	now, event, token := int64(0), int32(0), int64(0)
	invoke := func(p int, k history.Kind, value int32) int {
		now += 1 + r.Int64N(1000)
		h.Ops = append(h.Ops, history.Op{Kind: k, Process: int32(p), Call: now, Ret: history.Never, Index: event, RetIndex: -1, Value: value})
		event++
		return len(h.Ops) - 1
	}
	ok := func(i int) *history.Op {
		now += 1 + r.Int64N(1000)
		o := &h.Ops[i]
		o.Ret, o.RetIndex, o.Outcome = now, event, history.Done
		event++
		return o
	}
	value := func(v int) int32 {
		for len(h.Values) <= v {
			h.Values = append(h.Values, fmt.Sprint(len(h.Values)))
		}
		return int32(v)
	}
	for v := 0; len(h.Ops) < n; {
		p := r.IntN(clients)
		if r.Float64() < unknown {
			invoke(p, history.KindAcquire, -1)
			continue
		}
		token++
		a := ok(invoke(p, history.KindAcquire, -1))
		a.Token, a.HasToken = token, true
		ok(invoke(p, history.KindRead, value(v)))
		v++
		ok(invoke(p, history.KindWrite, value(v)))
		rel := invoke(p, history.KindRelease, -1)
		if r.Float64() >= unknown {
			ok(rel)
		}
	}
	h.Events = int64(event)
	return h
}

// doubleGrant lets another client in between the write and the release of the
// middle section of h. That client behaves like the others.
func doubleGrant(h *history.History) (first, second string) {
	mid := len(h.Ops) / 2
	for h.Ops[mid].Kind != history.KindWrite {
		mid++
	}
	w := h.Ops[mid]
	var gap []int64 // unused instants after the write and before the release
	for t := w.Ret + 1; len(gap) < 4; t++ {
		gap = append(gap, t)
	}
	const room = 100
	for i := range h.Ops { // make room for the events
		o := &h.Ops[i]
		if o.Call > w.Ret {
			o.Call += room
			o.Index += 4
		}
		if o.Ret > w.Ret && o.Ret < history.Never {
			o.Ret += room
			o.RetIndex += 4
		}
	}
	other := (w.Process + 1) % int32(len(h.Processes))
	e := w.RetIndex + 1
	extra := []history.Op{
		{Kind: history.KindAcquire, Process: other, Call: gap[0], Ret: gap[1], Index: e, RetIndex: e + 1, Outcome: history.Done, Value: -1},
		{Kind: history.KindRelease, Process: other, Call: gap[2], Ret: gap[3], Index: e + 2, RetIndex: e + 3, Outcome: history.Done, Value: -1},
	}
	h.Ops = slices.Insert(h.Ops, mid+1, extra...)
	h.Events += 4
	return h.Processes[w.Process], h.Processes[other]
}

func TestShrinkDoubleGrant(t *testing.T) {
	size := map[string]int{Mutex: 100_000, Linearizable: 5_000}
	if testing.Short() {
		size[Mutex] = 10_000
	}
	for _, property := range []string{Mutex, Linearizable} {
		for _, unknown := range []float64{0, 0.1} {
			t.Run(fmt.Sprintf("%s, unknown %v", property, unknown), func(t *testing.T) {
				h := sections(size[property], 20, unknown, 1)
				a, b := doubleGrant(h)
				start := time.Now()
				s, err := Shrink(h, Options{Model: "mutex", Timeout: patient}, property)
				if err != nil {
					t.Fatal(err)
				}
				t.Logf("%v, %d checks, %d of %d sections: %s", time.Since(start), s.Checks, s.Sections, s.Before, s.Verdict.Why)
				if s.Sections != 2 || !s.Minimal || s.Verdict.Verdict != Violated {
					t.Errorf("kept %d sections, minimal %v, %s; want the two grants", s.Sections, s.Minimal, s.Verdict.Verdict)
				}
				if property == Mutex && !strings.Contains(s.Verdict.Why, a) || !strings.Contains(s.Verdict.Why, b) {
					t.Errorf("the verdict does not name %s and %s: %s", a, b, s.Verdict.Why)
				}
				if len(s.Events) > 12 || !slices.IsSorted(s.Events) {
					t.Errorf("%d events are kept, want at most 12, ascending", len(s.Events))
				}
			})
		}
	}
}

func TestShrinkLostUpdate(t *testing.T) {
	h := sections(2_000, 5, 0.05, 2)
	for i := len(h.Ops) / 2; ; i++ { // start a section from what the previous one had read
		if h.Ops[i].Kind == history.KindRead && h.Ops[i-2].Kind == history.KindWrite {
			h.Ops[i].Value--
			break
		}
		if h.Ops[i].Kind == history.KindRead {
			j := i - 1
			for h.Ops[j].Kind != history.KindRead {
				j--
			}
			h.Ops[i].Value = h.Ops[j].Value
			break
		}
	}
	s, err := Shrink(h, Options{Timeout: patient}, State)
	if err != nil {
		t.Fatal(err)
	}
	if s.Sections != 2 || !s.Minimal {
		t.Errorf("kept %d sections, minimal %v: %s", s.Sections, s.Minimal, s.Verdict.Why)
	}
}

// TestShrinkInventsNothing checks that shrinking creates no other violation.
// Without the write of 2, for example, the good read of 2 would be one.
func TestShrinkInventsNothing(t *testing.T) {
	for _, tt := range []struct{ model, history, kept string }{
		{"cas-register", `
			A write 0-10 ok value=1
			A write 20-30 ok value=2
			B read 40-50 ok value=2
			A write 60-70 ok value=1
			B read 80-90 ok value=2
			B read 91-92 ok value=1`, "w1 w2 w1 r2"},
		{"counter", `
			A add 0-10 ok value=2
			B read 20-30 ok value=2
			A add 40-50 ok value=2
			B read 60-70 ok value=2`, "a2 a2 r2"},
		{"register", `
			A write 0-10 ok value=1
			B read 12-13 ok value=1
			A write 20-30 ok value=2
			B read 40-50 ok value=2
			B read 60-70 ok value=1`, "w1 w2 r1"},
		{"set", `
			A add 0-10 ok value=1
			A add 20-30 ok value=2
			B read 40-50 ok value=[1]
			B read 60-70 ok value=[2]`, "a1 a2 r[1]"},
	} {
		t.Run(tt.model, func(t *testing.T) {
			h := readObjects(t, tt.history)
			s, err := Shrink(h, Options{Model: tt.model, Timeout: patient}, Linearizable)
			if err != nil {
				t.Fatal(err)
			}
			var kept []string
			for _, o := range h.Ops {
				if slices.Contains(s.Events, int64(o.Index)) {
					letter := map[history.Kind]string{history.KindRead: "r", history.KindWrite: "w", history.KindAdd: "a"}[o.Kind]
					kept = append(kept, letter+h.Values[o.Value])
				}
			}
			if got := strings.Join(kept, " "); got != tt.kept {
				t.Errorf("kept %s, want %s: %s", got, tt.kept, s.Verdict.Why)
			}
		})
	}
}

// Without their loss notices, A and B would overlap too, and C would overlap for longer.
func TestShrinkKeepsLossNotices(t *testing.T) {
	h := read(t, `
		A acquire 0-2 ok ttl=1000
		A lost 900
		B acquire 20-1001 ok ttl=1000
		A release 1200-1201 fail
		B release 1300-1301 ok
		C acquire 2000-2002 ok ttl=1000
		D acquire 2020-3001 ok ttl=1000
		C lost 3100
		C release 3200-3201 fail
		D release 3300-3301 ok`)
	s, err := Shrink(h, Options{}, Mutex)
	if err != nil {
		t.Fatal(err)
	}
	whole := Check(h, Options{}).Property(Mutex)
	if s.Verdict.Why != whole.Why || !slices.Contains(s.Events, int64(h.Notices[1].Index)) {
		t.Errorf("kept the events %v, which show\n\t%s\nwant the notice of C, and\n\t%s", s.Events, s.Verdict.Why, whole.Why)
	}
}

func TestShrinkRefuses(t *testing.T) {
	h := sections(100, 3, 0, 3)
	for property, want := range map[string]string{
		Linearizable: "nothing to shrink",
		"nonsense":   "unknown property",
	} {
		if _, err := Shrink(h, Options{}, property); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error that says %q", property, err, want)
		}
	}
}
