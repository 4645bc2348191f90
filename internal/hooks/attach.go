// Package hooks puts hooks into the lines of a lock's library, without a change to its code. A hook counts its line. In
// the JVM and in Python, it can also pause its thread.
//
// Users name what to hook: packages, classes, modules or files. A line is named by its file and its number, as in
// org/redisson/RedissonLock.java:108. The file's path begins where the runtime looks for libraries.
package hooks

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// namesVariable passes the names to the hooks.
const namesVariable = "LOCKCHECK_HOOKS"

var validName = regexp.MustCompile(`^[\pL\d_@][\pL\d_@$~./-]*$`)

// CheckName returns an error unless a text can name a package, a class, a module or a file.
func CheckName(name string) error {
	if !validName.MatchString(name) || strings.ContainsAny(name[len(name)-1:], "./") {
		return fmt.Errorf("%q names no package, class or module: write a name such as com.example.lock. It includes all that is inside", name)
	}
	return nil
}

// launcher is a program that can load hooks.
type launcher struct {
	program *regexp.Regexp
	// with returns the arguments that load the hooks, given the program and its own arguments.
	with func(program string, args []string) ([]string, error)
}

var launchers = []launcher{
	{regexp.MustCompile(`^java$`), withAgent},
	{regexp.MustCompile(`^python[\d.]*t?$`), withRunner},
	{regexp.MustCompile(`^node(js)?$`), withPreload},
}

var errNoLauncher = errors.New("the client's command has none of the words java, python3 and node, and is no Go program that was built with -cover")

// findLauncher returns the first launcher in a command, and its place. A tool such as uv may stand before it.
func findLauncher(command []string) (_ launcher, at int) {
	for i, word := range command {
		for _, l := range launchers {
			if l.program.MatchString(filepath.Base(word)) {
				return l, i
			}
		}
	}
	return launcher{}, -1
}

// HasLauncher reports whether a command names a runtime that can load hooks.
func HasLauncher(command []string) bool {
	_, at := findLauncher(command)
	return at >= 0
}

// withHooks returns a command whose runtime loads the hooks.
func withHooks(command []string) ([]string, error) {
	l, at := findLauncher(command)
	if at < 0 {
		return nil, errNoLauncher
	}
	args, err := l.with(command[at], command[at+1:])
	return slices.Concat(command[:at+1], args), err
}

func withPreload(_ string, args []string) ([]string, error) {
	dir, err := unpacked("node", nil)
	return slices.Concat([]string{"--require", filepath.Join(dir, "hooks.cjs")}, args), err
}

// withRunner puts our script between Python's options and the client's script. The environment would not do, because
// the options -E and -S ignore it.
func withRunner(_ string, args []string) ([]string, error) {
	at := 0
	for ; at < len(args) && strings.HasPrefix(args[at], "-") && args[at] != "-m"; at++ {
		option := args[at]
		switch {
		case option == "-X" || option == "-W":
			at++ // its value
		case !pythonOption.MatchString(option):
			return nil, fmt.Errorf("hooks cannot follow Python's option %s: name a script, or a module after -m", option)
		}
	}
	if at >= len(args) {
		return nil, errors.New("the client's command gives Python no script")
	}
	dir, err := unpacked("python", nil)
	return slices.Concat(args[:at], []string{filepath.Join(dir, "hooks.py")}, args[at:]), err
}

// pythonOption matches Python's options that consist of one argument, such as -B or -Xdev.
var pythonOption = regexp.MustCompile(`^-([bBdEIOPqsSuv]+|[XW].+)$`)
