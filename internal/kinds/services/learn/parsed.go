package learn

import (
	"sync"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// parsed is a cache of the latest answers, because a story looks at each many times. It may be used concurrently.
type parsed struct {
	mu      sync.Mutex
	changes map[Request]contents.Change
	// outlines depends on the filter, so update clears it.
	outlines map[Request]string
}

// cached returns the value for the answer to a request, and makes it if need be.
func cached[V any](p *parsed, cache *map[Request]V, r Request, value func() V) V {
	const most = 4 * Burst
	key := Request{Request: servicelog.Request{Index: r.Index}, Reply: r.Reply}
	p.mu.Lock()
	v, known := (*cache)[key]
	p.mu.Unlock()
	if known {
		return v
	}
	v = value()
	p.mu.Lock()
	defer p.mu.Unlock()
	if *cache == nil || len(*cache) > most {
		*cache = map[Request]V{}
	}
	(*cache)[key] = v
	return v
}

func (m *Model) changeOf(r Request) contents.Change {
	return cached(m.parsed, &m.parsed.changes, r, func() contents.Change { return normalize.OfAnswer(r.Index, m.byStatus(r.Reply).Status, r.Reply.Body) })
}

func (m *Model) outlineOf(r Request) string {
	return cached(m.parsed, &m.parsed.outlines, r, func() string { return m.Filter.Outline(m.changeOf(r)) })
}
