// Package http1 decodes HTTP/1.0 and 1.1.
package http1

import (
	"bufio"
	"bytes"
	"math"
	"net/http"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/httplabel"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// parser follows HTTP/1.0 and 1.1. A response that lasts until the connection closes is
// reported at the end of its head.
type parser struct {
	messages stream.Sides[message]
	pending  stream.Queue[request]
	call     label.Label // that is being sent
	answered label.Label // by the reply
	reply    httplabel.Reply
}

type request struct {
	label.Label
	method string
}

type phase int

const (
	inHead phase = iota
	inBody
	inChunkSize
	inChunk
	inTrailers
	untilClose
)

type message struct {
	phase phase
	left  int           // bytes of the body or chunk
	lines stream.Buffer // the head, or one line
}

// Opens recognises the first line of a request.
func Opens(request bool, first []byte) scan.Match {
	n := scan.Span(first, scan.IsUpper)
	switch {
	case request && n == len(first):
		return scan.Maybe
	case !request || httplabel.Methods[string(first[:n])] == "":
		return scan.No
	}
	return scan.StartsWith(first[n:], " /", " http://", " * HTTP")
}

// New returns a parser for one connection.
func New() stream.Parser { return new(parser) }

func (*parser) Protocol() string { return "HTTP" }

func (h *parser) Step(in *stream.Input) {
	m := h.messages.Of(in.Request)
	switch {
	case m.phase == untilClose:
		in.Take(new(math.MaxInt))
	case m.left > 0:
		if part := in.Take(&m.left); !in.Request {
			h.reply.Sum = h.reply.Sum.Add(part)
		}
		if m.left == 0 && m.phase == inBody {
			h.finish(in, m, inHead)
		}
	case m.readLines(in):
		h.lines(in, m)
		m.lines.Reset()
	}
}

// readLines consumes input, and reports whether the head or line is complete.
func (m *message) readLines(in *stream.Input) bool {
	part, ended := in.Line()
	if m.lines.Add(part, stream.MaxHeaders); len(m.lines) == stream.MaxHeaders {
		in.GiveUp(stream.OverLimit)
		return false
	}
	text := scan.TrimLineEnd(m.lines)
	return ended && (m.phase != inHead || len(text) == 0 || text[len(text)-1] == '\n')
}

func (h *parser) lines(in *stream.Input, m *message) {
	switch empty := len(scan.TrimLineEnd(m.lines)) == 0; {
	case m.phase == inHead && empty, m.phase == inTrailers && !empty:
	case m.phase == inHead && in.Request:
		h.requestHead(in, m)
	case m.phase == inHead:
		h.responseHead(in, m)
	case m.phase == inChunkSize:
		m.chunkSize(in)
	case !empty:
		in.GiveUp(stream.Malformed)
	case m.phase == inChunk && in.Request:
		m.phase = inChunkSize
	case m.phase == inChunk:
		h.finish(in, m, inChunkSize)
	case in.Request || !h.reply.Continued:
		h.finish(in, m, inHead)
	default: // the end of a response whose chunks were reported
		m.phase = inHead
		in.Skip()
	}
}

func (m *message) chunkSize(in *stream.Input) {
	size, err := strconv.ParseInt(string(m.lines[:scan.Span(m.lines, scan.IsHex)]), 16, 0)
	if err != nil {
		in.GiveUp(stream.Malformed)
	}
	if m.left, m.phase = int(size), inChunk; size == 0 {
		m.phase = inTrailers
	}
}

func (m *message) head() *bufio.Reader {
	return bufio.NewReaderSize(bytes.NewReader(m.lines), len(m.lines))
}

func (h *parser) requestHead(in *stream.Input, m *message) {
	r, err := http.ReadRequest(m.head())
	if err != nil {
		in.GiveUp(stream.Malformed)
		return
	}
	method := httplabel.Method(r.Method)
	h.call = httplabel.Request(method, r.URL.EscapedPath()+"?"+r.URL.RawQuery)
	h.pending.Push(in, request{h.call, method}) // The server may answer before the body ends.
	if r.ContentLength != 0 && httplabel.AwaitsContinue(r.Header.Get("Expect")) {
		in.Ask(h.call)
		h.call = httplabel.BodyOf(h.call)
	}
	h.expectBody(in, m, r.ContentLength, r.TransferEncoding)
}

func (h *parser) responseHead(in *stream.Input, m *message) {
	call := h.pending.First()
	r, err := http.ReadResponse(m.head(), &http.Request{Method: call.method})
	if err != nil {
		in.GiveUp(stream.Malformed)
		return
	}
	h.answered, h.reply = call.Label, httplabel.Reply{Status: r.StatusCode, RetryAfter: r.Header["Retry-After"] != nil}
	if r.StatusCode >= http.StatusOK {
		h.pending.Pop()
	}
	switch {
	case r.StatusCode == http.StatusSwitchingProtocols || call.method == http.MethodConnect && r.StatusCode/100 == 2:
		h.finish(in, m, untilClose)
		in.GiveUp(stream.Unknown)
	case r.Body == http.NoBody:
		h.finish(in, m, inHead)
	default:
		h.expectBody(in, m, r.ContentLength, r.TransferEncoding)
	}
}

func (h *parser) expectBody(in *stream.Input, m *message, length int64, encodings []string) {
	switch {
	case len(encodings) > 0: // net/http accepts only "chunked"
		m.phase = inChunkSize
	case length > 0:
		m.phase, m.left = inBody, int(min(length, math.MaxInt))
	case length == 0:
		h.finish(in, m, inHead)
	default:
		h.finish(in, m, untilClose)
	}
}

// finish reports the message, and goes on in the next phase.
func (h *parser) finish(in *stream.Input, m *message, next phase) {
	if in.Request {
		in.Ask(h.call)
	} else {
		h.reply.Report(in, h.answered)
	}
	m.phase = next
}
