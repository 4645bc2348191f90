package servers

import (
	"errors"
	"fmt"
	"os"
	"os/exec"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// Embedded is the path of programs that are built into this one.
const Embedded = "embedded"

// embeddedVersions contains the versions of the built-in programs, by software.
var embeddedVersions = map[string]string{}

// Embed adds a program that is built into this one. Servers of the software run it if no
// program is installed. serve runs a server with the given configuration file until the
// server fails. Call Embed only from init functions.
func Embed(software, version string, serve func(conf string) error) {
	embeddedVersions[software] = version
	role := software + "-" + Embedded
	selfexec.Register(role, func(args []string) int {
		err := errors.New("want the path of a configuration file")
		if len(args) == 1 {
			err = serve(args[0])
		}
		fmt.Fprintf(os.Stderr, "%s: %v\n", software, err)
		return 1
	})
	// Package locktest runs roles from its init function, which may already have returned.
	if len(os.Args) > 1 && os.Args[1] == role {
		selfexec.Main()
	}
}

// EmbeddedCommand returns the command that runs a built-in program.
func EmbeddedCommand(software, conf string) (*exec.Cmd, error) {
	argv, err := selfexec.Command(software+"-"+Embedded, conf)
	if err != nil {
		return nil, err
	}
	return exec.Command(argv[0], argv[1:]...), nil
}
