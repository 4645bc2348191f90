package learn

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// Results makes the replies of different runs comparable. A column that differs between equal runs counts as generated.
// For example, INSERT … RETURNING id, total gets another id each time, so only the total counts.
type Results struct {
	alone       map[resultKey]*variation // in the runs of one request
	afterOthers map[resultKey]*variation // in the second request of a run
}

// resultKey identifies a reply in each run of its request. The answer has the number of rows.
type resultKey struct {
	place  servicelog.Place
	form   uint32
	answer string
}

// variation says how a reply differs between equal runs.
type variation struct {
	first     [][]byte     // the digests of its columns in one run
	generated map[int]bool // by column
}

// resultSeed keys the hashes in histories, so that nobody can find a value by hashing guesses.
var resultSeed = maphash.MakeSeed()

func resultKeyOf(c *servicelog.Call) resultKey {
	return resultKey{place: c.Place(), form: c.Form, answer: c.Answer}
}

func columnsOf(c *servicelog.Call) [][]byte {
	return slices.Collect(slices.Chunk(c.Columns, stream.DigestSize))
}

// variationsIn compares the last requests of the runs that have the same order.
func variationsIn(runs []Run) map[resultKey]*variation {
	type equalRuns struct {
		order string
		reply resultKey
	}
	first := map[equalRuns][][]byte{}
	all := map[resultKey]*variation{}
	for _, run := range runs {
		last := run.Requests[len(run.Requests)-1]
		for _, c := range run.Calls.Of(last.Copy).Where(func(c *servicelog.Call) bool { return !c.Background }) {
			key := equalRuns{order: orderKey(run.Order()...), reply: resultKeyOf(c)}
			columns := columnsOf(c)
			if first[key] == nil {
				first[key] = columns
			}
			if all[key.reply] == nil {
				all[key.reply] = &variation{first: columns, generated: map[int]bool{}}
			}
			for column := range min(len(first[key]), len(columns)) {
				if !bytes.Equal(first[key][column], columns[column]) {
					all[key.reply].generated[column] = true
				}
			}
		}
	}
	return all
}

func (v *variation) generates(column int) bool { return v != nil && v.generated[column] }

func (v *variation) has(column int, digest []byte) bool {
	return v != nil && column < len(v.first) && bytes.Equal(v.first[column], digest)
}

// Label sets Result and Generated in each of calls whose reply can be compared.
// A value that only another request generates, such as the time of its update, still differs from the value before that request.
func (r *Results) Label(calls servicelog.Calls) {
	for _, c := range calls {
		if len(c.Columns) == 0 {
			continue
		}
		alone := r.alone[resultKeyOf(c)]
		afterOthers := r.afterOthers[resultKeyOf(c)]
		content := fmt.Append(nil, c.Answer, c.Says, c.Code)
		for column, digest := range columnsOf(c) {
			isFromOthers := afterOthers.generates(column) && !alone.has(column, digest)
			if alone.generates(column) || isFromOthers {
				c.Generated = true
				digest = make([]byte, stream.DigestSize)
			}
			content = append(content, digest...)
		}
		c.Result = max(1, uint32(maphash.Bytes(resultSeed, content)))
	}
}
