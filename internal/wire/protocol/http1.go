package protocol

import (
	"bufio"
	"bytes"
	"math"
	"net/http"
	"strconv"
)

// http1 follows HTTP/1.0 and 1.1. A response that lasts until the connection closes is
// reported at the end of its head.
type http1 struct {
	messages sides[http1Message]
	pending  queue[http1Call]
	call     label // that is being sent
	answered label // by the reply
	reply    httpReply
}

type http1Call struct {
	label
	method string
}

type http1Phase int

const (
	inHead http1Phase = iota
	inBody
	inChunkSize
	inChunk
	inTrailers
	untilClose
)

type http1Message struct {
	phase http1Phase
	left  int    // bytes of the body or chunk
	lines buffer // the head, or one line
}

func opensHTTP1(request bool, first []byte) match {
	n := span(first, isUpper)
	switch {
	case request && n == len(first):
		return maybe
	case !request || httpMethods[string(first[:n])] == "":
		return no
	}
	return startsWith(first[n:], " /", " http://", " * HTTP")
}

func (*http1) protocol() string { return "HTTP" }

func (h *http1) step(in *input) {
	m := h.messages.of(in.request)
	switch {
	case m.phase == untilClose:
		in.take(new(math.MaxInt))
	case m.left > 0:
		if part := in.take(&m.left); !in.request {
			h.reply.sum = h.reply.sum.add(part)
		}
		if m.left == 0 && m.phase == inBody {
			h.finish(in, m, inHead)
		}
	case m.readLines(in):
		h.lines(in, m)
		m.lines.reset()
	}
}

// readLines consumes input, and reports whether the head or line is complete.
func (m *http1Message) readLines(in *input) bool {
	part, ended := in.line()
	if m.lines.add(part, maxHeaders); len(m.lines) == maxHeaders {
		in.giveUp(overLimit)
		return false
	}
	text := trimLineEnd(m.lines)
	return ended && (m.phase != inHead || len(text) == 0 || text[len(text)-1] == '\n')
}

func (h *http1) lines(in *input, m *http1Message) {
	switch empty := len(trimLineEnd(m.lines)) == 0; {
	case m.phase == inHead && empty, m.phase == inTrailers && !empty:
	case m.phase == inHead && in.request:
		h.requestHead(in, m)
	case m.phase == inHead:
		h.responseHead(in, m)
	case m.phase == inChunkSize:
		m.chunkSize(in)
	case !empty:
		in.giveUp(malformed)
	case m.phase == inChunk && in.request:
		m.phase = inChunkSize
	case m.phase == inChunk:
		h.finish(in, m, inChunkSize)
	case in.request || !h.reply.continued:
		h.finish(in, m, inHead)
	default: // the end of a response whose chunks were reported
		m.phase = inHead
		in.skip()
	}
}

func (m *http1Message) chunkSize(in *input) {
	size, err := strconv.ParseInt(string(m.lines[:span(m.lines, isHex)]), 16, 0)
	if err != nil {
		in.giveUp(malformed)
	}
	if m.left, m.phase = int(size), inChunk; size == 0 {
		m.phase = inTrailers
	}
}

func (m *http1Message) head() *bufio.Reader {
	return bufio.NewReaderSize(bytes.NewReader(m.lines), len(m.lines))
}

func (h *http1) requestHead(in *input, m *http1Message) {
	r, err := http.ReadRequest(m.head())
	if err != nil {
		in.giveUp(malformed)
		return
	}
	method := methodName(r.Method)
	h.call = pathLabel(r.URL.EscapedPath() + "?" + r.URL.RawQuery).after(method)
	h.pending.push(in, http1Call{h.call, method}) // The server may answer before the body ends.
	if r.ContentLength != 0 && awaitsContinue(r.Header.Get("Expect")) {
		in.ask(h.call)
		h.call = bodyOf(h.call)
	}
	h.expectBody(in, m, r.ContentLength, r.TransferEncoding)
}

func (h *http1) responseHead(in *input, m *http1Message) {
	call := h.pending.first()
	r, err := http.ReadResponse(m.head(), &http.Request{Method: call.method})
	if err != nil {
		in.giveUp(malformed)
		return
	}
	h.answered, h.reply = call.label, httpReply{status: r.StatusCode}
	if r.StatusCode >= http.StatusOK {
		h.pending.pop()
	}
	switch {
	case r.StatusCode == http.StatusSwitchingProtocols || call.method == http.MethodConnect && r.StatusCode/100 == 2:
		h.finish(in, m, untilClose)
		in.giveUp(unknown)
	case r.Body == http.NoBody:
		h.finish(in, m, inHead)
	default:
		h.expectBody(in, m, r.ContentLength, r.TransferEncoding)
	}
}

func (h *http1) expectBody(in *input, m *http1Message, length int64, encodings []string) {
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
func (h *http1) finish(in *input, m *http1Message, next http1Phase) {
	if in.request {
		in.ask(h.call)
	} else {
		h.reply.report(in, h.answered)
	}
	m.phase = next
}
