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
}

// exactVersion admits no range, tag, path or option.
var exactVersion = regexp.MustCompile(`^[0-9]([0-9A-Za-z._+-]{0,98}[0-9A-Za-z])?$`)

// Exact returns the one version that a text names, without a leading v, or else "".
func Exact(text string) string {
	return exactVersion.FindString(strings.TrimPrefix(text, "v"))
}

// Use is a lock whose library a project has.
type Use struct {
	Lock       library.Lock // as it was given to [Find]
	Dependency              // the most reliable mention; Direct is true if any mention is direct
	Others     []Dependency // one mention of each other exact version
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

// Find returns the locks whose libraries the project in dir has, the likeliest first: direct
// dependencies before others, lock libraries before general drivers, and then in the given order.
// The problems are those of [Read].
func Find(dir string, locks []library.Lock) (uses []Use, problems []error) {
	all, problems := Read(dir)
	for _, l := range locks {
		if use, ok := useOf(l, all); ok {
			uses = append(uses, use)
		}
	}
	slices.SortStableFunc(uses, func(a, b Use) int {
		return cmp.Or(trueFirst(a.Direct, b.Direct), trueFirst(!a.Lock.Driver, !b.Lock.Driver))
	})
	return uses, problems
}

func useOf(l library.Lock, all List) (use Use, ok bool) {
	// The library's own version overrides the one that another package would bring.
	mentions := slices.Concat(all.Named(l.Ecosystem, l.Package), all.Named(l.Ecosystem, l.UsedAs...))
	if l.Package == "" || len(mentions) == 0 {
		return Use{}, false
	}
	firstExact := slices.IndexFunc(mentions, func(d Dependency) bool { return d.Version != "" })
	use = Use{Lock: l, Dependency: mentions[max(firstExact, 0)]}
	seen := []string{"", use.Version}
	for _, d := range mentions {
		use.Direct = use.Direct || d.Direct
		if !slices.Contains(seen, d.Version) {
			seen = append(seen, d.Version)
			use.Others = append(use.Others, d)
		}
	}
	return use, true
}

// WithDrivers returns the lock with the project's versions of its further packages, and the mentions that made a
// difference. A project that lacks the library, or has another version of it, makes none.
func (l List) WithDrivers(lock library.Lock) (_ library.Lock, drivers []Dependency) {
	use, ok := useOf(lock, l)
	if !ok || use.Version != "" && use.Version != lock.Version {
		return lock, nil
	}
	lock.With = slices.Clone(lock.With)
	for i, p := range lock.Packages()[1:] {
		driver, _ := useOf(library.Lock{Ecosystem: lock.Ecosystem, Package: p.Name}, l)
		if driver.Version != "" && driver.Version != p.Version {
			lock.With[i] = p.Name + "@" + driver.Version
			drivers = append(drivers, driver.Dependency)
		}
	}
	return lock, drivers
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
