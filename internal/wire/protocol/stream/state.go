package stream

// Sides holds a value for each direction.
type Sides[T any] struct{ Client, Server T }

// Of returns the client's value if request is true, or else the server's.
func (s *Sides[T]) Of(request bool) *T {
	if request {
		return &s.Client
	}
	return &s.Server
}

// Buffer holds a copy of the beginning of a message.
type Buffer []byte

// Add appends as much of p as keeps the length within limit.
func (b *Buffer) Add(p []byte, limit int) {
	if *b == nil {
		*b = make(Buffer, 0, 128)
	}
	*b = append(*b, p[:min(len(p), max(limit-len(*b), 0))]...)
}

// Reset empties b, and keeps its memory.
func (b *Buffer) Reset() { *b = (*b)[:0] }

// Queue holds the requests that await a reply, oldest first.
type Queue[T any] []T

// Push appends v, or gives up if MaxPending requests are waiting.
func (q *Queue[T]) Push(in *Input, v T) {
	if len(*q) == MaxPending {
		in.GiveUp(OverLimit)
		return
	}
	*q = append(*q, v)
}

// First returns the oldest request, or the zero value.
func (q Queue[T]) First() (v T) {
	if len(q) > 0 {
		v = q[0]
	}
	return v
}

// Pop removes and returns the oldest request, or returns the zero value.
func (q *Queue[T]) Pop() T {
	v := q.First()
	if len(*q) > 1 {
		*q = (*q)[1:]
	} else {
		*q = (*q)[:0]
	}
	return v
}
