package protocol

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http2/hpack"
)

type headerName int

const (
	otherHeader headerName = iota
	methodHeader
	pathHeader
	statusHeader
	typeHeader
	lengthHeader
	grpcStatusHeader
	headerCount
)

var headerNames = map[string]headerName{
	":method": methodHeader, ":path": pathHeader, ":status": statusHeader,
	"content-type": typeHeader, "content-length": lengthHeader, "grpc-status": grpcStatusHeader,
}

// header is the little that is kept of a header field.
type header struct {
	name   headerName
	number int   // of a status
	grpc   bool  // of a content type
	label  label // of a method or a path
	rpc    label // of a path, if it is one of gRPC
}

// headers has the fields of one block, and nil for those that are absent.
type headers [headerCount]*header

var ignoredHeader = new(header)

func newHeader(name headerName, value string) *header {
	h := &header{name: name}
	switch name {
	case methodHeader:
		h.label = plain(Work, methodName(value))
	case pathHeader:
		h.label, h.rpc = pathLabel(value), grpcMethod(value)
	case statusHeader, grpcStatusHeader:
		h.number, _ = strconv.Atoi(value)
	case typeHeader:
		h.grpc = value == "application/grpc" || strings.HasPrefix(value, "application/grpc+")
	}
	return h
}

// staticHeaders is HPACK's static table, whose first index is 1.
var staticHeaders = func() (table [62]*header) {
	for i := 1; i < len(table); i++ {
		f, _ := hpack.NewDecoder(0, nil).DecodeFull([]byte{0x80 | byte(i)})
		table[i] = newHeader(headerNames[f[0].Name], f[0].Value)
	}
	return table
}()

// headerTable is HPACK's dynamic table, oldest entry first. It replaces hpack.Decoder,
// whose table would keep credentials. Indexes count from the newest entry, so there is no
// need to evict when the peer does.
type headerTable []*header

// maxTable entries are enough for a table of 16 KiB. The default is 4 KiB.
const maxTable = 512

func (t headerTable) at(index int) *header {
	if index < len(staticHeaders) {
		return staticHeaders[index]
	}
	if age := index - len(staticHeaders); age < len(t) {
		return t[len(t)-1-age]
	}
	return nil
}

// decode reads a block of headers, and reports whether it is well-formed.
func (t *headerTable) decode(block fields) (found headers, ok bool) {
	for len(block) > 0 {
		h := ignoredHeader
		switch first := block[0]; {
		case first&0x80 != 0:
			h = t.at(block.hpackInteger(7))
		case first&0x40 != 0:
			h = t.literal(&block, 6)
			if *t = append(*t, h); len(*t) > maxTable {
				*t = slices.Delete(*t, 0, 1)
			}
		case first&0x20 != 0: // a new size of the table
			block.hpackInteger(5)
		default:
			h = t.literal(&block, 4)
		}
		if h == nil {
			return found, false
		}
		found[h.name] = h
	}
	return found, true
}

// literal reads a field whose name has an index of so many bits. It returns nil if that is malformed.
func (t headerTable) literal(block *fields, bits int) *header {
	var name headerName
	if index := block.hpackInteger(bits); index == 0 {
		text, _ := block.hpackString(true)
		name = headerNames[text]
	} else if h := t.at(index); h != nil {
		name = h.name
	} else {
		return nil
	}
	switch value, ok := block.hpackString(name != otherHeader); {
	case !ok:
		return nil
	case name != otherHeader:
		return newHeader(name, value)
	}
	return ignoredHeader
}

// hpackInteger consumes an integer with a prefix of so many bits. A malformed one is huge.
func (f *fields) hpackInteger(bits int) int {
	full := 1<<bits - 1
	if n := f.littleEndian(1) & full; n < full {
		return n
	}
	more, ok := f.varint()
	if !ok || more > 1<<30 {
		return math.MaxInt
	}
	return full + int(more)
}

// hpackString consumes a string, and decodes it only if it is wanted.
func (f *fields) hpackString(wanted bool) (text string, ok bool) {
	if len(*f) == 0 {
		return "", false
	}
	huffman := (*f)[0]&0x80 != 0
	size := f.hpackInteger(7)
	switch raw := f.next(size); {
	case !wanted || len(raw) < size:
		return "", len(raw) == size
	case huffman:
		text, err := hpack.HuffmanDecodeToString(raw)
		return text, err == nil
	default:
		return string(raw), true
	}
}
