package protocol

import (
	"encoding/binary"
	"strconv"
	"strings"
)

var (
	grpcRequest  = framing{5, 1024, func(head []byte) int { return bigEndian(head[1:5]) }}
	grpcResponse = framing{5, 0, grpcRequest.size}

	grpcKinds    = map[string]Kind{"Auth/Authenticate": Handshake, "Health/Check": Ping}
	grpcStatuses = strings.Fields(`OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists
		PermissionDenied ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal
		Unavailable DataLoss Unauthenticated`)
)

// grpcMethod turns "/etcdserverpb.KV/Txn" into "KV/Txn", and reports whether the request is one of gRPC.
func grpcMethod(request headers) (label, bool) {
	encoding, ok := strings.CutPrefix(request.contentType, "application/grpc")
	if !ok || strings.HasPrefix(encoding, "-web") {
		return label{}, false
	}
	service, method, _ := strings.Cut(strings.TrimPrefix(request.path, "/"), "/")
	service = service[strings.LastIndexByte(service, '.')+1:]
	if !all([]byte(service), inWord) || !all([]byte(method), inWord) {
		return label{}, false
	}
	name := []byte(service + "/" + method)
	return label{grpcKinds[string(name)], nameOf(name), shapeOf(name)}, true
}

func grpcStatusName(status string) string {
	code, err := strconv.Atoi(status)
	if err != nil || code < 0 || code >= len(grpcStatuses) {
		return "Unknown"
	}
	return grpcStatuses[code]
}

// readGRPC consumes some of a gRPC message. A response answers the latest request of its stream.
func (s *h2Stream) readGRPC(in *input) {
	f := s.messages.of(in.request)
	switch {
	case in.request && f.read(in, grpcRequest):
		s.label = s.method
		// A handshake may have a password, and other messages may be compressed or cut off.
		if whole := f.head[0] == 0 && len(f.body) == f.size; whole && s.kind != Handshake {
			s.shape = string(appendHash(append(make([]byte, 0, 64), s.shape...), protobufStructure(fields(f.body), 4)))
		}
		in.ask(s.label)
		f.reset()
	case !in.request && f.read(in, grpcResponse):
		in.answer(s.label, "response", f.sum)
		s.reply.continued = true
		f.reset()
	}
}

// protobufStructure hashes the tags of a message and of those nested up to depth in it.
// It returns 0 if b is no message. Without a schema, bytes count as a nested message if
// they parse as one with small tags and begin unlike text, which random ids rarely do.
func protobufStructure(b fields, depth int) (h hash) {
	const varint, fixed64, delimited, fixed32, maxField = 0, 1, 2, 5, 127
	for len(b) > 0 {
		tag, _ := b.varint()
		size, ok := uint64(0), true
		switch tag & 7 {
		case varint:
			_, ok = b.varint()
		case delimited:
			size, ok = b.varint()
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
		var nested hash
		if value := b.next(int(size)); tag&7 == delimited && depth > 0 && size > 0 && value[0] < ' ' {
			nested = protobufStructure(value, depth-1)
		}
		h = h.mix(tag).mix(uint64(nested))
	}
	return h
}

// varint consumes an integer of protobuf. It returns 0 and false if there is none.
func (f *fields) varint() (uint64, bool) {
	v, size := binary.Uvarint(*f)
	f.next(size)
	return v, size > 0
}
