// Package shard divides a test among the jobs of a CI.
package shard

import (
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
	"strings"
)

// Part is the share of one job. The zero value is the whole test.
type Part struct {
	N, Of int // the job's number, from 1, and the number of all jobs
}

// Parse reads a part such as "2/4". The empty text is the whole test.
func Parse(text string) (Part, error) {
	if text == "" {
		return Part{}, nil
	}
	first, second, _ := strings.Cut(text, "/")
	n, _ := strconv.Atoi(strings.TrimSpace(first))
	of, _ := strconv.Atoi(strings.TrimSpace(second))
	if n < 1 || n > of || of > math.MaxInt32 {
		return Part{}, fmt.Errorf("%q is no shard: write the number of this job and the number of all jobs, from 1/4 to 4/4", text)
	}
	return Part{n, of}, nil
}

// String returns the part as [Parse] reads it.
func (p Part) String() string {
	if p.Of == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", p.N, p.Of)
}

// Owns reports whether something belongs to the part. That depends only on its name, so nothing falls between two
// jobs that have seen different things.
func (p Part) Owns(name string) bool {
	return p.Of == 0 || int(crc32.ChecksumIEEE([]byte(name))%uint32(p.Of)) == p.N-1
}

// Takes reports whether the entry with an index belongs to the part. Unlike [Part.Owns], it divides a short list
// evenly, but all jobs must have the same list.
func (p Part) Takes(index int) bool {
	return p.Of == 0 || index%p.Of == p.N-1
}
