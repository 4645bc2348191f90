package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// statedLease is the value of a flag for a lease that has no default, so that zero is a mistake.
type statedLease time.Duration

// Set implements pflag.Value.
func (l *statedLease) Set(text string) error {
	lease, err := time.ParseDuration(text)
	if err != nil {
		return err
	}
	if lease < time.Millisecond {
		return errors.New("must be at least 1ms: give a lease such as 30s, or leave the flag out")
	}
	*l = statedLease(lease)
	return nil
}

// String implements pflag.Value.
func (l *statedLease) String() string {
	if *l == 0 {
		return "" // keeps help from showing a default
	}
	return time.Duration(*l).String()
}

// Type implements pflag.Value.
func (*statedLease) Type() string { return "duration" }

// explainDuration says how to write a time, if that is what a flag could not read.
func explainDuration(_ *cobra.Command, err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok || invalid.GetFlag().Value.Type() != "duration" {
		return err
	}
	if _, unreadable := time.ParseDuration(invalid.GetValue()); unreadable == nil {
		return err
	}
	return fmt.Errorf("invalid argument %q for --%s: expected a time with its unit, such as 500ms, 30s or 2m", invalid.GetValue(), invalid.GetFlag().Name)
}
