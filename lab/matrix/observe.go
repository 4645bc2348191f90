package matrix

import (
	"path/filepath"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// observe extracts from a run and its history what a table needs.
func observe(r *reports.Run, asks []Question, base string) Run {
	o := Run{
		Dir: r.Dir, Seed: r.Seed, Status: r.Status, Reasons: r.Reasons, Replay: r.Replay,
		Properties: map[string]checker.Verdict{},
	}
	if rel, err := filepath.Rel(base, r.Dir); err == nil {
		o.Dir = filepath.ToSlash(rel)
	}
	for name, p := range r.Properties {
		if p.Verdict == checker.Held || p.Verdict == checker.Violated {
			o.Properties[name] = p.Verdict
		}
	}
	if o.Properties[checker.Lease] != "" {
		o.Lease = float64(r.TTL.Microseconds()) / 1000
	}
	if o.Status.Conclusive() {
		o.Stale = staleOf(r.History, o.violated(checker.Fence))
		o.Values = valuesOf(r.History, asks)
	}
	return o
}

// valuesOf returns the figures that the questions need, by name.
func valuesOf(h *history.History, asks []Question) map[string]float64 {
	var names []string
	for _, q := range asks {
		names = append(names, q.figure()) // Measure skips ""
	}
	values := map[string]float64{}
	for _, f := range verdict.Measure(h, names) {
		if f.Missing == "" {
			values[f.Name] = f.Value
		}
	}
	return values
}

// staleOf returns what happened to a client's writes after another client had been granted
// the lock. It ignores a write that the resource accepted in time but answered late.
func staleOf(h *history.History, violated bool) Stale {
	if violated {
		return Accepted
	}
	accepted := map[int32]bool{} // accepted writes, by index of the invocation
	for _, a := range h.Applied {
		if a.Kind == history.KindWrite && a.Accepted {
			accepted[a.Op] = true
		}
	}
	granted := h.Grants()
	others := false
	for i, g := range granted {
		others = others || slices.ContainsFunc(granted[:i], func(b history.Op) bool { return b.Key == g.Key && b.Process != g.Process })
	}
	wrote := false
	for _, w := range h.Ops {
		if w.Kind != history.KindWrite {
			continue
		}
		wrote = true
		own := int64(-1) // latest grant to the writer
		for _, g := range granted {
			if g.Process == w.Process && g.Key == w.Key && g.Ret <= w.Call {
				own = g.Ret
			}
		}
		late := slices.ContainsFunc(granted, func(g history.Op) bool {
			return g.Process != w.Process && g.Key == w.Key && own >= 0 && g.Ret > own && g.Ret < w.Ret
		})
		if late && !accepted[w.Index] {
			return Rejected
		}
	}
	switch {
	case others:
		return NotSent
	case wrote:
		return NoneOther
	}
	return ""
}
