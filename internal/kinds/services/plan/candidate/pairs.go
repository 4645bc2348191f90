package candidate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
)

// mostSamples is how many samples a pair keeps. Those with the weakest evidence are dropped.
const mostSamples = 4

// findPairs returns a candidate for each two of operations that compete, ordered by evidence and then by name.
// It passes over requests once, and compares each request only with the earlier ones that the history links to it.
func findPairs(requests []*routes.Request, operations []*routes.Operation) []Candidate {
	chosen := map[*routes.Operation]bool{}
	for _, o := range operations {
		chosen[o] = true
	}
	found := pairs{}
	past := newHistory()
	for _, r := range requests {
		if chosen[r.Operation] && r.Operation.MayChange() && r.Obstacle == "" {
			for _, link := range past.linksTo(r) {
				found.add(samplesOf(link, past))
			}
			if r.Operation.Changed {
				past.addRival(r)
			}
		}
		past.noteDependencies(r)
	}
	return found.sorted()
}

// samplesOf returns a sample for each state of the data in which both linked requests may succeed.
// It returns nil if the requests cannot race.
//
// The usual state is the one before the earlier request. But take the recording "Ada signs up, Ada books, Bob signs up,
// Bob books". Bob does not exist before Ada's booking, so the race starts before Bob's booking, with Ada's undone.
func samplesOf(l link, past *history) []Sample {
	if !canRace(l.earlier, l.later) {
		return nil
	}
	var samples []Sample
	both := []*routes.Request{l.earlier, l.later}
	if l.later.DependsOn < l.earlier.Index {
		samples = append(samples, Sample{Requests: both, Data: l.earlier, evidence: l.evidence})
	}
	adjacent := l.later.Index == l.earlier.Index+1 // the second sample would then start from the same data
	if !adjacent && past.canUndo(l.earlier) {
		samples = append(samples, Sample{Requests: both, Data: l.later, Undone: true, evidence: l.evidence})
	}
	return samples
}

// canRace reports whether two different requests compete, and a client could send both at once.
// For example, nobody can pay for an order before the request that creates the order has returned its id.
func canRace(earlier, later *routes.Request) bool {
	needsEarlier := later.DependsOn == earlier.Index
	return !needsEarlier && compete(earlier.Operation, later.Operation) && !isSameRequest(earlier, later)
}

// compete reports whether earlier was accepted, and each operation writes data that the other uses.
// If later did no work, the recording does not show what it would write, so the writes of earlier suffice.
func compete(earlier, later *routes.Operation) bool {
	if earlier.Refused() || !earlier.Affects(later) {
		return false
	}
	return didNoWork(later) || later.Affects(earlier)
}

func didNoWork(o *routes.Operation) bool { return !o.Changed || o.Refused() }

// isSameRequest reports whether two requests are equal. Headers count, because only a header may tell two users apart.
func isSameRequest(a, b *routes.Request) bool {
	sameTarget := a.Method == b.Method && a.Target == b.Target
	return sameTarget && a.Body == b.Body && maps.EqualFunc(a.Header, b.Header, slices.Equal)
}

// pairs has the candidates of the type Pair, by name.
type pairs map[string]*Candidate

// add files each sample under the candidate for its two operations. A candidate keeps the samples with the best evidence.
func (p pairs) add(samples []Sample) {
	for _, sample := range samples {
		c := p.candidateFor(sample.Requests[0].Operation, sample.Requests[1].Operation)
		c.Samples = append(c.Samples, sample)
		slices.SortStableFunc(c.Samples, strongestFirst)
		c.Samples = c.Samples[:min(len(c.Samples), mostSamples)]
	}
}

// candidateFor returns the candidate for two operations in either order, and creates it on first use.
func (p pairs) candidateFor(a, b *routes.Operation) *Candidate {
	name := min(a.Name, b.Name) + "+" + max(a.Name, b.Name)
	if p[name] == nil {
		p[name] = &Candidate{Name: name, Type: Pair, Operations: []*routes.Operation{a, b}}
	}
	return p[name]
}

func (p pairs) sorted() []Candidate {
	var all []Candidate
	for _, c := range p {
		all = append(all, *c)
	}
	slices.SortFunc(all, func(a, b Candidate) int {
		return cmp.Or(strongestFirst(a.Samples[0], b.Samples[0]), cmp.Compare(a.Name, b.Name))
	})
	return all
}

func strongestFirst(a, b Sample) int { return cmp.Compare(b.evidence, a.evidence) }
