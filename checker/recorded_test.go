package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record/corpus"
)

// recorded opens a history recorded by others.
func recorded(t *testing.T, path string) *history.History {
	t.Helper()
	h, err := history.Open(path, history.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestRecordedEtcdRegisters(t *testing.T) {
	linearizable := []int{2, 18, 38, 48, 56, 76, 80, 92, 98, 100, 102}
	for i := 0; i <= 102; i++ {
		name := fmt.Sprintf("etcd_%03d.log", i)
		if i%2 == 1 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			h := recorded(t, corpus.Porcupine(t, "jepsen/"+name))
			want := Violated
			if slices.Contains(linearizable, i) {
				want = Held
			}
			p := CheckModel(h, Options{Model: "cas-register", Timeout: patient})
			if p.Verdict != want {
				t.Errorf("%s: %s, want %s", p.Verdict, p.Why, want)
			}
		})
	}
}

func TestRecordedKeyValueStores(t *testing.T) {
	for _, name := range []string{"c01-ok", "c01-bad", "c10-ok", "c10-bad"} {
		t.Run(name, func(t *testing.T) {
			h := recorded(t, corpus.Porcupine(t, "kv/"+name+".txt"))
			want := Held
			if strings.HasSuffix(name, "-bad") {
				want = Violated
			}
			p := CheckModel(h, Options{Model: "kv", Timeout: patient})
			if p.Verdict != want {
				t.Errorf("%s: %s, want %s", p.Verdict, p.Why, want)
			}
		})
	}
}

func TestRecordedMutexUnderPartitions(t *testing.T) {
	h := recorded(t, corpus.KnossosMutex(t))
	for _, model := range []string{"mutex", "owner-mutex", "reentrant-mutex", "semaphore:1", "rwlock"} {
		for _, convention := range []string{FailedEnds, FailedIgnored} {
			p := CheckModel(h, Options{Model: model, Convention: convention})
			if p.Verdict != Held || p.Overlap != 0 {
				t.Errorf("%s, %s: %s, overlap %v: %s", model, convention, p.Verdict, p.Overlap, p.Why)
			}
		}
	}
}

// Judged as claims, the same history shows no overlapping beliefs under either
// convention. No failed release in it lies within a hold. A failed release
// within a hold would show who lost the lock early.
func TestRecordedClaimsUnderPartitions(t *testing.T) {
	whole := recorded(t, corpus.KnossosMutex(t))
	for _, convention := range []string{FailedEnds, FailedIgnored} {
		for _, loses := range []bool{false, true} {
			h := *whole
			if loses {
				last := whole.Ops[len(whole.Ops)-1]
				op := history.Op{Key: last.Key, Process: int32(len(h.Processes)), Value: -1, Kind: history.KindAcquire, Outcome: history.Done}
				op.Call, op.Ret, op.Index, op.RetIndex = 100e9, 101e9, int32(h.Events), int32(h.Events)+1
				fails := op
				fails.Kind, fails.Outcome = history.KindRelease, history.Failed
				fails.Call, fails.Ret, fails.Index, fails.RetIndex = 102e9, 103e9, op.Index+2, op.Index+3
				h.Processes = append(slices.Clone(h.Processes), "loser")
				h.Ops = append(slices.Clone(h.Ops), op, fails)
			}
			r := Check(&h, Options{Convention: convention})
			p := r.Property(Mutex)
			if p.Verdict != Held || p.Overlap != 0 || p.Count != 0 {
				t.Errorf("%s: mutex is %s, overlap %v: %s", convention, p.Verdict, p.Overlap, p.Why)
			}
			if p.Second == nil || p.Second.Outcome != Agrees {
				t.Errorf("%s: the second opinion is %+v", convention, p.Second)
			}
			var lost []string
			for _, f := range r.Findings {
				if f.Code == Lost {
					lost = append(lost, f.Why)
				}
			}
			switch {
			case !loses && len(lost) > 0:
				t.Errorf("%s: no release failed within a hold, but %q", convention, lost)
			case loses && (len(lost) != 1 || !strings.HasPrefix(lost[0], "loser lost ")):
				t.Errorf("%s: who lost the lock is not named: %q", convention, lost)
			}
		}
	}
}

// Unless it is told the model, Check judges none of these objects.
func TestRecordedObjectsNeedTheirModel(t *testing.T) {
	for name, model := range map[string]string{"jepsen/etcd_000.log": "--model cas-register", "kv/c01-bad.txt": "--model kv"} {
		t.Run(name, func(t *testing.T) {
			r := Check(recorded(t, corpus.Porcupine(t, name)), Options{})
			for _, p := range r.Properties {
				if p.Verdict != NotApplicable || p.Name == State && !strings.Contains(p.Why, model) {
					t.Errorf("%s is %s: %s", p.Name, p.Verdict, p.Why)
				}
			}
		})
	}
}
