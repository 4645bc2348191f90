// Package document reads the files that people type: scenarios, suites, lockcheck.yaml and
// baselines. It accepts them as editors and shells save them, limits their size, and names the line
// and the cause of a slip. Its callers know the fields.
package document

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf16"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// MaxSize is the size of the largest file, in bytes. It also limits a YAML document whose aliases
// and merges are written out.
const MaxSize = 4 << 20

// Causes of an [Error] that show that a file is of another kind.
var (
	ErrTooLarge = fmt.Errorf("file is larger than %d MiB", MaxSize>>20)
	ErrNoText   = errors.New("file is not text in UTF-8 or UTF-16")
)

// Error says why a file cannot be read, and in which line.
type Error struct {
	Line int // 0 if the mistake has no line
	Err  error
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

func errorf(line int, format string, args ...any) error {
	return &Error{line, fmt.Errorf(format, args...)}
}

// Line returns the line of an error of this package, or 0 if it has none.
func Line(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Line
	}
	return 0
}

// Place returns the place of an error of this package, as "file:line" or "file".
func Place(file string, err error) string {
	if line := Line(err); line > 0 {
		return fmt.Sprintf("%s:%d", file, line)
	}
	return file
}

// ReadFile returns the bytes of a file of the user's machine for [Text]. Of a file that is too large, it reads only enough
// for Text to refuse it.
var ReadFile = home.Func(readFile)

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, MaxSize+1))
}

// Text returns the contents of a file without a byte order mark, and converts UTF-16 to UTF-8. The
// error is [ErrTooLarge] or [ErrNoText].
func Text(file []byte) ([]byte, error) {
	if len(file) > MaxSize {
		return nil, ErrTooLarge
	}
	if order := utf16Order(file); order != nil {
		units := make([]uint16, len(file)/2)
		if len(file)%2 != 0 {
			return nil, ErrNoText
		}
		for i := range units {
			units[i] = order.Uint16(file[2*i:])
		}
		if file = []byte(string(utf16.Decode(units))); len(file) > MaxSize {
			return nil, ErrTooLarge
		}
	}
	if bytes.IndexByte(file, 0) >= 0 {
		return nil, ErrNoText
	}
	return bytes.TrimLeft(file, "\ufeff"), nil
}

// utf16Order returns the byte order of UTF-16, or nil for other text. Without a byte order mark, it
// relies on the first character being ASCII.
func utf16Order(file []byte) binary.ByteOrder {
	switch {
	case len(file) < 2:
		return nil
	case file[0] == 0xff && file[1] == 0xfe, file[1] == 0:
		return binary.LittleEndian
	case file[0] == 0xfe && file[1] == 0xff, file[0] == 0:
		return binary.BigEndian
	}
	return nil
}

// LineAt returns the line of the byte at an offset, from 1.
func LineAt(text []byte, offset int) int {
	return len(lineEnd.FindAllIndex(text[:max(0, min(offset, len(text)))], -1)) + 1
}
