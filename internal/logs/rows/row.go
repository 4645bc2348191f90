// Package rows splits the text of a log into rows of named cells. It knows nothing about locks.
package rows

import (
	"bytes"
	"fmt"

	"github.com/lockcheck/lockcheck/history"
)

// Row is an event as a file has it. It is valid until the next row is read.
type Row struct {
	Line  int
	Cells []Cell
	// Text means that the row is a line of text, which is its only cell until Message.Read splits it.
	Text bool
	// Aside marks a comment or the title of a table, and Indented a line that begins with a space.
	Aside, Indented bool
}

// setText makes the row a line of text.
func (r *Row) setText(line []byte) {
	r.Text, r.Aside, r.Cells = true, isComment(line), append(r.Cells[:0], Cell{Text: bytes.TrimSpace(line)})
}

// Cell is the value of a field. Its text is empty if the value is missing or null.
type Cell struct {
	Name, Text []byte
	// JSON is the value in JSON, or nil if the format does not tell texts from other values.
	JSON []byte
}

// Reader reads the rows of one format.
type Reader interface {
	// Next reads a row. It returns io.EOF at the end, and io.ErrUnexpectedEOF if the file ends within
	// a row. The row's line is also set for errors.
	Next(*Row) error
}

// ErrLongLine means that a row exceeds history.MaxLine.
var ErrLongLine = fmt.Errorf("line is longer than %d bytes", history.MaxLine)

// isComment reports whether a line that is no row is meant for people only.
func isComment(line []byte) bool {
	line = bytes.TrimSpace(line)
	return bytes.HasPrefix(line, []byte("#")) || bytes.HasPrefix(line, []byte("//")) || bytes.HasPrefix(line, []byte("```"))
}
