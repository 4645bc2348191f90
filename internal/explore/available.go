package explore

import (
	"errors"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/nemesis"
)

// UnavailableError means that something cannot run on this machine.
type UnavailableError struct{ Err error }

func (e UnavailableError) Error() string { return e.Err.Error() }
func (e UnavailableError) Unwrap() error { return e.Err }

// CheckFaults returns an error if a fault of the case cannot be injected here. It checks
// the faults of the random schedule if there is one, or else those of the scenario.
func (c Case) CheckFaults() error {
	var kinds []string
	if len(c.Spec.Faults) > 0 {
		if _, err := run.Compose(c.Scenario, c.Spec); err != nil {
			return err
		}
	}
	for _, f := range c.Spec.Faults {
		kinds = append(kinds, f.Kind)
		if why := run.FaultOutOfReach(f.Kind, c.Spec); why != "" {
			return UnavailableError{fmt.Errorf("%s: %s", c, why)}
		}
	}
	if len(kinds) == 0 {
		if why := run.OutOfReach(c.Scenario, c.Spec); why != "" {
			return UnavailableError{errors.New(why)}
		}
		for _, f := range c.Scenario.Faults() {
			kinds = append(kinds, f.Fault)
		}
	}
	for _, name := range kinds {
		kind, err := nemesis.Find(name)
		if err != nil {
			return err
		}
		if kind.Available != nil {
			if err := kind.Available(); err != nil {
				return UnavailableError{fmt.Errorf("fault %s is unavailable: %w", name, err)}
			}
		}
	}
	return nil
}
