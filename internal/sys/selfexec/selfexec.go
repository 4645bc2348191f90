// Package selfexec lets the program and its test binaries run parts of
// themselves as separate processes: lock clients, embedded servers, the guard.
package selfexec

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
)

var (
	roles = map[string]func(args []string) int{}
	help  = map[string]string{}
)

// Register adds a role under a name, which is also the name of a command. main
// returns the exit status. Call Register from init functions. It panics if the
// name is taken, since that is a mistake in the program.
func Register(name string, main func(args []string) int) {
	if _, taken := roles[name]; taken {
		panic("role " + name + " is registered twice")
	}
	roles[name] = main
}

// RegisterEarly is Register for a role that needs only the package that registers it. In a process for that role it runs
// the role at once, and exits: to initialise all other packages would take several times as long as the rest of its start.
func RegisterEarly(name string, main func(args []string) int) {
	if Register(name, main); len(os.Args) > 1 && os.Args[1] == name {
		Main()
	}
}

// Describe sets the help of a role that people start themselves. Call it from init functions.
func Describe(name, text string) { help[name] = text }

// Names returns the names of all roles, sorted.
func Names() []string { return slices.Sorted(maps.Keys(roles)) }

// Help returns the help of a role.
func Help(name string) string {
	return cmp.Or(help[name], "lockcheck "+name+" is a part of lockcheck that it starts by itself during a run.\nlockcheck --help lists the commands for you.")
}

// Main runs the role that the command line names, and exits. It returns if
// there is no such role. "ROLE --help", "ROLE -h" and "help ROLE" print the
// role's help instead. main and TestMain must call it first.
func Main() {
	if len(os.Args) < 2 {
		return
	}
	name, args := os.Args[1], os.Args[2:]
	if name == "help" && len(args) == 1 {
		name, args = args[0], []string{"--help"}
	}
	main, ok := roles[name]
	if !ok {
		return
	}
	if len(args) > 0 && (args[0] == "--help" || args[0] == "-h") {
		fmt.Println(Help(name))
		os.Exit(0)
	}
	os.Exit(main(args))
}

// Command returns the command line that runs a role in a new process of this
// program.
func Command(name string, args ...string) ([]string, error) {
	if _, ok := roles[name]; !ok {
		return nil, fmt.Errorf("no role %q in this program", name)
	}
	exe, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find this program, to run its %s: %w", name, err)
	}
	return append([]string{exe, name}, args...), nil
}
