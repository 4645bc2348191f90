// Package dependencies finds the packages and lock libraries that a project uses, and their versions. It only reads
// the project's files: it runs no build tool and asks no registry.
package dependencies

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/library"
)

// Dependency is what one file says about one package.
type Dependency struct {
	Package string
	Version string // "" unless it is exact
	Written string // the version as the file has it, which may be a range, a variable or nothing
	File    string // from the project's folder
	Direct  bool   // false if the file only lists the package, as a lock file does
	Ask     string // command that prints the version in use

	ecosystem string
	locked    bool // the version is from a lock file
	final     bool // the build tool prefers this version to all that are declared
	unused    bool // a version catalog lists the package, but no script refers to it
}

// exactVersion admits no range, tag, path or option.
var exactVersion = regexp.MustCompile(`^[0-9]([0-9A-Za-z._+-]{0,98}[0-9A-Za-z])?$`)

// Exact returns the one version that a text names, without a leading v, or else "".
func Exact(text string) string {
	return exactVersion.FindString(strings.TrimPrefix(text, "v"))
}

// List has what the files of a project say about its packages, the most reliable mentions first.
type List []Dependency

// Read returns the dependencies of the project in dir.
// Each problem names a file that was skipped, with the line of its mistake.
func Read(dir string) (_ List, problems []error) {
	p := newProject(dir)
	p.readMaven()
	p.readGradle()
	p.readPython()
	p.readNode()
	p.readGo()
	slices.SortStableFunc(p.found, func(a, b Dependency) int {
		return cmp.Or(trueFirst(a.Version != "", b.Version != ""), trueFirst(a.locked, b.locked), trueFirst(a.Direct, b.Direct))
	})
	return p.found, p.problems
}

// Named returns the mentions of some packages of an ecosystem, such as [library.PyPI], in the order of the names.
func (l List) Named(ecosystem string, names ...string) (found []Dependency) {
	for _, name := range names {
		if ecosystem == library.PyPI {
			name = pythonName(name)
		}
		for _, d := range l {
			if d.ecosystem == ecosystem && d.Package == name {
				found = append(found, d)
			}
		}
	}
	return found
}

// Has reports whether any file mentions one of the packages.
func (l List) Has(ecosystem string, names ...string) bool { return l.Named(ecosystem, names...) != nil }

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
