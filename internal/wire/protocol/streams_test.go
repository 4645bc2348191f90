package protocol

import (
	"slices"
	"testing"

	"golang.org/x/net/http2"
)

// interleavedStreams has the features of HTTP/2 that the recorded libraries do not use.
var interleavedStreams = h2Session(
	client(h2Frames(func(f *http2.Framer) {
		block := h2Block(":method", "POST", ":path", "/etcdserverpb.KV/Txn", "content-type", "application/grpc+proto")
		f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block[:5], PadLength: 3, Priority: http2.PriorityParam{Weight: 1}})
		f.WriteContinuation(1, true, block[5:])
		f.WriteRawFrame(0xee, 0, 0, []byte("an extension"))
		f.WriteDataPadded(1, false, []byte(grpcMessage("\x08\x01")[:3]), make([]byte, 4))
	})+grpcOpen(3, "/grpc.health.v1.Health/Check")+h2Data(3, true, grpcMessage(""))+h2Data(1, true, grpcMessage("\x08\x01")[3:])),
	client(grpcOpen(5, "/a.Watch/Watch")+h2Data(5, false, grpcMessage("")+grpcMessage(""))),
	client(grpcOpen(7, "/a.KV/Put")+h2Data(7, true, grpcMessage(""))),
	server(h2Frames(func(f *http2.Framer) {
		block := h2Block(":method", "GET", ":path", "/pushed")
		f.WritePushPromise(http2.PushPromiseParam{StreamID: 1, PromiseID: 2, BlockFragment: block[:2]})
		f.WriteContinuation(1, true, block[2:])
		f.WriteRSTStream(5, http2.ErrCodeInternal)
	})+h2Headers(2, true, ":status", "200")),
	server(h2Headers(1, false, ":status", "200")+h2Headers(3, true, ":status", "200", "grpc-status", "12")+h2Headers(7, true, ":status", "503")),
	server(h2Data(1, false, grpcMessage("x"))+h2Headers(1, true, "grpc-status", "14")),
)

func TestInterleavedStreams(t *testing.T) {
	messages, outcome := interleavedStreams.decode(t)
	var got []string
	for _, m := range messages {
		got = append(got, title(m))
	}
	want := []string{
		"preface [handshake]", "Health/Check [ping]", "KV/Txn", "Watch/Watch", "Watch/Watch", "KV/Put",
		"Watch/Watch → reset", "Health/Check → Unimplemented [ping]", "KV/Put → 503 Service Unavailable",
		"KV/Txn → response", "KV/Txn → Unavailable",
	}
	if !slices.Equal(got, want) || outcome != "gRPC" {
		t.Errorf("got %s %q, want gRPC %q", outcome, got, want)
	}
}
