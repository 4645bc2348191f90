package learn

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// Results makes the replies of different runs comparable. It learns from equal runs which columns are generated.
// For example, INSERT … RETURNING id, total gets another id each time, so only the total counts.
type Results struct {
	variations map[resultKey]*variation
}

// resultKey identifies a call in each run of its request.
type resultKey struct {
	place servicelog.Place
	form  uint32
}

// variation says how the replies to one call differ between equal runs.
type variation struct {
	generated map[int]bool // by column
	unsteady  bool         // even the number of rows differs, so the replies tell nothing
}

// resultSeed keys the hashes in histories, so that nobody can find a value by hashing guesses.
var resultSeed = maphash.MakeSeed()

func resultKeyOf(c *servicelog.Call) resultKey { return resultKey{place: c.Place(), form: c.Form} }

func columnsOf(c *servicelog.Call) [][]byte {
	return slices.Collect(slices.Chunk(c.Columns, stream.DigestSize))
}

// learn takes runs in which one request was alone. Their order does not matter.
func (r *Results) learn(runs ...Run) {
	r.variations = map[resultKey]*variation{}
	firstOf := map[int]map[resultKey]*servicelog.Call{} // by request
	for _, run := range runs {
		request := run.Requests[0]
		if firstOf[request.Index] == nil {
			firstOf[request.Index] = map[resultKey]*servicelog.Call{}
		}
		for _, c := range run.Calls.Of(request.Copy) {
			if c.Background || len(c.Columns) == 0 {
				continue
			}
			key := resultKeyOf(c)
			first := cmp.Or(firstOf[request.Index][key], c)
			firstOf[request.Index][key] = first
			r.compare(first, c)
		}
	}
}

func (r *Results) compare(first, again *servicelog.Call) {
	key := resultKeyOf(first)
	if r.variations[key] == nil {
		r.variations[key] = &variation{generated: map[int]bool{}}
	}
	v := r.variations[key]
	if first.Answer != again.Answer || len(first.Columns) != len(again.Columns) {
		v.unsteady = true
		return
	}
	before := columnsOf(first)
	for column, digest := range columnsOf(again) {
		if !bytes.Equal(digest, before[column]) {
			v.generated[column] = true
		}
	}
}

// Label sets Result and Generated in each of calls whose reply can be compared.
func (r *Results) Label(calls servicelog.Calls) {
	for _, c := range calls {
		v := cmp.Or(r.variations[resultKeyOf(c)], &variation{})
		if len(c.Columns) == 0 || v.unsteady {
			continue
		}
		content := fmt.Append(nil, c.Answer, c.Says, c.Code)
		for column, digest := range columnsOf(c) {
			if v.generated[column] {
				c.Generated = true
			} else {
				content = append(content, digest...)
			}
		}
		c.Result = max(1, uint32(maphash.Bytes(resultSeed, content)))
	}
}
