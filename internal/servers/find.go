package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Binary is an installed or embedded program.
type Binary struct {
	Path    string // "embedded" if it is part of this program
	Version string // version that the program reports: "7.0.15"
	Fork    string // name of the [Fork] that the program belongs to, or ""
}

// Find looks for the program of server software: at path or, if that is empty, on PATH
// and in the usual places. The error wraps [exec.ErrNotFound] if there is none. Software
// that runs inside the harness is always found.
func Find(ctx context.Context, name, path string) (Binary, error) {
	s, err := programs.Find(name)
	if err != nil {
		return Binary{}, err
	}
	if s.Serve != nil {
		return Binary{Path: Embedded}, nil
	}
	if s.Described {
		return Binary{}, nil
	}
	return s.Installed().Find(ctx, path)
}

// Find returns the software's own program, at path or in its usual places.
func (s Software) Find(ctx context.Context, path string) (Binary, error) {
	number, built := embeddedVersions[s.Name]
	inside := Binary{Path: Embedded, Version: number + " (embedded)"}
	if path == Embedded && built {
		return inside, nil
	}
	if path == "" && s.Namesake {
		for candidate := range candidates(s.Program, s.Places) {
			if b, err := s.identify(ctx, candidate); err == nil {
				return b, nil
			}
		}
		return Binary{}, fmt.Errorf("no %s of %s on PATH, nor in the usual places: %w", s.Program, s.Name, exec.ErrNotFound)
	}
	found, err := Locate(path, s.Program, s.Places...)
	for _, f := range s.Forks {
		if other, missing := Locate("", f.Program); path == "" && err != nil && missing == nil {
			found, err = other, nil
		}
	}
	if path == "" && built && errors.Is(err, exec.ErrNotFound) {
		return inside, nil
	}
	if err == nil && s.Complete != nil {
		err = s.Complete(found)
	}
	if err != nil {
		return Binary{}, err
	}
	return s.identify(ctx, found)
}

// Locate returns the program at path. If path is empty, it returns the program called
// name on PATH, or else the highest version among the files that match the patterns, or
// else the one in a usual place.
func Locate(path, name string, patterns ...string) (string, error) {
	if path != "" {
		p, err := exec.LookPath(path)
		if err != nil {
			return "", fmt.Errorf("find the chosen %s: %w", name, err)
		}
		return p, nil
	}
	for p := range candidates(name, patterns) {
		return p, nil
	}
	return "", fmt.Errorf("no %s on PATH, nor in the usual places: %w", name, exec.ErrNotFound)
}

// candidates yields the programs of a name, in the order in which [Locate] prefers them.
func candidates(name string, patterns []string) iter.Seq[string] {
	var paths []string
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		if filepath.IsAbs(dir) { // as in exec.LookPath, the working folder does not count
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	for _, pattern := range slices.Concat(patterns, usualPlaces(name)) {
		matches, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
		slices.SortFunc(matches, func(a, b string) int { return -CompareNumbers(a, b) })
		paths = append(paths, matches...)
	}
	return func(yield func(string) bool) {
		for _, path := range paths {
			if p, err := exec.LookPath(path); err == nil && !yield(p) {
				return
			}
		}
	}
}

// usualPlaces returns the places where package managers put a program, besides
// the usual PATH.
func usualPlaces(name string) []string {
	var all []string
	for _, dir := range []string{"/usr/local/bin", "/usr/local/sbin", "/usr/sbin", "/opt/homebrew/bin", "/snap/bin"} {
		all = append(all, filepath.Join(dir, name))
	}
	return all
}

var number = regexp.MustCompile(`\d+`)

// CompareNumbers compares the numbers in two strings, one by one.
func CompareNumbers(a, b string) int {
	numbers := func(s string) (all []int) {
		for _, d := range number.FindAllString(s, -1) {
			n, _ := strconv.Atoi(d) // an overflow counts as 0
			all = append(all, n)
		}
		return all
	}
	return slices.Compare(numbers(a), numbers(b))
}

// programFile identifies an installed program until it is replaced.
type programFile struct {
	software, path string
	size, modified int64
}

// knownPrograms caches the results of identify, by programFile.
var knownPrograms sync.Map

// identify asks a program for its version, unless it has answered before.
func (s Software) identify(ctx context.Context, path string) (Binary, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Binary{}, err
	}
	file := programFile{s.Name, path, info.Size(), info.ModTime().UnixNano()}
	if b, ok := knownPrograms.Load(file); ok {
		return b.(Binary), nil
	}
	out, err := Output(ctx, exec.Command(path, s.versionArgument()))
	if err != nil {
		return Binary{}, fmt.Errorf("ask %s for its version: %w", path, err)
	}
	b := Binary{Path: path}
	if b.Version, err = s.versionIn(out, path); err != nil {
		return Binary{}, err
	}
	// A fork may be installed under the name of the original, and its first versions print no name.
	resolved, _ := filepath.EvalSymlinks(path) // "" names no fork
	for _, f := range s.Forks {
		if strings.Contains(strings.ToLower(out), f.Name) || filepath.Base(resolved) == f.Program {
			b.Fork = f.Name
		}
	}
	knownPrograms.Store(file, b)
	return b, nil
}

func (s Software) versionArgument() string { return cmp.Or(s.VersionArg, "--version") }

// versionIn finds the version in the output of a program.
func (s Software) versionIn(output, program string) (string, error) {
	m := s.Version.FindStringSubmatch(output)
	if m == nil {
		return "", fmt.Errorf("%s %s printed no version: %q", program, s.versionArgument(), strings.TrimSpace(output))
	}
	return m[1], nil
}
