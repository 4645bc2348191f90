package rows

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// jsonRows reads JSON objects, on lines of their own or in arrays, and the lines of text around them.
// encoding/json validates the objects. It does not split them, because it knows no lines and would
// allocate for each field.
type jsonRows struct {
	in      *bufio.Reader
	keeps   func(name []byte) bool
	line    int   // of the next byte
	inArray bool  // an array is open
	inText  bool  // a line with a time has come since the last object
	entries []Row // the rest of an answer of Loki
	object  []byte
}

// JSON returns a reader of JSON and text. A nested object is one cell if keeps returns true for its name.
func JSON(in *bufio.Reader, keeps func(name []byte) bool) Reader {
	return &jsonRows{in: in, keeps: keeps, line: 1}
}

// MaxDepth is how deep JSON values may be nested.
const MaxDepth = 256

var errTooDeep = fmt.Errorf("values are nested deeper than %d", MaxDepth)

func (j *jsonRows) Next(r *Row) error {
	*r = Row{Cells: r.Cells[:0]}
	for len(j.entries) == 0 {
		r.Line = j.line
		c, err := j.in.ReadByte()
		switch {
		case err == io.EOF && j.inArray:
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		case c == '\n':
			j.line, r.Indented = j.line+1, false
		case c == '{' && j.opensObject(r.Indented):
			if err := j.readObject(r); err != nil {
				return err
			}
			if j.entries = lokiEntries(r); j.entries == nil {
				return nil
			}
		case c == '[' && j.opensArray(), c == ']':
			j.inArray = c == '['
		case c <= ' ' && c != escape || c == ',':
			r.Indented = true
		case c == stream.ByteOrderMark[0] && stream.HasPrefix(j.in, stream.ByteOrderMark[1:]): // files were joined
			_, _ = j.in.Discard(len(stream.ByteOrderMark) - 1)
		default:
			text, err := j.readText(c)
			r.setText(text)
			if !r.Aside && !j.inText {
				_, _, j.inText = notation.FindTime(text)
			}
			j.inArray = j.inArray && r.Aside
			return err
		}
	}
	*r, j.entries = j.entries[0], j.entries[1:]
	return nil
}

// These match what follows the first brace or bracket of JSON, and not that of "[INFO]" or of a value
// that a program has printed.
var (
	afterBrace   = regexp.MustCompile(`^\s*"`)
	afterBracket = regexp.MustCompile(`^[\s\[]*(?:[{\]]|//|# |$)`)
)

func (j *jsonRows) next() []byte {
	const enough = 64
	text, _ := j.in.Peek(enough)
	return text
}

func (j *jsonRows) opensObject(indented bool) bool {
	return !j.inText || afterBrace.Match(j.next()) && (j.inArray || !indented)
}

func (j *jsonRows) opensArray() bool { return afterBracket.Match(j.next()) }

// readText returns the rest of a line that begins with first.
func (j *jsonRows) readText(first byte) ([]byte, error) {
	j.object = append(j.object[:0], first)
	for len(j.object) <= history.MaxLine {
		part, err := j.in.ReadSlice('\n')
		j.object = append(j.object, part...)
		switch err {
		case nil, io.EOF:
			j.line++
			return j.object, nil
		case bufio.ErrBufferFull:
		default:
			return nil, err
		}
	}
	return nil, ErrLongLine
}

// readObject reads an object after its opening brace.
func (j *jsonRows) readObject(r *Row) error {
	j.inText, j.object = false, append(j.object[:0], '{')
	n := nesting{depth: 1}
	for n.depth > 0 {
		if _, err := j.in.Peek(1); err == io.EOF {
			return j.invalid()
		} else if err != nil {
			return err
		}
		part, _ := j.in.Peek(j.in.Buffered())
		part = part[:n.close(part)]
		j.object = append(j.object, part...)
		j.line += bytes.Count(part, []byte("\n"))
		_, _ = j.in.Discard(len(part))
		switch {
		case n.broken:
			return j.invalid()
		case n.depth > MaxDepth:
			return errTooDeep
		case len(j.object) > history.MaxLine:
			return ErrLongLine
		}
	}
	if !json.Valid(j.object) {
		return j.invalid()
	}
	r.addMembers(nil, j.object, j.keeps)
	return nil
}

// invalid returns why the object is not JSON.
func (j *jsonRows) invalid() error {
	err := json.NewDecoder(bytes.NewReader(j.object)).Decode(new(json.RawMessage))
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	return fmt.Errorf("not JSON: %w; mend or remove the line", err)
}

// addMembers adds the members of a valid object to a row. Those of nested objects get names such as
// "ctx.lock".
func (r *Row) addMembers(prefix, object []byte, keeps func(name []byte) bool) {
	for rest := object[1:]; ; {
		if rest = skipSeparators(rest); rest[0] == '}' {
			return
		}
		var name, value []byte
		name, rest = cutValue(rest)
		value, rest = cutValue(skipSeparators(rest))
		if name = unquote(name); prefix != nil {
			name = bytes.Join([][]byte{prefix, name}, []byte("."))
		}
		switch {
		case value[0] == '{' && !keeps(name):
			r.addMembers(name, value, keeps)
		case value[0] == 'n':
			r.Cells = append(r.Cells, Cell{Name: name, JSON: value})
		default:
			r.Cells = append(r.Cells, Cell{Name: name, Text: bytes.TrimSpace(unquote(value)), JSON: value})
		}
	}
}

func skipSeparators(text []byte) []byte {
	for text[0] <= ' ' || text[0] == ',' || text[0] == ':' {
		text = text[1:]
	}
	return text
}

// cutValue splits off the first value of the rest of a valid object.
func cutValue(text []byte) (value, rest []byte) {
	end := 1
	switch text[0] {
	case '"':
		for ; text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		end++
	case '{', '[':
		end += (&nesting{depth: 1}).close(text[1:])
	default:
		for text[end] > ' ' && text[end] != ',' && text[end] != '}' {
			end++
		}
	}
	return text[:end], text[end:]
}

// unquote returns the text of a valid string, and any other value as it is.
func unquote(value []byte) []byte {
	switch {
	case value[0] != '"':
		return value
	case bytes.IndexByte(value, '\\') < 0:
		return value[1 : len(value)-1]
	}
	var text string
	_ = json.Unmarshal(value, &text)
	return []byte(text)
}

// nesting follows the brackets of JSON that arrives in parts.
type nesting struct {
	depth           int
	inText, escaped bool
	broken          bool // a line ends within a text
}

// close returns the length of text up to the bracket that closes the last open one. It stops early
// if the JSON is broken or too deep.
func (n *nesting) close(text []byte) int {
	for i, c := range text {
		switch {
		case n.escaped:
			n.escaped = false
		case c == '"':
			n.inText = !n.inText
		case n.inText && c == '\n':
			n.broken = true
			return i + 1
		case n.inText:
			n.escaped = c == '\\'
		case c == '{' || c == '[':
			if n.depth++; n.depth > MaxDepth {
				return i + 1
			}
		case c == '}' || c == ']':
			if n.depth--; n.depth == 0 {
				return i + 1
			}
		}
	}
	return len(text)
}
