// Package fresh lets many callers share a slow reading, without giving any of them a stale result.
package fresh

import "sync"

// Shared returns a function whose result is that of a call of read which began after its own call.
// Calls that arrive during one reading share the next. So however many callers there are, one reading
// runs at a time, and no caller waits for more than two.
func Shared[T any](read func() (T, error)) func() (T, error) {
	s := &shared[T]{read: read}
	return func() (T, error) { return s.join()() }
}

type shared[T any] struct {
	read func() (T, error)

	reading sync.Mutex        // held while read runs
	joining sync.Mutex        // guards next
	next    func() (T, error) // reads once; nil if nobody is waiting
}

// join returns the next reading that has not begun.
func (s *shared[T]) join() func() (T, error) {
	s.joining.Lock()
	defer s.joining.Unlock()
	if s.next == nil {
		s.next = sync.OnceValues(s.readInTurn)
	}
	return s.next
}

func (s *shared[T]) readInTurn() (T, error) {
	s.reading.Lock()
	defer s.reading.Unlock()
	s.joining.Lock()
	s.next = nil
	s.joining.Unlock()
	return s.read()
}
