package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file has the exceptions that clients report.

// mostCrashes limits the crash notices of one process in a history. A library may restart a thread that crashes at once.
const mostCrashes = 1000

// thrown returns the exception in a message without secrets, or nil. The type becomes part of a cause, so it is one word.
func (s *session) thrown(r Response) *history.Exception {
	const longest = 200
	e := history.ParseException(r.Thrown)
	if e == nil {
		return nil
	}
	shorten := func(text string) string {
		text = s.secrets.Hide(text)
		return strings.ToValidUTF8(text[:min(len(text), longest)], "")
	}
	return &history.Exception{Type: strings.Join(strings.Fields(shorten(e.Type)), "-"), At: shorten(e.At)}
}

// noteCrash records a crash notice. Callers hold mu.
func (s *session) noteCrash(r Response) {
	s.crashes++
	if s.crashes <= mostCrashes {
		crash := record.Crash{Client: s.process, Thrown: s.thrown(r)}
		record.Note(s.rec, history.Event{F: record.CrashEvent, Value: record.Encode(crash), Error: r.Error})
	}
}

// endsWait reports whether an error is Go's way to end a wait of ms milliseconds whose time is up.
func endsWait(err error, began time.Time, ms int64) bool {
	return ms > 0 && time.Since(began).Milliseconds() >= ms && errors.Is(err, context.DeadlineExceeded)
}

// exceptionOf names an error of Go by the type of its innermost cause. Such an error has no place.
func exceptionOf(err error) history.Exception {
	if joined, ok := err.(interface{ Unwrap() []error }); ok && len(joined.Unwrap()) > 0 {
		return exceptionOf(joined.Unwrap()[0])
	}
	if cause := errors.Unwrap(err); cause != nil {
		return exceptionOf(cause)
	}
	return history.Exception{Type: strings.TrimPrefix(fmt.Sprintf("%T", err), "*")}
}
