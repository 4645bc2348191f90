package protocol

// sides holds a value for each direction.
type sides[T any] struct{ client, server T }

func (s *sides[T]) of(request bool) *T {
	if request {
		return &s.client
	}
	return &s.server
}

// buffer holds a copy of the beginning of a message.
type buffer []byte

// add appends as much of p as keeps the length within limit.
func (b *buffer) add(p []byte, limit int) {
	if *b == nil {
		*b = make(buffer, 0, 64)
	}
	*b = append(*b, p[:min(len(p), max(limit-len(*b), 0))]...)
}

func (b *buffer) reset() { *b = (*b)[:0] }

// queue holds the requests that await a reply, oldest first.
type queue[T any] []T

// push appends v, or gives up if maxPending requests are waiting.
func (q *queue[T]) push(in *input, v T) {
	if len(*q) == maxPending {
		in.giveUp(overLimit)
		return
	}
	*q = append(*q, v)
}

// first returns the oldest request, or the zero value.
func (q queue[T]) first() (v T) {
	if len(q) > 0 {
		v = q[0]
	}
	return v
}

// pop removes and returns the oldest request, or returns the zero value.
func (q *queue[T]) pop() T {
	v := q.first()
	if len(*q) > 1 {
		*q = (*q)[1:]
	} else {
		*q = (*q)[:0]
	}
	return v
}

// statements remembers at least the maxPending most recently used prepared statements.
type statements struct{ recent, older map[hash]label }

func (s *statements) put(id hash, l label) {
	if s.recent == nil || len(s.recent) > maxPending {
		s.older, s.recent = s.recent, map[hash]label{}
	}
	s.recent[id] = l
}

func (s *statements) get(id hash) label {
	if l, ok := s.recent[id]; ok {
		return l
	}
	if l, ok := s.older[id]; ok {
		s.put(id, l)
		return l
	}
	return label{Work, "prepared statement", string(appendHash([]byte("prepared statement"), id))}
}

// hash is a running hash in the manner of FNV-1a that can start from zero. It is the same
// in every process, and however the bytes are split.
type hash uint64

func (h hash) mix(v uint64) hash { return (h^hash(v))*1099511628211 + 1 }

func (h hash) add(p []byte) hash {
	for _, c := range p {
		h = h.mix(uint64(c))
	}
	return h
}
