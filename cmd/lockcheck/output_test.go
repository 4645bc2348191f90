package main

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/lockcheck/lockcheck/internal/explore"
)

func TestAnInterruptOutranksTheDoubtsAndErrorsThatItCauses(t *testing.T) {
	for _, caused := range []error{nil, errors.New("the tests were killed")} {
		ctx, interrupt := context.WithCancel(t.Context())
		a := &app{stdout: io.Discard, stderr: io.Discard, quiet: true}
		err := a.output(&plan{}, answering).run(ctx, func(_ context.Context, test *explore.Test) error {
			interrupt()
			test.Result.Doubts = []string{"no story was played"}
			return caused
		})
		if got := exitStatus(err); got != exitInterrupted {
			t.Errorf("exit status %d after %v, want %d", got, err, exitInterrupted)
		}
	}
}
