package main

import (
	"errors"
	"testing"
)

// A failure is reported, but does not hide the result of the runs.
func TestAViolationOutranksWhatCouldNotBeDone(t *testing.T) {
	interrupted := exitError{exitInterrupted, errors.New("interrupted")}
	broken := environment(errors.New("the disk is full"))
	for _, c := range []struct {
		status int
		err    error
		want   int
	}{
		{exitViolation, nil, exitViolation},
		{exitViolation, interrupted, exitViolation},
		{exitViolation, broken, exitViolation},
		{exitInconclusive, interrupted, exitInterrupted},
		{exitEnvironment, interrupted, exitInterrupted},
		{exitInconclusive, broken, exitEnvironment},
		{exitOK, interrupted, exitInterrupted},
		{exitOK, nil, exitOK},
	} {
		err := finally(c.status, c.err)
		if got := exitStatus(err); got != c.want {
			t.Errorf("runs that came to %d, and %v: exit status %d, want %d", c.status, c.err, got, c.want)
		}
		if c.err != nil && !errors.Is(err, c.err) {
			t.Errorf("runs that came to %d, and %v: the error is not told", c.status, c.err)
		}
	}
}
