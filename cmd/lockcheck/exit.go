package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
	"github.com/lockcheck/lockcheck/reports"
)

// Exit statuses. A violation outranks everything else. docs/ci.md
// explains them for each command.
const (
	exitOK           = 0
	exitViolation    = 1   // run, check: violation; reproduce: not reproduced; verify: not as expected
	exitUsage        = 2   // wrong flags, arguments or input files
	exitInconclusive = 3   // nothing was proved
	exitEnvironment  = 4   // servers, clients or files failed
	exitInterrupted  = 130 // Ctrl-C; what was recorded is kept
)

// exitError is an error that ends the program with the given status.
type exitError struct {
	status int
	err    error
}

func (e exitError) Error() string { return e.err.Error() }
func (e exitError) Unwrap() error { return e.err }

// usage marks an error as the user's mistake: wrong flags, arguments or input files.
func usage(err error) error { return exitError{exitUsage, err} }

func usagef(format string, args ...any) error { return usage(fmt.Errorf(format, args...)) }

// oneOf returns an error if the value of a flag is not in names. The error uses noun as the
// word for the names, such as "property".
func oneOf(flag, noun, value string, names []string) error {
	if err := registry.OneOf(noun, value, names); err != nil {
		return usagef("--%s: %w", flag, err)
	}
	return nil
}

// environment marks an error as a problem of the machine.
func environment(err error) error { return exitError{exitEnvironment, err} }

// silent is an error without a message. It ends the program with this exit status.
type silent int

func (s silent) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// exitStatus returns the exit status for a command's error. Errors of cobra
// itself mean wrong usage.
func exitStatus(err error) int {
	var s silent
	var e exitError
	var missing scenario.UnavailableError
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, &s):
		return int(s)
	case errors.As(err, &e):
		return e.status
	case errors.As(err, &missing):
		return exitEnvironment
	default:
		return exitUsage
	}
}

// endWhenInterrupted ends the program at the first signal. It is for commands that
// only read and compute, and have nothing to heal. stop cancels it.
func endWhenInterrupted(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { os.Exit(exitInterrupted) })
}

// rank orders exit statuses by severity.
func rank(status int) int {
	switch status {
	case exitInconclusive:
		return 1
	case exitEnvironment:
		return 2
	case exitViolation:
		return 3
	}
	return 0
}

// finally returns the error that ends a command. status is the exit status for the
// command's runs. err is not nil if the command could not finish its work. The more severe
// of the two decides, but only a violation outranks an interrupt.
func finally(status int, err error) error {
	if err == nil {
		return ended(status)
	}
	was := exitStatus(err)
	if status == exitViolation || was != exitInterrupted && rank(status) > rank(was) {
		return exitError{status, err}
	}
	return err
}

// exitOf has the exit status for each status of a run except pass.
var exitOf = map[reports.Status]int{
	reports.Violation: exitViolation, reports.Inconclusive: exitInconclusive, reports.Error: exitEnvironment,
}
