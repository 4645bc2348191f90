package rows

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// jsonRows reads JSON objects, on lines of their own or in arrays. encoding/json validates them. It
// does not split them, because it knows no lines and would allocate for each field.
type jsonRows struct {
	in      *bufio.Reader
	keeps   func(name []byte) bool
	line    int  // of the next byte
	inArray bool // an array is open
	begun   bool // an object was read
	object  []byte
}

// JSON returns a reader of JSON. A nested object is one cell if keeps returns true for its name.
func JSON(in *bufio.Reader, keeps func(name []byte) bool) Reader {
	return &jsonRows{in: in, keeps: keeps, line: 1}
}

// MaxDepth is how deep JSON values may be nested.
const MaxDepth = 256

var errTooDeep = fmt.Errorf("values are nested deeper than %d", MaxDepth)

func (j *jsonRows) Next(r *Row) error {
	r.Cells, r.Text = r.Cells[:0], false
	for {
		r.Line = j.line
		c, err := j.in.ReadByte()
		switch {
		case err == io.EOF && j.inArray:
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		case c == '\n':
			j.line++
		case c == '{':
			return j.readObject(r)
		case c == '[' || c == ']':
			j.inArray = c == '['
		case c <= ' ' || c == ',':
		case c == stream.ByteOrderMark[0] && stream.HasPrefix(j.in, stream.ByteOrderMark[1:]): // files were joined
			_, _ = j.in.Discard(len(stream.ByteOrderMark) - 1)
		default:
			j.inArray = j.inArray && !isText(c)
			text, err := j.readText(c)
			if err != nil {
				return err
			}
			if title := !j.begun && !bytes.Contains(text, []byte("{")); !title && !isComment(text) {
				r.Text, r.Cells = true, append(r.Cells, Cell{Text: bytes.TrimSpace(text)})
				return nil
			}
		}
	}
}

// isText reports whether a line that continues with c is no comment. A bracket before it, as in
// "[INFO]", opens no array.
func isText(c byte) bool { return c != '/' && c != '#' }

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
	j.begun, j.object = true, append(j.object[:0], '{')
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
	j.addMembers(r, nil, j.object)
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
func (j *jsonRows) addMembers(r *Row, prefix, object []byte) {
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
		case value[0] == '{' && !j.keeps(name):
			j.addMembers(r, name, value)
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
