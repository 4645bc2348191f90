package checker

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

var large = flag.Bool("large", false, "benchmarks: also 10^7 operations, and porcupine on 10^5, which takes 8 GB")

// sink keeps the compiler from removing the raw scan.
var sink int64

func sizes() []int {
	ns := []int{1_000, 10_000, 100_000, 1_000_000}
	if *large {
		ns = append(ns, 10_000_000)
	}
	return ns
}

var benched = []struct {
	name    string
	config  simulation
	watched bool
}{
	{"mutex", simulation{}, false},
	{"fenced", simulation{Tokens: true}, false},
	{"lease", simulation{TTL: simulatedLease, Renew: true, Tokens: true}, false},
	{"deadline", simulation{TTL: simulatedLease, Renew: true, Tokens: true, Deadline: true}, false},
	{"fence", simulation{Tokens: true, Writes: true}, false},
	{"watched", simulation{TTL: simulatedLease, Renew: true, Tokens: true}, true},
}

// watch makes a history that of a run which lockcheck has watched.
func watch(h *history.History) {
	clients := map[string][]string{}
	for _, name := range h.Processes {
		clients[name] = []string{"lease", "renew", "token"}
	}
	note := func(f string, value any) history.Event {
		return history.Event{Process: history.Harness, Type: history.Info, F: f, Value: record.Encode(value)}
	}
	h.Other = append(h.Other, note(history.Run, record.Header{TTL: int64(simulatedLease) / 1e6}), note(history.Clients, clients))
}

// eachHistory benchmarks f on generated histories.
func eachHistory(b *testing.B, f func(b *testing.B, h *history.History)) {
	for _, k := range benched {
		for _, n := range sizes() {
			for _, clients := range []int{5, 50} {
				for _, keys := range []int{1, 100} {
					for _, unknown := range []float64{0, 0.01, 0.1} {
						for _, kind := range []string{"valid", "planted"} {
							c := k.config
							c.Ops, c.Clients, c.Keys, c.Unknown, c.Plant = n, clients, keys, unknown, kind == "planted"
							b.Run(fmt.Sprintf("%s/n=%d/clients=%d/keys=%d/unknown=%v/%s", k.name, n, clients, keys, unknown, kind), func(b *testing.B) {
								h := simulate(c)
								if k.watched {
									watch(h)
								}
								b.ReportAllocs()
								b.ResetTimer()
								f(b, h)
								b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(len(h.Ops)), "ns/operation")
							})
						}
					}
				}
			}
		}
	}
}

// BenchmarkCheck measures only the exact checkers, on decoded histories.
//
// One core of an idle AMD EPYC checks 68 to 168 million operations a second, or 6 to 55 million if there is a violation.
// A watched run has more rules. It takes up to three times as long as another history with a violation, also if it only
// has many calls without an answer.
func BenchmarkCheck(b *testing.B) {
	eachHistory(b, func(b *testing.B, h *history.History) {
		for b.Loop() {
			Check(h, Options{NoSecondOpinion: true})
		}
	})
}

// BenchmarkScan only reads the operations. No checker can be faster.
func BenchmarkScan(b *testing.B) {
	eachHistory(b, func(b *testing.B, h *history.History) {
		for b.Loop() {
			for i := range h.Ops {
				sink += h.Ops[i].Call ^ h.Ops[i].Ret
			}
		}
	})
}

// BenchmarkPorcupine compares with porcupine on the same histories, in the same
// run. The metric "times" says how many times longer it takes. After 60 s it
// gives up: that counts as 60 s, with "undecided" 1.
//
// On an idle AMD EPYC, with porcupine v1.3.1, its plain mutex model, 20 clients and at most 10 GB:
//
//	operations  locks  history                 lockcheck  porcupine
//	1,000       1      valid                   8 µs       4.5 ms
//	1,000       1      violated, 10 % unknown  44 µs      undecided
//	10,000      1      valid                   58 µs      100 ms
//	100,000     1      valid                   592 µs     18.7 s
//	100,000     100    valid                   922 µs     113 ms
//	1,000,000   1      valid                   6 ms       out of memory
//	1,000,000   100    valid                   9.3 ms     1.75 s
func BenchmarkPorcupine(b *testing.B) {
	for _, n := range sizes() {
		for _, keys := range []int{1, 100} {
			if n/keys > 10_000 && !*large || n/keys > 100_000 {
				continue // out of memory
			}
			for _, unknown := range []float64{0, 0.01, 0.1} {
				for _, kind := range []string{"valid", "planted"} {
					if kind == "planted" && unknown > 0 && n/keys > 1000 && !*large {
						continue // out of memory
					}
					c := simulation{Ops: n, Clients: 20, Keys: keys, Unknown: unknown, Plant: kind == "planted"}
					b.Run(fmt.Sprintf("n=%d/keys=%d/unknown=%v/%s", n, keys, unknown, kind), func(b *testing.B) {
						h := simulate(c)
						ops := porcupineOperations(h)
						var ours, theirs time.Duration
						undecided := 0.0
						for b.Loop() {
							start := time.Now()
							r := Check(h, Options{NoSecondOpinion: true})
							ours += time.Since(start)
							start = time.Now()
							result := porcupine.CheckOperationsTimeout(porcupineMutex, ops, time.Minute)
							theirs += time.Since(start)
							switch {
							case result == porcupine.Unknown:
								undecided = 1
							case (result == porcupine.Ok) != (r.Property(Mutex).Verdict == Held):
								b.Fatalf("porcupine: %s, mutex is %s", result, r.Property(Mutex).Verdict)
							}
						}
						b.ReportMetric(float64(theirs)/float64(ours), "times")
						b.ReportMetric(float64(ours.Microseconds())/float64(b.N), "µs/check")
						b.ReportMetric(undecided, "undecided")
						b.ReportMetric(0, "ns/op")
					})
				}
			}
		}
	}
}

// porcupineOperations returns all operations for porcupine. Those of unknown outcome stay
// open until the end.
func porcupineOperations(h *history.History) []porcupine.Operation {
	ops := make([]porcupine.Operation, len(h.Ops))
	for i := range h.Ops {
		o := &h.Ops[i]
		ops[i] = porcupine.Operation{ClientId: int(o.Process), Input: o, Call: o.Call, Return: o.Ret}
	}
	return ops
}

// porcupineMutex is the model of a plain lock, as people usually write it for porcupine.
var porcupineMutex = porcupine.Model{
	Partition: func(ops []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[int32][]porcupine.Operation{}
		for _, o := range ops {
			k := o.Input.(*history.Op).Key
			byKey[k] = append(byKey[k], o)
		}
		var parts [][]porcupine.Operation
		for _, p := range byKey {
			parts = append(parts, p)
		}
		return parts
	},
	Init: func() any { return int32(-1) },
	Step: func(state, input, _ any) (bool, any) {
		holder, op := state.(int32), input.(*history.Op)
		can := holder == -1
		next := op.Process
		if op.Kind == history.KindRelease {
			can, next = holder == op.Process, -1
		}
		switch {
		case can:
			return true, next
		case op.Outcome == history.Unknown:
			return true, state // it never happened
		}
		return false, state
	},
}
