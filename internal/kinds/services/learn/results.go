package learn

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// Results makes the replies of different runs comparable. It learns from equal runs which columns are generated.
// For example, INSERT … RETURNING id, total gets another id each time, so only the total counts.
type Results struct {
	generated map[resultKey]map[int]bool // the generated columns, for each reply that was seen
}

// resultKey identifies a reply in each run of its request. The answer has the number of rows.
type resultKey struct {
	place  servicelog.Place
	form   uint32
	answer string
}

// resultSeed keys the hashes in histories, so that nobody can find a value by hashing guesses.
var resultSeed = maphash.MakeSeed()

func resultKeyOf(c *servicelog.Call) resultKey {
	return resultKey{place: c.Place(), form: c.Form, answer: c.Answer}
}

func columnsOf(c *servicelog.Call) [][]byte {
	return slices.Collect(slices.Chunk(c.Columns, stream.DigestSize))
}

// learn compares the last requests of runs that have the same order. It skips the replies that it has seen in an
// earlier call of learn. So a value that is steady when a request is alone still counts if another request replaces it.
func (r *Results) learn(runs []Run) {
	type sameRuns struct {
		order string
		reply resultKey
	}
	first := map[sameRuns][][]byte{}
	found := map[resultKey]map[int]bool{}
	for _, run := range runs {
		for _, c := range run.Calls.Of(run.Requests[len(run.Requests)-1].Copy) {
			reply := resultKeyOf(c)
			if c.Background || r.generated[reply] != nil {
				continue
			}
			if found[reply] == nil {
				found[reply] = map[int]bool{}
			}
			key := sameRuns{order: orderKey(run.Order()...), reply: reply}
			if first[key] == nil {
				first[key] = columnsOf(c)
			}
			markDifferent(found[reply], first[key], columnsOf(c))
		}
	}
	maps.Copy(r.generated, found)
}

func markDifferent(columns map[int]bool, first, again [][]byte) {
	for column := range min(len(first), len(again)) {
		if !bytes.Equal(first[column], again[column]) {
			columns[column] = true
		}
	}
}

// Label sets Result and Generated in each of calls whose reply can be compared.
func (r *Results) Label(calls servicelog.Calls) {
	for _, c := range calls {
		if len(c.Columns) == 0 {
			continue
		}
		generated := r.generated[resultKeyOf(c)]
		content := fmt.Append(nil, c.Answer, c.Says, c.Code)
		for column, digest := range columnsOf(c) {
			if generated[column] {
				c.Generated = true
			} else {
				content = append(content, digest...)
			}
		}
		c.Result = max(1, uint32(maphash.Bytes(resultSeed, content)))
	}
}
