package candidate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
)

// evidence is a bit set of the signs that two requests compete. A greater number is stronger evidence.
type evidence int

const noEvidence evidence = 0

const (
	sharesValue evidence = 1 << iota // both requests mention the same id or value
	wasRefused                       // the later request did no work, perhaps because of the earlier one
	sharesRow                        // both requests changed the same row
)

// These limits keep the search for pairs linear in the length of the recording.
const (
	mostRecent   = 8  // the preceding rivals that are linked to a request without any evidence
	mostPerEntry = 4  // the rivals that are remembered for one row or value
	mostRows     = 50 // the rows of one request that are looked up
)

// link joins two requests that may compete.
type link struct {
	earlier, later *routes.Request
	evidence       evidence
}

// history is an inverted index of the rivals so far. A rival is a request that changed data and can be raced.
// The history also knows whether a later request has built on a rival's changes.
type history struct {
	recent      []*routes.Request
	byRow       map[string][]*routes.Request
	byValue     map[string][]*routes.Request
	byOperation map[*routes.Operation]*routes.Request // the latest rival of each operation

	lastWriters map[string]*routes.Request // by row
	dependedOn  map[int]bool               // the indexes of the requests whose new ids a later request mentions
}

func newHistory() *history {
	return &history{
		byRow:       map[string][]*routes.Request{},
		byValue:     map[string][]*routes.Request{},
		byOperation: map[*routes.Operation]*routes.Request{},
		lastWriters: map[string]*routes.Request{},
		dependedOn:  map[int]bool{},
	}
}

// addRival makes r available for links to later requests.
func (h *history) addRival(r *routes.Request) {
	h.recent = appendBounded(h.recent, r, mostRecent)
	h.byOperation[r.Operation] = r
	for _, row := range r.Rows {
		h.byRow[row] = appendBounded(h.byRow[row], r, mostPerEntry)
	}
	for _, value := range r.Values {
		h.byValue[value] = appendBounded(h.byValue[value], r, mostPerEntry)
	}
}

// appendBounded appends r to list, and drops the oldest requests so that at most limit remain.
func appendBounded(list []*routes.Request, r *routes.Request, limit int) []*routes.Request {
	excess := max(0, len(list)+1-limit)
	return append(list[excess:], r)
}

// linksTo links later to the recent rivals, and to the rivals that share a row or a value with it. The latest rival is first.
func (h *history) linksTo(later *routes.Request) []link {
	rivals := map[*routes.Request]evidence{}
	add := func(requests []*routes.Request, sign evidence) {
		for _, r := range requests {
			rivals[r] |= sign
		}
	}
	add(h.recent, noEvidence)
	for _, row := range later.Rows[:min(len(later.Rows), mostRows)] {
		add(h.byRow[row], sharesRow)
	}
	for _, value := range later.Values {
		add(h.byValue[value], sharesValue)
	}
	refusal := noEvidence
	if didNoWork(later.Operation) { // link every earlier operation, because any of them may have caused the refusal
		refusal = wasRefused
		add(slices.Collect(maps.Values(h.byOperation)), noEvidence)
	}

	var links []link
	for earlier, signs := range rivals {
		links = append(links, link{earlier: earlier, later: later, evidence: signs | refusal})
	}
	slices.SortFunc(links, func(a, b link) int { return cmp.Compare(b.earlier.Index, a.earlier.Index) })
	return links
}

// noteDependencies records which rows r has changed, and whose id r has used. The caller must pass every request, rival or not.
func (h *history) noteDependencies(r *routes.Request) {
	for _, row := range r.Rows {
		h.lastWriters[row] = r
	}
	if r.DependsOn >= 0 {
		h.dependedOn[r.DependsOn] = true
	}
}

// canUndo reports whether the changes of r can be taken back: no later request has used its ids or changed its rows.
func (h *history) canUndo(r *routes.Request) bool {
	isOverwritten := func(row string) bool { return h.lastWriters[row] != r }
	return !h.dependedOn[r.Index] && !slices.ContainsFunc(r.Rows, isOverwritten)
}
