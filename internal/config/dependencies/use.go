package dependencies

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/library"
)

// Use is a lock whose library a project has.
type Use struct {
	Lock       library.Lock // as it was given to [Find]
	Dependency              // the most reliable mention; Direct is true if any mention is direct
	Others     []Dependency // one mention of each other exact version, and the ranges that exclude Version
	Disputed   bool         // one of Others is as reliable, so only the user knows the version

	ranges []versionRange // of the direct mentions
}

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
	mentions := all.Named(l.Ecosystem, slices.Concat([]string{l.Package}, l.UsedAs)...)
	if l.Package == "" || len(mentions) == 0 {
		return Use{}, false
	}
	deciding := ofDecidingPackages(l, mentions)
	rivals := preferring(deciding, isExact)
	rivals = preferring(rivals, func(d Dependency) bool { return d.final })
	rivals = preferring(rivals, func(d Dependency) bool { return d.Direct || d.locked })
	use = Use{Lock: l, Dependency: rivals[0]}
	use.Direct = slices.ContainsFunc(mentions, func(d Dependency) bool { return d.Direct })
	use.Disputed = slices.ContainsFunc(rivals, func(d Dependency) bool { return d.Version != use.Version })
	seen := []string{"", use.Version}
	for _, d := range mentions {
		if !slices.Contains(seen, d.Version) {
			seen = append(seen, d.Version)
			use.Others = append(use.Others, d)
		}
	}
	use.addRanges(deciding)
	return use, true
}

func isExact(d Dependency) bool { return d.Version != "" }

// preferring returns the mentions that meet a condition, or all if none does.
func preferring(mentions []Dependency, meets func(Dependency) bool) []Dependency {
	if !slices.ContainsFunc(mentions, meets) {
		return mentions
	}
	return slices.DeleteFunc(slices.Clone(mentions), func(d Dependency) bool { return !meets(d) })
}

// ofDecidingPackages returns the mentions of those among a library's packages that decide its version.
func ofDecidingPackages(l library.Lock, mentions []Dependency) []Dependency {
	if l.Ecosystem == library.Maven { // the library's own version overrides the one that a starter would bring
		isOwnVersion := func(d Dependency) bool { return d.Package == l.Package && isExact(d) && !d.unused }
		if slices.ContainsFunc(mentions, isOwnVersion) {
			return preferring(mentions, func(d Dependency) bool { return d.Package == l.Package })
		}
		mentions = preferring(mentions, func(d Dependency) bool { return !d.unused })
	}
	return preferring(mentions, func(d Dependency) bool {
		return slices.ContainsFunc(mentions, func(other Dependency) bool { return other.Package == d.Package && other.Direct })
	})
}

func (u *Use) addRanges(mentions []Dependency) {
	for _, d := range mentions {
		if isExact(d) || !d.Direct {
			continue
		}
		r := parseRange(d.Written)
		u.ranges = append(u.ranges, r)
		isResolved := u.final || u.locked // a lock file has already met the ranges
		if isExact(u.Dependency) && !isResolved && !r.admits(u.Version) {
			u.Disputed = true
			u.Others = append(u.Others, d)
		}
	}
}

// StandIn returns the version to test if the project names no exact one. That is the lock's default if the project's
// ranges admit it, or else the oldest version that they admit, if possible one that the adapter fits.
// It returns "" if it knows no such version.
func (u Use) StandIn() string {
	var oldest []string
	for _, r := range u.ranges {
		oldest = append(oldest, r.starts()...)
	}
	if u.Lock.Since != "" {
		oldest = append(oldest, u.Lock.Since)
	}
	fits := func(version string) bool { return library.Compare(version, u.Lock.Since) >= 0 }
	slices.SortStableFunc(oldest, func(a, b string) int { return cmp.Or(trueFirst(fits(a), fits(b)), library.Compare(a, b)) })
	for _, version := range slices.Insert(oldest, 0, u.Lock.Version) {
		if !slices.ContainsFunc(u.ranges, func(r versionRange) bool { return !r.admits(version) }) {
			return version
		}
	}
	return ""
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
		if driver.Version != "" && !driver.Disputed && driver.Version != p.Version {
			lock.With[i] = p.Name + "@" + driver.Version
			drivers = append(drivers, driver.Dependency)
		}
	}
	return lock, drivers
}
