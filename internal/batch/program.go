package batch

import (
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/run"
)

// ChooseProgram returns the case that stands for all stories of a whole program. c must be valid.
func ChooseProgram(shared run.Spec, c *program.Config) (Case, error) {
	if err := CheckProperties(shared.Gate); err != nil {
		return Case{}, err
	}
	spec, err := shared.ForProgram(c)
	if err != nil {
		return Case{}, err
	}
	if err := spec.Available(); err != nil {
		return Case{}, UnavailableError{err}
	}
	return Case{Scenario: spec.ProgramPlan().Alone().Scenario, Spec: spec}, nil
}
