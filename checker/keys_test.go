package checker

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// oneAfterAnother joins histories of one lock each into a history with a key for each. Each gets its
// own processes and begins after the end of the one before.
func oneAfterAnother(parts []*history.History) *history.History {
	h := &history.History{Values: parts[0].Values, Errors: parts[0].Errors, Terms: []history.Term{{}}}
	var shift int64
	for key, part := range parts {
		processes, index := int32(len(h.Processes)), int32(h.Events)
		h.Keys, h.Processes = append(h.Keys, fmt.Sprint("k", key)), append(h.Processes, part.Processes...)
		for _, op := range part.Ops {
			op.Key, op.Process, op.Index, op.Call = int32(key), op.Process+processes, op.Index+index, op.Call+shift
			if op.RetIndex >= 0 {
				op.Ret, op.RetIndex = op.Ret+shift, op.RetIndex+index
			}
			if term := part.Terms[op.Term]; op.Term > 0 {
				if term.Until > 0 {
					term.Until += shift
				}
				op.Term, h.Terms = int32(len(h.Terms)), append(h.Terms, term)
			}
			h.Ops = append(h.Ops, op)
		}
		for _, n := range part.Notices {
			n.Key, n.Process, n.Index, n.Time = int32(key), n.Process+processes, n.Index+index, n.Time+shift
			h.Notices = append(h.Notices, n)
		}
		h.Events, shift = h.Events+part.Events, shift+part.End()
	}
	return h
}

// The violations of many keys are those of the keys judged one by one.
func TestManyKeysEqualOneByOne(t *testing.T) {
	rng := rand.New(rand.NewPCG(33, 33))
	parts := make([]*history.History, 3*holds.BatchSize)
	o := Options{NoSecondOpinion: true}
	counts, first := map[string]int{}, map[string]string{}
	grants, periods := 0, 0
	for i := range parts {
		parts[i] = random(rng)
		r := Check(parts[i], o)
		grants += r.Grants
		periods += len(Holds(parts[i], o).Periods)
		for _, p := range r.Properties {
			if p.Verdict == Violated && counts[p.Name] == 0 {
				first[p.Name] = fmt.Sprint("k", i)
			}
			counts[p.Name] += p.Count
		}
	}
	h := oneAfterAnother(parts)
	r := Check(h, o)
	if r.Grants != grants {
		t.Errorf("%d grants, want %d", r.Grants, grants)
	}
	if got := len(Holds(h, o).Periods); got != periods {
		t.Errorf("%d periods, want %d", got, periods)
	}
	for _, name := range []string{Mutex, Lease, Token, Release} {
		p := r.Property(name)
		if p.Verdict != Violated || p.Count != counts[name] {
			t.Errorf("%s is %s %d times, want %d violations", name, p.Verdict, p.Count, counts[name])
		} else if name != Mutex && p.Witness.Key != first[name] { // mutex prefers an overlap that a client should have noticed
			t.Errorf("%s: the witness is of %s, want %s", name, p.Witness.Key, first[name])
		}
	}
}

// keyLines returns the lines of a history in which each of n keys has the same story. In the story,
// @1 to @9 stand for rising times.
func keyLines(n int, story string) string {
	var all strings.Builder
	for key := range n {
		text := strings.ReplaceAll(story+"\n", "\n", fmt.Sprintf(" key=k%d\n", key))
		for i := 1; i <= 9; i++ {
			text = strings.ReplaceAll(text, fmt.Sprint("@", i), fmt.Sprint(10*key+i))
		}
		all.WriteString(text)
	}
	return all.String()
}

