package stream

import "github.com/lockcheck/lockcheck/internal/wire/protocol/label"

// Frame reads a head of fixed length, and the body whose size the head states.
type Frame struct {
	Head       [9]byte
	Have       int // bytes of head
	Size, Left int // bytes of the body: all, and missing
	Body       Buffer
	Sum        label.Hash // of the whole body, if the server sent it
}

// Framing describes the frames of a protocol.
type Framing struct {
	HeadLen int
	Keep    int // bytes of a body
	Size    func(head []byte) int
}

// ReadHead consumes what is missing from the head, and reports whether it is complete.
func (f *Frame) ReadHead(in *Input, how Framing) bool {
	missing := how.HeadLen - f.Have
	if missing == 0 {
		return true
	}
	if f.Have += copy(f.Head[f.Have:], in.Take(&missing)); missing > 0 {
		return false
	}
	if f.Size = how.Size(f.Head[:]); f.Size < 0 {
		in.GiveUp(Malformed)
		return false
	}
	f.Left = f.Size
	return true
}

// Read consumes what is missing from the frame, and reports whether it is complete.
func (f *Frame) Read(in *Input, how Framing) bool {
	if !f.ReadHead(in, how) {
		return false
	}
	part := in.Take(&f.Left)
	if how.Keep > 0 {
		f.Body.Add(part, how.Keep)
	}
	if !in.Request {
		f.Sum = f.Sum.Add(part)
	}
	return f.Left == 0
}

// Reset makes f ready for the next frame.
func (f *Frame) Reset() {
	f.Body.Reset()
	*f = Frame{Body: f.Body}
}
