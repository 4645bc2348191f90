package library

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// setuptools is a version whose copy of distutils needs no other package.
const setuptools = "setuptools==69.5.1"

var missingModule = regexp.MustCompile(`No module named '(\w+)`)

// installWithPip puts the packages beside the adapter, where Python looks first.
func installWithPip(ctx context.Context, s *site) ([]string, error) {
	if err := fetchWithPip(ctx, s); err != nil {
		return nil, err
	}
	// -E ignores PYTHONPATH. -S leaves out all site-packages, which also shortens the start.
	command := []string{s.runtime, "-E", "-S", s.path(s.files[0].Path)}
	err := s.rehearse(ctx, command)
	if moduleMissingIn(err) == "distutils" && addDistutils(ctx, s) == nil {
		err = s.rehearse(ctx, command)
	}
	if module := moduleMissingIn(err); module != "" {
		err = fmt.Errorf("neither %s nor the installed packages have the module %s. If another Python has it, put that python3 first on PATH.\nOtherwise %w", s.runtime, module, err)
	}
	return command, err
}

func (s *site) pip(ctx context.Context, target string, args ...string) error {
	pip := []string{s.runtime, "-m", "pip", "install", "--quiet", "--no-input", "--no-user", "--no-warn-conflicts", "--disable-pip-version-check", "--target", target}
	// That setting guards the system's packages, which --target leaves alone.
	return s.run(ctx, []string{"PIP_REQUIRE_VIRTUALENV=false"}, slices.Concat(pip, args)...)
}

// fetchWithPip installs the library at its version. A further package gives way to an older one if Python cannot run it.
func fetchWithPip(ctx context.Context, s *site) error {
	var exact, orOlder []string
	for _, p := range s.Packages() {
		exact = append(exact, p.Name+"=="+p.Version)
		orOlder = append(orOlder, p.Name+"<="+p.Version)
	}
	orOlder[0] = exact[0]
	err := s.pip(ctx, s.dir, exact...)
	if err == nil {
		return nil
	}
	if s.run(ctx, nil, s.runtime, "-m", "pip", "--version") != nil {
		return fmt.Errorf("%s has no pip: run python3 -m ensurepip, or install your system's package, such as python3-pip", s.runtime)
	}
	trial := s.path("any-python")
	if s.pip(ctx, trial, append(exact, "--ignore-requires-python")...) != nil {
		return s.unavailable(err)
	}
	if err := os.RemoveAll(trial); err != nil {
		return err
	}
	if err := s.pip(ctx, s.dir, orOlder...); err != nil {
		return fmt.Errorf("%s %s needs another version of Python than %s. Put another python3 first on PATH, or choose another version, as in %s@VERSION.\n%w",
			s.Package, s.Version, s.runtime, s.Name, err)
	}
	fmt.Fprintf(s.progress, "%s cannot run all of these, so pip chose %s\n", s.runtime, strings.Join(s.pythonPackages(), ", "))
	return nil
}

// pythonPackages returns the name and the version of each installed package.
func (s *site) pythonPackages() (packages []string) {
	entries, _ := os.ReadDir(s.dir) // pip has just written it
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), ".dist-info"); ok {
			packages = append(packages, strings.Replace(name, "-", " ", 1))
		}
	}
	return packages
}

// moduleMissingIn returns the module that Python could not import, or "".
func moduleMissingIn(err error) string {
	if found := missingModule.FindStringSubmatch(fmt.Sprint(err)); found != nil {
		return found[1]
	}
	return ""
}

// addDistutils supplies the module that Python 3.12 has removed. Applications get it from setuptools too.
func addDistutils(ctx context.Context, s *site) error {
	if err := s.pip(ctx, s.dir, setuptools); err != nil {
		return err
	}
	return os.Symlink(filepath.Join("setuptools", "_distutils"), s.path("distutils"))
}
