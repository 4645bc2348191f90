package execute

import (
	"errors"
)

// modelError is an error with which the model has rejected an observation.
type modelError struct{ cause error }

func (e modelError) Error() string { return e.cause.Error() }
func (e modelError) Unwrap() error { return e.cause }

// noModelError is a failure of the serial runs. No story can be played after it.
type noModelError struct{ cause error }

func (e noModelError) Error() string { return e.cause.Error() }
func (e noModelError) Unwrap() error { return e.cause }

// withoutModel marks err as a noModelError, unless err is nil.
func withoutModel(err error) error {
	if err == nil {
		return nil
	}
	return noModelError{cause: err}
}

// rewordedError replaces the text of an error.
type rewordedError struct {
	text  string
	cause error
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.cause }

func isError[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
