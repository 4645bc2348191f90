package h2

import (
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// The sizes of HPACK's dynamic table: at first, and the largest that a peer may choose.
const (
	initialTable = 4 << 10
	maxTable     = 64 << 10
)

// headers has the fields of a block that matter, and "" for those that are absent.
type headers struct {
	method, path, contentType, expect string
	status, contentLength, grpcStatus string
}

func (h *headers) note(f hpack.HeaderField) {
	switch f.Name {
	case ":method":
		h.method = f.Value
	case ":path":
		h.path = f.Value
	case "content-type":
		h.contentType = f.Value
	case "expect":
		h.expect = f.Value
	case ":status":
		h.status = f.Value
	case "content-length":
		h.contentLength = f.Value
	case "grpc-status":
		h.grpcStatus = f.Value
	}
}

// headerFrame is a HEADERS, PUSH_PROMISE or CONTINUATION frame.
type headerFrame interface {
	http2.Frame
	HeaderBlockFragment() []byte
	HeadersEnded() bool
}

// headerReader decodes the blocks of headers in one direction.
type headerReader struct {
	decoder *hpack.Decoder
	opener  http2.FrameHeader // of the frame that began the block
	size    int               // of the block so far
	found   headers
}

// read adds a frame to the block, and returns its fields if that ends it.
func (r *headerReader) read(in *stream.Input, f headerFrame) (found headers, ended bool) {
	if r.decoder == nil {
		r.decoder = hpack.NewDecoder(initialTable, r.found.note)
		r.decoder.SetAllowedMaxDynamicTableSize(maxTable)
	}
	if f.Header().Type != http2.FrameContinuation {
		r.opener = f.Header()
	}
	if r.size += len(f.HeaderBlockFragment()); r.size > stream.MaxHeaders {
		in.GiveUp(stream.OverLimit)
		return headers{}, false
	}
	if _, err := r.decoder.Write(f.HeaderBlockFragment()); err != nil || f.HeadersEnded() && r.decoder.Close() != nil {
		in.GiveUp(stream.Malformed)
		return headers{}, false
	}
	if f.HeadersEnded() {
		found, r.found, r.size = r.found, headers{}, 0
	}
	return found, f.HeadersEnded()
}