// Locks that are not kept still count in the verdicts and in porcupine's opinion.
func TestManyKeysWithoutViolation(t *testing.T) {
	const keys = 2*holds.BatchSize + 1
	h := read(t, keyLines(keys, "A acquire @1-@2 ok ttl=5 token=1\nA write @3-@4 ok token=1\nA release @5-@6 ok\nB release @7-@8 fail"))
	r := Check(h, Options{Budget: 40})
	for name, want := range map[string]string{Mutex: "2049 grants", Lease: "2049 grants", Token: "2049 grants", Fence: "2049 writes", Release: "2049 were tried"} {
		if p := r.Property(name); p.Verdict != Held || !strings.Contains(p.Why, want) {
			t.Errorf("%s is %s: %s; want held for %s", name, p.Verdict, p.Why, want)
		}
	}
	if p := CheckModel(h, Options{}); p.Verdict != Held || !strings.Contains(p.Why, "2049 grants") {
		t.Errorf("the model says %s: %s; want held for 2049 grants", p.Verdict, p.Why)
	}
	for _, name := range searched {
		if o := r.Property(name).Second; o.Outcome != NotDecided || !strings.Contains(o.Detail, "10 of 2049 grants") {
			t.Errorf("%s: the second opinion is %v, want one on 10 of 2049 grants", name, o)
		}
	}
}

// One double holder among many keys is reported and shrunk as if its key were alone.
func TestOneViolationAmongManyKeys(t *testing.T) {
	const double = "A acquire 100001-100002 ok key=x\nB acquire 100003-100004 ok key=x\nA release 100005-100006 ok key=x\nB release 100007-100008 ok key=x"
	want := Check(read(t, double), Options{}).Property(Mutex)
	for name, story := range map[string]string{"released": "A acquire @1-@2 ok\nA release @3-@4 ok", "never released": "A acquire @1-@2 ok"} {
		h := read(t, keyLines(2*holds.BatchSize, story)+double)
		got := Check(h, Options{Budget: 40}).Property(Mutex)
		if got.Why != want.Why || got.Count != 1 || got.Overlap != want.Overlap || !reflect.DeepEqual(got.Second, want.Second) {
			t.Errorf("%s: mutex is\n%+v, want\n%+v", name, got, want)
		}
		if p := CheckModel(h, Options{}); p.Count != 1 || p.Witness.Key != "x" {
			t.Errorf("%s: the model says %+v, want one violation on x", name, p)
		}
		if s, err := Shrink(h, Options{}, Mutex); err != nil || s.Sections != 2 || s.Before != 2*holds.BatchSize+2 {
			t.Errorf("%s: shrunk to %+v, %v; want 2 sections", name, s, err)
		}
	}
}

// The listed writes without a lock are the earliest ones, whichever batch has their keys.
func TestEarliestWorkloadFindings(t *testing.T) {
	const keys = holds.BatchSize + 3
	text := keyLines(keys, "A acquire @1-@2 ok")
	for i := range keys {
		text += fmt.Sprintf("B write %d-%d ok key=k%d\n", 100_000+2*i, 100_001+2*i, keys-1-i)
	}
	var got []int64
	findings := Check(read(t, text), Options{NoSecondOpinion: true}).Findings
	for _, f := range findings {
		got = append(got, f.Events[0]-2*keys)
	}
	if want := []int64{0, 2, 4, 6, 8}; !slices.Equal(got, want) || findings[0].Count != keys {
		t.Errorf("the findings are %+v, want the first %d of %d writes", findings, len(want), keys)
	}
}

// A notice without a key ends all holds of its client, and is not repeated for older locks.
func TestNoticesWithoutKeyStayFew(t *testing.T) {
	const keys = 200
	text := keyLines(keys, "A acquire @1-@2 ok")
	for i := 1; i < keys; i += 2 {
		text += fmt.Sprintf("A lost %d key=\n", 10*i+5)
	}
	h := read(t, text)
	for _, p := range Holds(h, Options{}).Periods {
		if want := int64(10*(p.Key|1)+5) * ms; p.Believed != want {
			t.Errorf("the hold of key %d ends at %d, want %d", p.Key, p.Believed, want)
		}
	}
	if n := len(nameLocks(h).Notices); n > 2*keys {
		t.Errorf("%d notices for %d keys", n, keys)
	}
}
