package logs

import (
	"bytes"
	"fmt"
	"strconv"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/secret"
)

// row is an event as a file has it. It is valid until the next row is read.
type row struct {
	line  int
	cells []cell
	text  bool // the line has no fields, as in a stack trace
}

// cell is the value of a field. Its text is empty if the value is missing or null.
type cell struct {
	name, text []byte
	// json is the value in JSON, or nil if the format does not tell texts from other values.
	json []byte
}

// rows reads the rows of one format.
type rows interface {
	// next reads a row. It returns io.EOF at the end, and io.ErrUnexpectedEOF if the file ends within
	// a row. The row's line is also set for errors.
	next(*row) error
}

// quote returns the beginning of a value for a message.
func quote[T string | []byte](value T) string {
	const most = 40
	text := secret.Args([]string{string(value[:min(len(value), 1<<10)])})[0]
	if utf8.RuneCountInString(text) > most {
		return fmt.Sprintf("%.*q...", most, text)
	}
	return strconv.Quote(text)
}

// isComment reports whether a line that is no row is meant for people only.
func isComment(line []byte) bool {
	line = bytes.TrimSpace(line)
	return bytes.HasPrefix(line, []byte("#")) || bytes.HasPrefix(line, []byte("//")) || bytes.HasPrefix(line, []byte("```"))
}
