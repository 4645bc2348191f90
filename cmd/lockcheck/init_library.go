package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/dependencies"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
	"github.com/lockcheck/lockcheck/internal/library"
)

// findLibraries returns the locks that the project in the working folder has, and the files that it cannot read.
func findLibraries() (uses []dependencies.Use, problems []error) {
	locks := library.All()
	for i, l := range locks {
		// In Go, an older major version is a package of another name.
		if oldest, err := library.Find(l.Name + "@" + l.Since); err == nil {
			locks[i].UsedAs = slices.Concat(l.UsedAs, []string{oldest.Package})
		}
	}
	return dependencies.Find(".", locks)
}

func hasLibrary() bool {
	uses, _ := findLibraries()
	return uses != nil
}

// usedLibraries is findLibraries, and warns of what it cannot read.
func (a *app) usedLibraries() []dependencies.Use {
	uses, problems := findLibraries()
	a.warnOfUnread(problems)
	return uses
}

func (a *app) warnOfUnread(problems []error) {
	for _, err := range problems {
		fmt.Fprintf(a.stderr, "lockcheck: cannot read %s\n", printableLines(err.Error()))
	}
}

// libraryChoice is the lock for which init writes files.
type libraryChoice struct {
	lock   library.Lock
	use    dependencies.Use // without a file if the project does not have the library
	pinned bool             // the version is from the user or the project
	guess  bool             // the version is only the oldest one in the project's range
	tooOld bool             // the adapter needs a later version
}

// chooseLibrary takes the version from NAME@VERSION, or else from the project.
func chooseLibrary(text string, uses []dependencies.Use) (c libraryChoice, err error) {
	name, version, byHand := strings.Cut(strings.TrimSpace(text), "@")
	if c.lock, err = library.Find(name); err != nil {
		return c, err
	}
	if i := slices.IndexFunc(uses, func(u dependencies.Use) bool { return u.Lock.Name == c.lock.Name }); i >= 0 {
		c.use = uses[i]
	}
	switch {
	case byHand:
	case c.use.File == "":
		return c, nil
	case c.use.Disputed:
		return c, unknownVersionError{c.use}
	case c.use.Version != "":
		version = c.use.Version
	default:
		version = c.use.StandIn()
		if version == "" {
			return c, unknownVersionError{c.use}
		}
		if version == c.lock.Version {
			return c, nil
		}
		c.guess = true
	}
	exact := dependencies.Exact(version)
	c.pinned = true
	c.tooOld = exact != "" && library.Compare(exact, c.lock.Since) < 0
	if !c.tooOld {
		c.lock, err = library.Find(name + "@" + version)
		return c, err
	}
	c.lock, err = library.Find(name + "@" + c.lock.Since) // the oldest adapter needs the fewest changes
	c.lock.Version = exact
	return c, err
}

// unknownVersionError asks the user for the version of a library.
type unknownVersionError struct{ dependencies.Use }

func (e unknownVersionError) Error() string {
	return fmt.Sprintf("cannot tell which version you use: found %s\nThis shows yours: %s\nThen run: lockcheck init --library %s@VERSION",
		describeUse(e.Use), e.Ask, e.Lock.Name)
}

// initLibrary writes the lockcheck.yaml for NAME[@VERSION], with or without a copy of the adapter.
func (a *app) initLibrary(name string, copies bool, uses []dependencies.Use) error {
	c, err := chooseLibrary(name, uses)
	if errors.As(err, new(unknownVersionError)) {
		return usage(err)
	} else if err != nil {
		return usagef("--library: %w", err)
	}
	a.printUses(c, uses)
	s := starter.ForLibrary(c.lock, c.pinned)
	next := fmt.Sprintf("Each verdict says where the adapter departs from the library's defaults. For your own settings, copy the adapter out:\nremove %s, and run lockcheck init --library %s --copy", settings.FileName, name)
	switch {
	case copies:
		if s, err = starter.CopyOf(c.lock); err != nil {
			return environment(err)
		}
		next = fmt.Sprintf("Put your own settings into the adapter, which begins in %s.", s.Edit)
	case c.tooOld && c.guess:
		return usagef("the adapter of %s needs version %s or later, which your range excludes. Change a copy of it: lockcheck init --library %[1]s@VERSION --copy", c.lock.Name, c.lock.Since)
	case c.tooOld:
		return usagef("the adapter of %s needs version %s or later. Change a copy of it: lockcheck init --library %v --copy", c.lock.Name, c.lock.Since, c.lock)
	}
	kept, err := s.Write(".")
	if errors.As(err, new(starter.InTheWayError)) {
		return usagef("%w. Move that away, or start in a new folder: mkdir lock-test && cd lock-test && %s", err, c.command(copies))
	} else if err != nil {
		return environment(err)
	}
	return a.started(s, kept, printableLines(c.aboutVersion(s)+next+"\n\nTest it, which takes a few minutes:"))
}

