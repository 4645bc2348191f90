package stream

import (
	"encoding/binary"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

// DigestSize is the length of each digest in [Message.Columns].
const DigestSize = 4

// mostColumns bounds the memory for one reply. Further columns share the last digest.
const mostColumns = 2048

// Columns has a running digest for each column of a reply. Separate digests let a caller disregard a generated
// column, such as updated_at, and still compare the others.
type Columns []label.Hash

// Add adds the next value of a column. The values nil and "" count as different.
func (c *Columns) Add(column int, value []byte) {
	size := uint64(len(value))
	if value != nil {
		size++
	}
	c.AddSum(column, label.Hash(0).Mix(size).Add(value))
}

// AddSum adds the hash of the next value of a column.
func (c *Columns) AddSum(column int, sum label.Hash) {
	column = min(column, mostColumns-1)
	for len(*c) <= column {
		*c = append(*c, 0)
	}
	(*c)[column] = (*c)[column].Mix(uint64(sum))
}

// Digest adds columns to the reply that was reported last, if the caller of the decoder wants digests.
// A reply without columns gets one empty column, because "" means that the content is unknown.
func (in *Input) Digest(columns Columns) {
	if !in.WantsDigests {
		return
	}
	if len(columns) == 0 {
		columns = Columns{0}
	}
	digests := make([]byte, 0, DigestSize*len(columns))
	for _, sum := range columns {
		digests = binary.BigEndian.AppendUint32(digests, uint32(sum>>32^sum))
	}
	in.Messages[len(in.Messages)-1].Columns = string(digests)
}
