package protocol

import (
	"bytes"
	"cmp"
	"net/http"
	"strconv"

	"golang.org/x/net/http2"
)

var h2Framing = framing{9, maxHeaders, func(head []byte) int { return bigEndian(head[:3]) }}

// h2 follows HTTP/2 in clear text. http2.Framer needs a whole frame, so it gets only
// those with headers.
type h2 struct {
	peers   sides[h2Peer]
	streams map[uint32]*h2Stream
	source  bytes.Reader // of the framer
	framer  *http2.Framer
	preface int // bytes that were read of it
	name    string
}

// h2Peer is the state of one direction.
type h2Peer struct {
	frame
	padding int // of a DATA frame
	headers headerReader
}

type h2Stream struct {
	label     // of the latest request
	method    label
	grpc      bool
	messages  sides[frame] // of gRPC
	reply     httpReply
	announced bool // the request was reported before its body
	sized     bool // the response states its length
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
	h.source.Reset(p.head[:])
	head, _ := http2.ReadFrameHeader(&h.source) // fails only if bytes are missing
	if head.Type == http2.FrameData {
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
		h.streams = map[uint32]*h2Stream{}
		in.ask(plain(Handshake, "preface"))
	}
}

func (h *h2) controlFrame(in *input, p *h2Peer, head http2.FrameHeader) {
	switch head.Type {
	case http2.FrameHeaders, http2.FramePushPromise, http2.FrameContinuation:
		h.headerFrame(in, p, head)
	case http2.FrameSettings, http2.FrameGoAway:
		reportConnectionFrame(in, head, Handshake)
	case http2.FramePing:
		reportConnectionFrame(in, head, Ping)
	case http2.FrameRSTStream:
		if s := h.streams[head.StreamID]; s != nil && in.request {
			in.ask(s.method.after("cancel"))
		} else if s != nil {
			in.answer(s.label, "reset", p.sum)
		}
		delete(h.streams, head.StreamID)
	}
}

// reportConnectionFrame reports a frame that concerns the whole connection.
func reportConnectionFrame(in *input, head http2.FrameHeader, kind Kind) {
	name, to := head.Type.String(), label{kind: kind}
	if head.Flags.Has(http2.FlagPingAck) { // the same bit as in SETTINGS
		name, to = name+" ack", plain(kind, name)
	}
	if in.request {
		in.ask(plain(kind, name))
	} else {
		in.answer(to, name, 0)
	}
}

func (h *h2) headerFrame(in *input, p *h2Peer, head http2.FrameHeader) {
	if p.size > len(p.body) {
		in.giveUp(overLimit)
		return
	}
	if h.framer == nil {
		h.framer = http2.NewFramer(nil, &h.source)
	}
	h.source.Reset(p.body)
	f, err := h.framer.ReadFrameForHeader(head)
	if err != nil {
		in.giveUp(malformed)
		return
	}
	if found, ended := p.headers.read(in, f.(headerFrame)); ended && p.headers.opener.Type == http2.FrameHeaders {
		h.headers(in, p.headers.opener, found)
	}
}

func (h *h2) headers(in *input, head http2.FrameHeader, found headers) {
	if in.request && found.method != "" {
		h.open(in, head.StreamID, found)
	}
	s := h.streams[head.StreamID]
	if s == nil {
		return
	}
	if found.status != "" && !in.request {
		status, _ := strconv.Atoi(found.status)
		s.reply, s.sized = httpReply{status: status}, found.contentLength != ""
		s.grpc = s.grpc && status == http.StatusOK
		if status < http.StatusOK {
			s.reply.report(in, s.label)
		}
	}
	if head.Flags.Has(http2.FlagHeadersEndStream) {
		h.end(in, head.StreamID, found.grpcStatus)
	} else if in.request && !s.grpc && awaitsContinue(found.expect) {
		in.ask(s.label)
		s.announced = true
	}
}

func (h *h2) open(in *input, id uint32, found headers) {
	if len(h.streams) == maxPending {
		in.giveUp(overLimit)
		return
	}
	s := new(h2Stream)
	if s.method, s.grpc = grpcMethod(found); s.grpc {
		h.name = "gRPC"
	} else {
		h.name, s.method = cmp.Or(h.name, "HTTP"), pathLabel(found.path).after(methodName(found.method))
	}
	s.label, h.streams[id] = s.method, s
}

// readData consumes some of a DATA frame, without buffering it.
func (h *h2) readData(in *input, p *h2Peer, head http2.FrameHeader) {
	s := h.streams[head.StreamID]
	switch content := p.left - p.padding; {
	case p.left == 0 || in.read == len(in.data):
	case p.left == p.size && head.Flags.Has(http2.FlagDataPadded):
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
	if head.Flags.Has(http2.FlagDataEndStream) {
		h.end(in, head.StreamID, "")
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
func (h *h2) end(in *input, id uint32, grpcStatus string) {
	switch s := h.streams[id]; {
	case in.request:
		if s.announced {
			in.ask(bodyOf(s.label))
		} else if !s.grpc {
			in.ask(s.label)
		}
		return
	case grpcStatus != "" && (grpcStatus != "0" || !s.reply.continued):
		name := grpcStatusName(grpcStatus)
		in.answer(s.label, name, hash(0).add([]byte(name)))
	case !s.reply.continued:
		s.reply.report(in, s.label)
	default:
		in.skip()
	}
	delete(h.streams, id)
}
