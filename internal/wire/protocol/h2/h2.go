// Package h2 decodes HTTP/2 in clear text, and gRPC on top of it.
package h2

import (
	"bytes"
	"cmp"
	"net/http"
	"strconv"

	"golang.org/x/net/http2"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/httplabel"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

var frames = stream.Framing{HeadLen: 9, Keep: stream.MaxHeaders, Size: func(head []byte) int { return scan.BigEndian(head[:3]) }}

// parser follows the streams of a connection. http2.Framer needs a whole frame, so it gets
// only those with headers.
type parser struct {
	peers   stream.Sides[peer]
	streams map[uint32]*exchange
	source  bytes.Reader // of the framer
	framer  *http2.Framer
	preface int    // bytes that were read of it
	name    string // of the protocol
}

// peer is the state of one direction.
type peer struct {
	stream.Frame
	padding int // of a DATA frame
	headers headerReader
}

// exchange is the state of one stream.
type exchange struct {
	label.Label // of the latest request
	method      label.Label
	grpc        bool
	messages    stream.Sides[stream.Frame] // of gRPC
	reply       httplabel.Reply
	announced   bool // the request was reported before its body
	sized       bool // the response states its length
}

// Opens recognises the client's preface, or the settings that a server may send before it.
func Opens(request bool, first []byte) scan.Match {
	if request {
		return scan.StartsWith(first, http2.ClientPreface)
	}
	if len(first) > 2 && first[2]%6 != 0 {
		return scan.No
	}
	return scan.StartsWith(first, "\x00\x00?\x04\x00\x00\x00\x00\x00")
}

// New returns a parser for one connection.
func New() stream.Parser { return new(parser) }

func (h *parser) Protocol() string { return h.name }

func (h *parser) Step(in *stream.Input) {
	if in.Request && h.preface < len(http2.ClientPreface) {
		h.readPreface(in)
		return
	}
	p := h.peers.Of(in.Request)
	if !p.ReadHead(in, frames) {
		return
	}
	h.source.Reset(p.Head[:])
	head, _ := http2.ReadFrameHeader(&h.source) // fails only if bytes are missing
	s := h.streams[head.StreamID]
	in.Context = stream.Context{Stream: head.StreamID, Responding: s != nil && s.reply.Status != 0}
	if head.Type == http2.FrameData {
		h.readData(in, p, head)
	} else if p.Read(in, frames) {
		h.controlFrame(in, p, head)
	}
	if p.Left == 0 {
		p.Reset()
		p.padding = 0
	}
}

func (h *parser) readPreface(in *stream.Input) {
	want := http2.ClientPreface[h.preface:]
	part := in.Take(new(len(want)))
	h.preface += len(part)
	switch scan.StartsWith(part, want) {
	case scan.No:
		in.GiveUp(stream.Unknown)
	case scan.Yes:
		h.streams = map[uint32]*exchange{}
		in.Ask(label.Plain(label.Handshake, "preface"))
	}
}

func (h *parser) controlFrame(in *stream.Input, p *peer, head http2.FrameHeader) {
	switch head.Type {
	case http2.FrameHeaders, http2.FramePushPromise, http2.FrameContinuation:
		h.headerFrame(in, p, head)
	case http2.FrameSettings, http2.FrameGoAway:
		reportConnectionFrame(in, head, label.Handshake)
	case http2.FramePing:
		reportConnectionFrame(in, head, label.Ping)
	case http2.FrameRSTStream:
		if s := h.streams[head.StreamID]; s != nil && in.Request {
			in.Ask(s.method.After("cancel").Doing(fact.Plumbing | fact.Unanswered))
		} else if s != nil {
			in.Answer(s.Label, "reset", p.Sum)
		}
		delete(h.streams, head.StreamID)
	}
}

// reportConnectionFrame reports a frame that concerns the whole connection.
func reportConnectionFrame(in *stream.Input, head http2.FrameHeader, kind label.Kind) {
	name, to := head.Type.String(), label.Label{Kind: kind}
	if head.Flags.Has(http2.FlagPingAck) { // the same bit as in SETTINGS
		name, to = name+" ack", label.Plain(kind, name)
	}
	if in.Request && head.Type == http2.FrameGoAway {
		in.Ask(label.Plain(kind, name).Doing(fact.Unanswered))
	} else if in.Request {
		in.Ask(label.Plain(kind, name))
	} else {
		in.Answer(to, name, 0)
	}
}

func (h *parser) headerFrame(in *stream.Input, p *peer, head http2.FrameHeader) {
	if p.Size > len(p.Body) {
		in.GiveUp(stream.OverLimit)
		return
	}
	if h.framer == nil {
		h.framer = http2.NewFramer(nil, &h.source)
	}
	h.source.Reset(p.Body)
	f, err := h.framer.ReadFrameForHeader(head)
	if err != nil {
		in.GiveUp(stream.Malformed)
		return
	}
	if found, ended := p.headers.read(in, f.(headerFrame)); ended && p.headers.opener.Type == http2.FrameHeaders {
		h.headers(in, p.headers.opener, found)
	}
}

func (h *parser) headers(in *stream.Input, head http2.FrameHeader, found headers) {
	if in.Request && found.method != "" {
		h.open(in, head.StreamID, found)
	}
	s := h.streams[head.StreamID]
	if s == nil {
		return
	}
	if found.status != "" && !in.Request {
		status, _ := strconv.Atoi(found.status)
		s.reply, s.sized = httplabel.Reply{Status: status}, found.contentLength != ""
		s.grpc = s.grpc && status == http.StatusOK
		if status < http.StatusOK {
			s.reply.Report(in, s.Label)
		}
	}
	if head.Flags.Has(http2.FlagHeadersEndStream) {
		h.end(in, head.StreamID, found.grpcStatus)
	} else if in.Request && !s.grpc && httplabel.AwaitsContinue(found.expect) {
		in.Ask(s.Label)
		s.announced = true
	}
}

func (h *parser) open(in *stream.Input, id uint32, found headers) {
	if len(h.streams) == stream.MaxPending {
		in.GiveUp(stream.OverLimit)
		return
	}
	s := new(exchange)
	if s.method, s.grpc = grpcMethod(found); s.grpc {
		h.name = "gRPC"
	} else {
		h.name, s.method = cmp.Or(h.name, "HTTP"), httplabel.Request(found.method, found.path)
	}
	s.Label, h.streams[id] = s.method, s
}

// readData consumes some of a DATA frame, without buffering it.
func (h *parser) readData(in *stream.Input, p *peer, head http2.FrameHeader) {
	s := h.streams[head.StreamID]
	switch content := p.Left - p.padding; {
	case p.Left == 0 || in.Exhausted():
	case p.Left == p.Size && head.Flags.Has(http2.FlagDataPadded):
		p.padding, p.Left = int(in.Take(new(1))[0]), p.Left-1
	case s != nil && content > 0:
		p.Left -= s.readContent(in, content)
	default:
		in.Take(&p.Left)
	}
	if s == nil || p.Left > 0 {
		return
	}
	if !in.Request && !s.grpc && !s.sized && p.Size > 0 {
		s.reply.Report(in, s.Label)
	}
	if head.Flags.Has(http2.FlagDataEndStream) {
		h.end(in, head.StreamID, "")
	}
}

// readContent consumes at most limit bytes of a body, and returns how many.
func (s *exchange) readContent(in *stream.Input, limit int) int {
	if s.grpc {
		return in.Within(limit, s.readGRPC)
	}
	part := in.Take(&limit)
	if !in.Request {
		s.reply.Sum = s.reply.Sum.Add(part)
	}
	return len(part)
}

// end handles the end of one direction of a stream. The successful end of a response is
// no message if parts of it were reported.
func (h *parser) end(in *stream.Input, id uint32, grpcStatus string) {
	switch s := h.streams[id]; {
	case in.Request:
		if s.announced {
			in.Ask(httplabel.BodyOf(s.Label))
		} else if !s.grpc {
			in.Ask(s.Label)
		}
		return
	case grpcStatus != "" && (grpcStatus != "0" || !s.reply.Continued):
		name := grpcStatusName(grpcStatus)
		if in.Answer(s.Label, name, label.Hash(0).Add([]byte(name))); grpcStatus != "0" {
			in.Explain(fact.Error(name))
		}
	case !s.reply.Continued:
		s.reply.Report(in, s.Label)
	default:
		in.Skip()
	}
	delete(h.streams, id)
}
