package protocol

import (
	"bytes"
	"strconv"
)

const (
	maxItems    = 16  // kept of one value
	maxItemText = 256 // bytes kept of one item
	maxNesting  = 128
	streamed    = -2 // the length "?"
)

// respValue reads one RESP value, and keeps its first scalars.
type respValue struct {
	typ     byte // of the outermost value; '_' for every nil, 0 for an inline command
	length  int  // elements of the outermost aggregate
	sum     hash
	items   []respItem
	text    buffer // of all items
	line    buffer
	current respItem
	open    []respAggregate

	bulkLeft   int  // bytes that are missing from a bulk string
	afterBulk  bool // the next line is the empty one that ends a bulk string
	chunked    bool // inside a streamed string
	attributes int  // how many of open are attributes, whose content is ignored
}

// respItem is a scalar that begins with text[from:to]. The sum covers all of it.
type respItem struct {
	from, to int
	sum      hash
}

type respAggregate struct {
	left      int // elements, or streamed
	attribute bool
}

// item returns the beginning of scalar i, or nil.
func (v *respValue) item(i int) []byte {
	if i >= len(v.items) {
		return nil
	}
	return v.text[v.items[i].from:v.items[i].to]
}

func (v *respValue) reset() {
	v.text.reset()
	clear(v.items)
	*v = respValue{items: v.items[:0], text: v.text, line: v.line, open: v.open}
}

// read consumes some input, and reports whether the value is complete.
func (v *respValue) read(in *input) bool {
	if v.bulkLeft > 0 {
		v.extendItem(in.take(&v.bulkLeft))
		return false
	}
	line, ended := in.line()
	if !ended || len(v.line) > 0 || len(line) > maxBody {
		v.line.add(line, maxBody)
		line = v.line
	}
	if !ended {
		return false
	}
	defer v.line.reset()
	return v.readLine(in, trimLineEnd(line))
}

func trimLineEnd(line []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
}

func (v *respValue) readLine(in *input, line []byte) bool {
	switch {
	case in.request && v.typ == 0 && (len(line) == 0 || line[0] != '*'):
		v.readInline(line)
		return true
	case v.afterBulk && len(line) == 0:
		v.afterBulk = false
		return !v.chunked && v.endItem()
	case v.afterBulk || len(line) == 0 || v.chunked != (line[0] == ';'):
		in.giveUp(malformed)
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
	in.giveUp(malformed)
	return false
}

// readInline keeps the words before the first quote, after which spaces may be part of a value.
func (v *respValue) readInline(line []byte) {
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
func (v *respValue) readHeader(in *input, typ byte, n int) bool {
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
		in.giveUp(overLimit)
		return false
	case typ == '|':
		v.attributes++
	}
	if n > 0 && (typ == '%' || typ == '|') {
		n *= 2
	}
	v.begin(typ)
	v.open = append(v.open, respAggregate{left: n, attribute: typ == '|'})
	return n == 0 && v.endAggregate()
}

// begin notes the type of the next element.
func (v *respValue) begin(typ byte) {
	if v.attributes > 0 {
		return
	}
	v.sum = v.sum.mix(uint64(len(v.open))).mix(uint64(typ))
	switch len(v.open) {
	case 0:
		v.typ = typ
	case 1:
		v.length++
	}
}

func (v *respValue) extendItem(p []byte) {
	v.current.sum = v.current.sum.add(p)
	if v.attributes == 0 && len(v.items) < maxItems {
		v.text.add(p, v.current.from+maxItemText)
	}
}

// endItem, endElement and endAggregate report whether the whole value ends too.
func (v *respValue) endItem() bool {
	if v.attributes == 0 {
		v.sum = v.sum.mix(uint64(v.current.sum))
		if v.current.to = len(v.text); len(v.items) < maxItems {
			v.items = append(v.items, v.current)
		}
	}
	v.current = respItem{from: len(v.text)}
	return v.endElement()
}

func (v *respValue) endElement() bool {
	if len(v.open) == 0 {
		return true
	}
	parent := &v.open[len(v.open)-1]
	if parent.left != streamed {
		parent.left--
	}
	return parent.left == 0 && v.endAggregate()
}

func (v *respValue) endAggregate() bool {
	ended := v.open[len(v.open)-1]
	v.open = v.open[:len(v.open)-1]
	if ended.attribute {
		v.attributes--
		return false
	}
	return v.endElement()
}
