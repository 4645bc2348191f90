package transient

import (
	"bytes"
	"encoding/binary"
	"slices"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// etcdError is an error with the status Unavailable.
type etcdError struct {
	name, text string
	methods    []string
}

const keepAlive = "Lease/LeaseKeepAlive"

var (
	// quorumMethods lists the methods that need a quorum of the members.
	quorumMethods = []string{"KV/Range", "KV/Put", "KV/DeleteRange", "KV/Txn", "Lease/LeaseGrant", "Lease/LeaseRevoke"}

	noLeader = etcdError{"no-leader", "etcdserver: no leader", append([]string{keepAlive, "Lease/LeaseTimeToLive", "Lock/Lock", "Lock/Unlock"}, quorumMethods...)}
	timedOut = etcdError{"request-timeout", "etcdserver: request timed out", quorumMethods}

	etcdErrors = []kind{{noLeader.name, noLeader.overGRPC}, {timedOut.name, timedOut.overGRPC}}
)

// h2Head is the size of a frame's length, type, flags and stream.
const h2Head = 9

// overGRPC resets the stream before the server has the whole request. The server does not answer a reset, so
// its answer to empty settings stands for the rejection. A ping would not do: etcd closes a connection with too many.
// The server still gets the request's frames, because they count for flow control and for the compression of headers.
func (e etcdError) overGRPC(r Request) *swap {
	if !slices.Contains(e.methods, r.Name) {
		return nil
	}
	stream := r.Context.Stream
	for _, frame := range frames(r.data, h2Size) {
		if http2.FrameType(frame[3]) != http2.FrameData || binary.BigEndian.Uint32(frame[5:]) != stream {
			continue
		}
		cancel := binary.BigEndian.AppendUint32(nil, uint32(http2.ErrCodeCancel))
		ack := h2Frame(http2.FrameSettings, http2.FlagSettingsAck, 0, nil)
		return &swap{
			request:    frame,
			substitute: slices.Concat(h2Frame(http2.FrameRSTStream, 0, stream, cancel), h2Frame(http2.FrameSettings, 0, 0, nil), frame),
			answer:     e.trailers(r),
			size:       h2Size,
			rejects:    func(frame []byte) bool { return bytes.Equal(frame, ack) },
		}
	}
	return nil
}

// trailers returns the frame that ends the stream of a request with the error.
func (e etcdError) trailers(r Request) []byte {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	add := func(name, value string) {
		// A sensitive field stays out of the client's table, which must remain equal to the server's.
		_ = encoder.WriteField(hpack.HeaderField{Name: name, Value: value, Sensitive: true}) // a buffer does not fail
	}
	if !r.Context.Responding {
		add(":status", "200")
		add("content-type", "application/grpc")
	}
	add("grpc-status", "14")
	add("grpc-message", e.text)
	return h2Frame(http2.FrameHeaders, http2.FlagHeadersEndHeaders|http2.FlagHeadersEndStream, r.Context.Stream, block.Bytes())
}

func h2Frame(typ http2.FrameType, flags http2.Flags, stream uint32, body []byte) []byte {
	var frame bytes.Buffer
	_ = http2.NewFramer(&frame, nil).WriteRawFrame(typ, flags, stream, body) // a buffer does not fail
	return frame.Bytes()
}

func h2Size(data []byte) int {
	if len(data) < h2Head {
		return 0
	}
	return h2Head + scan.BigEndian(data[:3])
}
