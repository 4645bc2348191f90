package library

import (
	"context"
	"fmt"
)

// installWithPip puts the packages beside the adapter, where Python looks first.
func installWithPip(ctx context.Context, s *site) ([]string, error) {
	pip := []string{s.runtime, "-m", "pip", "install", "--quiet", "--no-input", "--no-user", "--no-warn-conflicts", "--disable-pip-version-check", "--target", s.dir}
	for _, p := range s.Packages() {
		pip = append(pip, p.Name+"=="+p.Version)
	}
	// That setting guards the system's packages, which --target leaves alone.
	if err := s.run(ctx, []string{"PIP_REQUIRE_VIRTUALENV=false"}, pip...); err != nil {
		if s.run(ctx, nil, s.runtime, "-m", "pip", "--version") != nil {
			return nil, fmt.Errorf("%s has no pip: run python3 -m ensurepip, or install your system's package, such as python3-pip", s.runtime)
		}
		return nil, s.unavailable(err)
	}
	// -E ignores PYTHONPATH. -S leaves out all site-packages, which also shortens the start.
	command := []string{s.runtime, "-E", "-S", s.path(s.files[0].Path)}
	return command, s.rehearse(ctx, command)
}