// command returns the command that makes the same choice in any folder.
func (c libraryChoice) command(copies bool) string {
	command := "lockcheck init --library " + c.lock.Name
	if c.pinned {
		command += "@" + c.lock.Version
	}
	if copies {
		command += " --copy"
	}
	return command
}

// aboutVersion returns a paragraph if the version needs the user's attention, or else "".
func (c libraryChoice) aboutVersion(s starter.Starter) string {
	switch {
	case c.tooOld:
		return fmt.Sprintf("The adapter was written for version %s and later, so it will need changes for %s.\n"+
			"First check that it connects to the servers that lockcheck names, and not to a default address.\n\n", c.lock.Since, c.lock.Version)
	case c.pinned && !c.guess, c.lock.Version == "":
		return ""
	}
	text := fmt.Sprintf("Your version is not known, so lockcheck will test its default, %s.\n", c.lock.Version)
	if c.guess {
		text = fmt.Sprintf("Your version is not known, so lockcheck will test %s, the oldest that it can test in your range.\n", c.lock.Version)
	}
	if c.use.Ask != "" {
		text += "This shows yours: " + c.use.Ask + "\n"
	}
	if s.Versions != "" {
		return text + "Set it in " + s.Versions + ".\n\n"
	}
	return text + fmt.Sprintf("Set it in %s, as \"library: %s@VERSION\".\n\n", settings.FileName, c.lock.Name)
}

// printUses says where each library was found, the chosen one first, and which locks it has.
func (a *app) printUses(c libraryChoice, uses []dependencies.Use) {
	var lines []string
	if c.use.File != "" {
		lines = append(lines, "found "+describeUse(c.use))
	}
	chosen := c.lock.Name
	if c.pinned {
		chosen = c.lock.String()
	}
	lines = append(lines, fmt.Sprintf("chose %s: %s", chosen, c.lock.Summary))
	described := []string{c.use.Package}
	var others []string
	for _, u := range uses {
		if !slices.Contains(described, u.Package) {
			described = append(described, u.Package)
			lines = append(lines, "also found "+describeUse(u))
		}
		if u.Lock.Name != c.lock.Name {
			others = append(others, u.Lock.Name)
		}
	}
	if others != nil {
		lines = append(lines, "other locks, for --library: "+strings.Join(others, ", "))
	}
	fmt.Fprintf(a.stdout, "%s\n\n", printableLines(strings.Join(lines, "\n")))
}

// describeUse names a package, what is known of its version, and the file that says so.
func describeUse(u dependencies.Use) string {
	version := "without a version"
	if u.Written != "" {
		version = fmt.Sprintf("as %q, which is no exact version,", u.Written)
	}
	text := fmt.Sprintf("%s %s in %s", u.Package, cmp.Or(u.Version, version), u.File)
	for _, other := range u.Others {
		text += fmt.Sprintf(", and %s in %s", cmp.Or(other.Version, other.Written), other.File)
	}
	if !u.Direct {
		text += " (not as a direct dependency)"
	}
	return text
}

// mentionLibrary says how to test the project's library alone, if it has one.
func (a *app) mentionLibrary() {
	uses := a.usedLibraries()
	if len(uses) == 0 {
		return
	}
	u := uses[0]
	version := u.Version
	if u.Disputed {
		version = ""
	}
	command := fmt.Sprintf("lockcheck run ci --library %s@%s", u.Lock.Name, cmp.Or(version, "VERSION"))
	if c, err := chooseLibrary(u.Lock.Name, uses); err == nil && c.tooOld {
		command = "mkdir lock-test && cd lock-test && " + c.command(true)
	}
	text := fmt.Sprintf("\nalso found %s\nTo test its lock alone: %s", describeUse(u), command)
	if version == "" {
		text += "\nThis shows your version: " + u.Ask
	}
	fmt.Fprintln(a.stdout, printableLines(text))
}
