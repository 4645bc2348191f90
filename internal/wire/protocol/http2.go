package protocol

import (
	"cmp"
	"net/http"

	"golang.org/x/net/http2"
)

var h2Framing = framing{9, maxHeaders, func(head []byte) int { return bigEndian(head[:3]) }}

// h2 follows HTTP/2 in clear text. It reads the frames itself, because http2.Framer
// buffers each one whole.
type h2 struct {
	peers   sides[h2Peer]
	streams map[int]*h2Stream
	preface int // bytes that were read of it
	name    string
}

// h2Peer is the state of one direction.
type h2Peer struct {
	frame
	padding int // of a DATA frame
	table   headerTable
	block   buffer // unfinished headers
	opener  h2Head // the frame that began them
}

type h2Head struct {
	typ    http2.FrameType
	flags  http2.Flags
	stream int
}

type h2Stream struct {
	label    // of the latest request
	method   label
	grpc     bool
	messages sides[frame] // of gRPC
	reply    httpReply
	sized    bool // the response states its length
}

// opensHTTP2 recognises the client's preface, or the settings that a server may send before it.
func opensHTTP2(request bool, first []byte) match {
	if request {
		return startsWith(first, http2.ClientPreface)
	}
	if len(first) > 2 && first[2]%6 != 0 {
		return no
	}
	return startsWith(first, "\x00\x00?\x04\x00\x00\x00\x00\x00")
}

func (h *h2) protocol() string { return h.name }

func (h *h2) step(in *input) {
	if in.request && h.preface < len(http2.ClientPreface) {
		h.readPreface(in)
		return
	}
	p := h.peers.of(in.request)
	if !p.readHead(in, h2Framing) {
		return
	}
	head := h2Head{http2.FrameType(p.head[3]), http2.Flags(p.head[4]), bigEndian(p.head[5:]) & (1<<31 - 1)}
	if head.typ == http2.FrameData {
		h.readData(in, p, head)
	} else if p.read(in, h2Framing) {
		h.controlFrame(in, p, head)
	}
	if p.left == 0 {
		p.reset()
		p.padding = 0
	}
}

func (h *h2) readPreface(in *input) {
	want := http2.ClientPreface[h.preface:]
	part := in.take(new(len(want)))
	h.preface += len(part)
	switch startsWith(part, want) {
	case no:
		in.giveUp(unknown)
	case yes:
		h.streams = map[int]*h2Stream{}
		in.ask(plain(Handshake, "preface"))
	}
}

func (h *h2) controlFrame(in *input, p *h2Peer, head h2Head) {
	switch head.typ {
	case http2.FrameHeaders, http2.FramePushPromise, http2.FrameContinuation:
		h.headerFrame(in, p, head)
	case http2.FrameSettings, http2.FrameGoAway:
		head.report(in, Handshake)
	case http2.FramePing:
		head.report(in, Ping)
	case http2.FrameRSTStream:
		if s := h.streams[head.stream]; s != nil && in.request {
			in.ask(s.method.after("cancel"))
		} else if s != nil {
			in.answer(s.label, "reset", p.sum)
		}
		delete(h.streams, head.stream)
	}
}

// report reports a frame that concerns the whole connection.
func (head h2Head) report(in *input, kind Kind) {
	name, to := head.typ.String(), label{kind: kind}
	if head.flags.Has(http2.FlagPingAck) { // the same bit as in SETTINGS
		name, to = name+" ack", plain(kind, name)
	}
	if in.request {
		in.ask(plain(kind, name))
	} else {
		in.answer(to, name, 0)
	}
}

// fragment strips what surrounds the headers in a HEADERS or PUSH_PROMISE frame.
func (head h2Head) fragment(body fields) fields {
	padding := 0
	if head.flags.Has(http2.FlagHeadersPadded) {
		padding = body.littleEndian(1)
	}
	if head.typ == http2.FramePushPromise {
		body.next(4)
	} else if head.flags.Has(http2.FlagHeadersPriority) {
		body.next(5)
	}
	return body[:max(len(body)-padding, 0)]
}

