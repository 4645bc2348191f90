package resp

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

const (
	maxItems    = 16  // kept of one value
	usualItems  = 8   // allocated at once
	maxItemText = 256 // bytes kept of one item
	maxNesting  = 128
	streamed    = -2 // the length "?"
)

// value reads one RESP value, and keeps its first scalars.
type value struct {
	typ     byte // of the outermost value; '_' for every nil, 0 for an inline command
	length  int  // elements of the outermost aggregate
	sum     label.Hash
	items   []item
	text    stream.Buffer // of all items
	line    stream.Buffer
	current item
	open    []aggregate

	bulkLeft   int  // bytes that are missing from a bulk string
	afterBulk  bool // the next line is the empty one that ends a bulk string
	chunked    bool // inside a streamed string
	attributes int  // how many of open are attributes, whose content is ignored
}

// item is a scalar that begins with text[from:to]. The sum covers all of it.
type item struct {
	from, to int
	sum      label.Hash
}

type aggregate struct {
	left      int // elements, or streamed
	attribute bool
}

// item returns the beginning of scalar i, or nil.
func (v *value) item(i int) []byte {
	if i >= len(v.items) {
		return nil
	}
	return v.text[v.items[i].from:v.items[i].to]
}

func (v *value) reset() {
	v.text.Reset()
	clear(v.items)
	*v = value{items: v.items[:0], text: v.text, line: v.line, open: v.open}
}

// read consumes some input, and reports whether the value is complete.
func (v *value) read(in *stream.Input) bool {
	if v.bulkLeft > 0 {
		v.extendItem(in.Take(&v.bulkLeft))
		return false
	}
	line, ended := in.Line()
	if !ended || len(v.line) > 0 || len(line) > stream.MaxBody {
		v.line.Add(line, stream.MaxBody)
		line = v.line
	}
	if !ended {
		return false
	}
	defer v.line.Reset()
	return v.readLine(in, scan.TrimLineEnd(line))
}

func (v *value) readLine(in *stream.Input, line []byte) bool {
	switch {
	case in.Request && v.typ == 0 && (len(line) == 0 || line[0] != '*'):
		v.readInline(line)
		return true
	case v.afterBulk && len(line) == 0:
		v.afterBulk = false
		return !v.chunked && v.endItem()
	case v.afterBulk || len(line) == 0 || v.chunked != (line[0] == ';'):
		in.GiveUp(stream.Malformed)
		return false
	}
	switch line[0] {
	case '+', '-', ':', '_', '#', ',', '(':
		v.begin(line[0])
		v.extendItem(line[1:])
		return v.endItem()
	case '$', '!', '=', ';', '*', '~', '>', '%', '|':
		if string(line[1:]) == "?" && line[0] != ';' {
			return v.readHeader(in, line[0], streamed)
		}
		if n, err := strconv.Atoi(string(line[1:])); err == nil && n >= -1 && n < 1<<30 {
			return v.readHeader(in, line[0], n)
		}
	case '.':
		if n := len(v.open); n > 0 && v.open[n-1].left == streamed {
			return v.endAggregate()
		}
	}
	in.GiveUp(stream.Malformed)
	return false
}

// readInline keeps the words before the first quote, after which spaces may be part of a value.
func (v *value) readInline(line []byte) {
	if i := bytes.IndexAny(line, `"'`); i >= 0 {
		line = line[:i]
		if len(bytes.TrimSpace(line)) == 0 { // It is a command all the same, and gets a reply.
			line = []byte("?")
		}
	}
	for word := range bytes.FieldsSeq(line) {
		v.extendItem(word)
		v.endItem()
		v.length++
	}
}

// readHeader begins a string or an aggregate of length n.
func (v *value) readHeader(in *stream.Input, typ byte, n int) bool {
	switch {
	case typ == ';':
		v.bulkLeft, v.afterBulk, v.chunked = n, n > 0, n > 0
		return !v.chunked && v.endItem()
	case n == -1:
		v.begin('_')
		return v.endItem()
	case typ == '$' || typ == '!' || typ == '=':
		v.begin(typ)
		v.bulkLeft, v.afterBulk, v.chunked = n, n != streamed, n == streamed
		return false
	case len(v.open) == maxNesting:
		in.GiveUp(stream.OverLimit)
		return false
	case typ == '|':
		v.attributes++
	}
	if n > 0 && (typ == '%' || typ == '|') {
		n *= 2
	}
	v.begin(typ)
	v.open = append(v.open, aggregate{left: n, attribute: typ == '|'})
	return n == 0 && v.endAggregate()
}

// begin notes the type of the next element.
func (v *value) begin(typ byte) {
	if v.attributes > 0 {
		return
	}
	v.sum = v.sum.Mix(uint64(len(v.open))).Mix(uint64(typ))
	switch len(v.open) {
	case 0:
		v.typ = typ
	case 1:
		v.length++
	}
}

func (v *value) extendItem(p []byte) {
	v.current.sum = v.current.sum.Add(p)
	if v.attributes == 0 && len(v.items) < maxItems {
		v.text.Add(p, v.current.from+v.room())
	}
}

// room returns how many bytes to keep of the current item. A script follows EVAL or SCRIPT LOAD.
func (v *value) room() int {
	if n := len(v.items); (n == 1 || n == 2) && strings.IndexByte(scan.LookUp(commands, v.item(0)).roles, 's') == n-1 {
		return maxScriptText
	}
	return maxItemText
}

// endItem, endElement and endAggregate report whether the whole value ends too.
func (v *value) endItem() bool {
	if v.attributes == 0 {
		v.sum = v.sum.Mix(uint64(v.current.sum))
		if v.current.to = len(v.text); len(v.items) < maxItems {
			v.items = append(slices.Grow(v.items, max(usualItems-len(v.items), 0)), v.current)
		}
	}
	v.current = item{from: len(v.text)}
	return v.endElement()
}

func (v *value) endElement() bool {
	if len(v.open) == 0 {
		return true
	}
	parent := &v.open[len(v.open)-1]
	if parent.left != streamed {
		parent.left--
	}
	return parent.left == 0 && v.endAggregate()
}

func (v *value) endAggregate() bool {
	ended := v.open[len(v.open)-1]
	v.open = v.open[:len(v.open)-1]
	if ended.attribute {
		v.attributes--
		return false
	}
	return v.endElement()
}
