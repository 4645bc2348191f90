package wire

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/transient"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Failing is a time in which the requests of one node get transient errors.
type Failing struct {
	wire    *Wire
	node    string
	filters []*transient.Filter // the wire's mu guards them
}

// Fail gives each later request of a client's node the first of its transient errors, until End is called. Of requests
// that are written at once, only the first gets one, because a server may then skip the others. Fail needs Options.Followed.
func (w *Wire) Fail(who string) *Failing {
	f := &Failing{wire: w, node: w.Nodes[who]}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failing = append(w.failing, f)
	return f
}

// addStop adds the stop for the error of a chunk, if it gets one. The caller must hold the wire's mu.
func (f *Failing) addStop(stops []proxy.Stop, chunk proxy.Message, requests []transient.Request) []proxy.Stop {
	if chunk.Source != f.node {
		return stops
	}
	for _, r := range requests {
		names := r.Errors()
		if names == nil {
			continue
		}
		filter := r.Clone().Fail(names[0])
		f.filters = append(f.filters, filter)
		stops = append(stops, proxy.Stop{Offset: r.Start, During: func(s *proxy.Scope) { s.Filter(filter) }})
		slices.SortStableFunc(stops, func(a, b proxy.Stop) int { return a.Offset - b.Offset })
		break
	}
	return stops
}

// End lets later requests pass.
func (f *Failing) End() {
	f.wire.mu.Lock()
	defer f.wire.mu.Unlock()
	f.wire.failing = slices.DeleteFunc(f.wire.failing, func(other *Failing) bool { return other == f })
}

// Given returns how many errors the proxies have passed on. f may be nil.
func (f *Failing) Given() (n int) {
	if f == nil {
		return 0
	}
	f.wire.mu.Lock()
	defer f.wire.mu.Unlock()
	for _, filter := range f.filters {
		select {
		case <-filter.Given():
			n++
		default:
		}
	}
	return n
}
