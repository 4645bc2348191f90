package home

import (
	"context"
	"errors"
	"io"
	"io/fs"
)

// Func returns a function that calls f on the user's machine. It must be called while the packages are initialised,
// and package gob must be able to send the argument and the result. If this process is away, an error keeps only its
// message, and whether it is [fs.ErrNotExist].
func Func[A, R any](f func(A) (R, error)) func(A) (R, error) {
	call := offerCall(nameOf(f), func(_ context.Context, argument A) (R, error) { return f(argument) })
	return func(argument A) (R, error) { return call(context.Background(), argument) }
}

// FuncContext is [Func] for a function that can be cancelled. A cancelled call still waits until f has returned.
func FuncContext[A, R any](f func(context.Context, A) (R, error)) func(context.Context, A) (R, error) {
	return offerCall(nameOf(f), f)
}

func offerCall[A, R any](name string, f func(context.Context, A) (R, error)) func(context.Context, A) (R, error) {
	connect := offer(name, func(ctx context.Context, argument A, s *Stream) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go func() {
			_, _ = io.Copy(io.Discard, s) // the caller sends nothing more, so only the end arrives
			cancel()
		}()
		result, err := f(ctx, argument)
		Reply(s, result, err)
	})
	return func(ctx context.Context, argument A) (result R, err error) {
		if !Away() {
			return f(ctx, argument)
		}
		s, err := connect(argument)
		if err != nil {
			return result, err
		}
		defer s.Close()
		defer context.AfterFunc(ctx, func() { _ = s.CloseWrite() })() // after an error, the reply fails too
		return Await[R](s)
	}
}

type reply[R any] struct {
	Result  R
	Failure *failure
}

// failure is an error of the other process.
type failure struct {
	Message string
	Missing bool
}

func (f *failure) Error() string        { return f.Message }
func (f *failure) Is(target error) bool { return f.Missing && target == fs.ErrNotExist }

// Reply sends a result and an error, for [Await] at the other end. It reports whether there is no error, and the reply was sent.
func Reply[R any](s *Stream, result R, err error) bool {
	r := reply[R]{Result: result}
	if err != nil {
		r.Failure = &failure{err.Error(), errors.Is(err, fs.ErrNotExist)}
	}
	return s.Send(r) == nil && err == nil
}

// Await returns what the other end has passed to [Reply].
func Await[R any](s *Stream) (R, error) {
	var r reply[R]
	if err := s.Receive(&r); err != nil {
		return r.Result, broken(err)
	} else if r.Failure != nil {
		return r.Result, r.Failure
	}
	return r.Result, nil
}
