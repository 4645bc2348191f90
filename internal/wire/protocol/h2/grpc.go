package h2

import (
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

var (
	grpcRequest  = stream.Framing{HeadLen: 5, Keep: 1024, Size: func(head []byte) int { return scan.BigEndian(head[1:5]) }}
	grpcResponse = stream.Framing{HeadLen: 5, Keep: 0, Size: grpcRequest.Size}
	keptResponse = stream.Framing{HeadLen: 5, Keep: 2048, Size: grpcRequest.Size}

	grpcKinds    = map[string]label.Kind{"Auth/Authenticate": label.Handshake, "Health/Check": label.Ping}
	grpcStatuses = strings.Fields(`OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists
		PermissionDenied ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal
		Unavailable DataLoss Unauthenticated`)
)

// grpcMethod turns "/etcdserverpb.KV/Txn" into "KV/Txn", and reports whether the request is one of gRPC.
func grpcMethod(request headers) (label.Label, bool) {
	encoding, ok := strings.CutPrefix(request.contentType, "application/grpc")
	if !ok || strings.HasPrefix(encoding, "-web") {
		return label.Label{}, false
	}
	service, method, _ := strings.Cut(strings.TrimPrefix(request.path, "/"), "/")
	service = service[strings.LastIndexByte(service, '.')+1:]
	if !scan.All([]byte(service), scan.InWord) || !scan.All([]byte(method), scan.InWord) {
		return label.Label{}, false
	}
	name := []byte(service + "/" + method)
	return label.Label{Kind: grpcKinds[string(name)], Name: label.NameOf(name), Shape: label.ShapeOf(name)}, true
}

func grpcStatusName(status string) string {
	code, err := strconv.Atoi(status)
	if err != nil || code < 0 || code >= len(grpcStatuses) {
		return "Unknown"
	}
	return grpcStatuses[code]
}

// readGRPC consumes some of a gRPC message. A response answers the latest request of its stream.
func (s *exchange) readGRPC(in *stream.Input) {
	f := s.messages.Of(in.Request)
	response := grpcResponse
	wantsDigests := in.WantsDigests && s.method.Name == "KV/Range"
	if wantsDigests {
		response = keptResponse
	}
	switch {
	case in.Request && f.Read(in, grpcRequest):
		s.Label = s.method
		// A handshake may have a password, and other messages may be compressed or cut off.
		whole := f.Head[0] == 0 && len(f.Body) == f.Size
		if s.Facts = grpcFacts(s.Name, f.Body, whole); whole && s.Kind != label.Handshake {
			s.Shape = string(label.AppendHash(append(make([]byte, 0, 64), s.Shape...), protobufStructure(scan.Fields(f.Body), 4)))
		}
		in.Ask(s.Label)
		f.Reset()
	case !in.Request && f.Read(in, response):
		in.Answer(s.Label, "response", f.Sum)
		in.Explain(fact.Reply{Says: fact.Value})
		if isWhole := f.Head[0] == 0 && len(f.Body) == f.Size; wantsDigests && isWhole {
			in.Digest(rangeColumns(f.Body))
		}
		s.reply.Continued = true
		f.Reset()
	}
}

// protobufStructure hashes the tags of a message and of those nested up to depth in it.
// It returns 0 if b is no message. Without a schema, bytes count as a nested message if
// they parse as one with small tags and begin unlike text, which random ids rarely do.
func protobufStructure(b scan.Fields, depth int) (h label.Hash) {
	const varint, fixed64, delimited, fixed32, maxField = 0, 1, 2, 5, 127
	for len(b) > 0 {
		tag, _ := uvarint(&b)
		size, ok := uint64(0), true
		switch tag & 7 {
		case varint:
			_, ok = uvarint(&b)
		case delimited:
			size, ok = uvarint(&b)
		case fixed64:
			size = 8
		case fixed32:
			size = 4
		default:
			return 0
		}
		if !ok || tag>>3 == 0 || tag>>3 > maxField || size > uint64(len(b)) {
			return 0
		}
		var nested label.Hash
		if value := b.Next(int(size)); tag&7 == delimited && depth > 0 && size > 0 && value[0] < ' ' {
			nested = protobufStructure(value, depth-1)
		}
		h = h.Mix(tag).Mix(uint64(nested))
	}
	return h
}

// uvarint consumes an integer of protobuf. It returns 0 and false if there is none.
func uvarint(f *scan.Fields) (uint64, bool) {
	v, size := binary.Uvarint(*f)
	f.Next(size)
	return v, size > 0
}
