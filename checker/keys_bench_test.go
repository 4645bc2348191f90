package checker

import (
	"fmt"
	"runtime"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// BenchmarkCheckManyKeys compares a million grants of as many keys with the same operations on
// five keys. "MB" is the peak of the heap, with the history and garbage, and "times-memory" is its
// ratio to that of few keys. The quick check clears locks that are taken one at a time, and leaves
// nested ones to the exact checkers.
func BenchmarkCheckManyKeys(b *testing.B) {
	const grants = 1_000_000
	for _, depth := range []int{1, 2} {
		b.Run(fmt.Sprintf("depth=%d", depth), func(b *testing.B) {
			var few, many float64
			for b.Loop() {
				few, many = peakHeap(b, nestedGrants(grants, 5, depth)), peakHeap(b, nestedGrants(grants, grants, depth))
			}
			b.ReportMetric(many/1e6, "MB")
			b.ReportMetric(many/few, "times-memory")
		})
	}
}

// nestedGrants returns a history in which a client takes depth locks and then releases them, again
// and again. It takes the keys in turn.
func nestedGrants(grants, keys, depth int) *history.History {
	h := &history.History{Processes: []string{"A"}, Errors: []string{""}, Terms: []history.Term{{}}, Ops: make([]history.Op, 0, 2*grants)}
	for key := range keys {
		h.Keys = append(h.Keys, fmt.Sprint("order-", key))
	}
	for first := 0; first < grants; first += depth {
		for _, kind := range []history.Kind{history.KindAcquire, history.KindRelease} {
			for i := range depth {
				t := h.Events
				h.Ops = append(h.Ops, history.Op{Call: t, Ret: t + 1, Index: int32(t), RetIndex: int32(t + 1), Key: int32((first + i) % keys), Value: -1, Kind: kind, Outcome: history.Done})
				h.Events += 2
			}
		}
	}
	return h
}

// peakHeap checks a history without violations, and returns the most bytes that the heap had meanwhile.
func peakHeap(b *testing.B, h *history.History) float64 {
	runtime.GC()
	done := make(chan *Report)
	go func() { done <- Check(h, Options{}) }()
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	var peak uint64
	for r := (*Report)(nil); r == nil; {
		select {
		case r = <-done:
			if p := r.Property(Mutex); p.Verdict != Held {
				b.Fatalf("mutex is %s: %s", p.Verdict, p.Why)
			}
		case <-time.After(time.Millisecond):
		}
		metrics.Read(heap)
		peak = max(peak, heap[0].Value.Uint64())
	}
	return float64(peak)
}
