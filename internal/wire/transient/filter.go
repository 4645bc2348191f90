package transient

import "bytes"

// swap says how to give one error at one request.
type swap struct {
	request, substitute []byte
	answer              []byte // takes the place of the server's rejection

	// size returns the length of the frame with which the server's data begins, or 0 if it needs more data to tell.
	size func(data []byte) int
	// rejects reports whether a frame is the rejection. If it is nil, that is the frame with the marker.
	rejects func(frame []byte) bool
	// surplus is the number of frames after the rejection that the client must not see. They answer what the
	// substitute does to the transaction.
	surplus int
	unasked string // the first bytes of frames that answer no request, and so are never surplus
}

// largestFrame bounds what a filter keeps back. A larger size may also mean that the filter began inside a frame.
const largestFrame = 1 << 16

// Filter gives one error, and passes all other traffic unchanged. It implements proxy.Filter.
type Filter struct {
	swap
	phase phase
	kept  []byte // the beginning of a frame
	given chan struct{}
}

type phase int

const (
	awaitsRequest phase = iota
	awaitsRejection
	dropsSurplus
	over
)

// Given returns a channel that is closed when Down has returned the error.
func (f *Filter) Given() <-chan struct{} { return f.given }

// Up replaces the request.
func (f *Filter) Up(data []byte) []byte {
	if f.phase != awaitsRequest || !bytes.Contains(data, f.request) {
		return data
	}
	f.phase = awaitsRejection
	return bytes.Replace(data, f.request, f.substitute, 1)
}

// Down replaces the rejection.
func (f *Filter) Down(data []byte) (out []byte) {
	if f.phase == awaitsRequest || f.phase == over {
		return data
	}
	f.kept = append(f.kept, data...)
	for f.phase != over {
		size := f.size(f.kept)
		incomplete := size <= 0 || size > len(f.kept)
		switch {
		case !incomplete:
			out = append(out, f.rewrite(f.kept[:size])...)
			f.kept = f.kept[size:]
		case max(size, len(f.kept)) > largestFrame:
			f.phase = over
		default:
			return out
		}
	}
	out = append(out, f.kept...)
	f.kept = nil
	return out
}

// rewrite returns what the client gets for a frame. The error waits for the surplus, so that a transaction
// has ended when its client learns of that.
func (f *Filter) rewrite(frame []byte) []byte {
	switch {
	case f.phase == awaitsRejection && f.isRejection(frame):
		f.phase = dropsSurplus
	case f.phase == dropsSurplus && !bytes.ContainsAny(frame[:1], f.unasked):
		f.surplus--
	default:
		return frame
	}
	if f.surplus > 0 {
		return nil
	}
	f.phase = over
	close(f.given)
	return f.answer
}

func (s *swap) isRejection(frame []byte) bool {
	if s.rejects != nil {
		return s.rejects(frame)
	}
	return bytes.Contains(bytes.ToLower(frame), []byte(marker))
}

// frames yields the whole frames with which data begins, each with its offset.
func frames(data []byte, size func([]byte) int) func(func(int, []byte) bool) {
	return func(yield func(int, []byte) bool) {
		for at := 0; ; {
			n := size(data[at:])
			if n <= 0 || n > len(data)-at || !yield(at, data[at:at+n]) {
				return
			}
			at += n
		}
	}
}