func (h *h2) headerFrame(in *input, p *h2Peer, head h2Head) {
	fragment := fields(p.body)
	if head.typ != http2.FrameContinuation {
		p.opener, fragment = head, head.fragment(fragment)
	}
	if len(p.block)+p.size > maxHeaders {
		in.giveUp(overLimit)
		return
	}
	if p.block.add(fragment, maxHeaders); !head.flags.Has(http2.FlagHeadersEndHeaders) {
		return
	}
	found, ok := p.table.decode(fields(p.block))
	p.block.wipe()
	if !ok {
		in.giveUp(malformed)
	} else if p.opener.typ == http2.FrameHeaders {
		h.headers(in, p.opener, found)
	}
}

func (h *h2) headers(in *input, head h2Head, found headers) {
	if in.request && found[methodHeader] != nil {
		h.open(in, head.stream, found)
	}
	s := h.streams[head.stream]
	if s == nil {
		return
	}
	if status := found[statusHeader]; status != nil && !in.request {
		s.reply, s.sized = httpReply{status: status.number}, found[lengthHeader] != nil
		s.grpc = s.grpc && status.number == http.StatusOK
		if status.number < http.StatusOK {
			s.reply.report(in, s.label)
		}
	}
	if head.flags.Has(http2.FlagHeadersEndStream) {
		h.end(in, head.stream, found[grpcStatusHeader])
	}
}

func (h *h2) open(in *input, id int, found headers) {
	if len(h.streams) == maxPending {
		in.giveUp(overLimit)
		return
	}
	path := cmp.Or(found[pathHeader], ignoredHeader)
	s := &h2Stream{grpc: cmp.Or(found[typeHeader], ignoredHeader).grpc && path.rpc.name != ""}
	if s.grpc {
		h.name, s.method = "gRPC", path.rpc
	} else {
		h.name, s.method = cmp.Or(h.name, "HTTP"), path.label.after(found[methodHeader].label.name)
		if path.rpc.name != "" { // What looks like a method may be a token.
			path.rpc = path.label
		}
	}
	s.label, h.streams[id] = s.method, s
}

// readData consumes some of a DATA frame, without buffering it.
func (h *h2) readData(in *input, p *h2Peer, head h2Head) {
	s := h.streams[head.stream]
	switch content := p.left - p.padding; {
	case p.left == 0 || in.read == len(in.data):
	case p.left == p.size && head.flags.Has(http2.FlagDataPadded):
		p.padding, p.left = int(in.take(new(1))[0]), p.left-1
	case s != nil && content > 0:
		p.left -= s.readContent(in, content)
	default:
		in.take(&p.left)
	}
	if s == nil || p.left > 0 {
		return
	}
	if !in.request && !s.grpc && !s.sized && p.size > 0 {
		s.reply.report(in, s.label)
	}
	if head.flags.Has(http2.FlagDataEndStream) {
		h.end(in, head.stream, nil)
	}
}

// readContent consumes at most limit bytes of a body, and returns how many.
func (s *h2Stream) readContent(in *input, limit int) int {
	data, before := in.data, in.read
	if s.grpc {
		in.data = data[:min(len(data), before+limit)]
		s.readGRPC(in)
		in.data = data
	} else if part := in.take(&limit); !in.request {
		s.reply.sum = s.reply.sum.add(part)
	}
	return in.read - before
}

// end handles the end of one direction of a stream. The successful end of a response is
// no message if parts of it were reported.
func (h *h2) end(in *input, id int, grpcStatus *header) {
	switch s := h.streams[id]; {
	case in.request:
		if !s.grpc {
			in.ask(s.label)
		}
		return
	case grpcStatus != nil && (grpcStatus.number != 0 || !s.reply.continued):
		in.answer(s.label, grpcStatusName(grpcStatus.number), hash(grpcStatus.number))
	case !s.reply.continued:
		s.reply.report(in, s.label)
	default:
		in.skip()
	}
	delete(h.streams, id)
}
