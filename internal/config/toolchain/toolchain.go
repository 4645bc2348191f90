// Package toolchain finds the interpreters and build tools that clients need, and says how to install a missing one.
package toolchain

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// runtimes are the programs that starters and libraries need, with what installs them.
var runtimes = map[string]servers.Requirement{
	"python3": packaged("python3", "python3", "python3", "python", "install Python 3.9 or later"),
	"node":    packaged("nodejs", "nodejs", "nodejs", "node", "install Node 18 or later"),
	"go":      {Hint: "install Go 1.22 or later from https://go.dev/dl"}, // that of distributions may be too old
	"java":    jdk,
	"javac":   jdk,
	"mvn":     packaged("maven", "maven", "maven", "maven", "install Maven 3.6.3 or later"),
	"npm":     packaged("npm", "npm", "npm", "node", "install Node 18 or later, with npm"),
	"bash":    packaged("bash", "bash", "bash", "bash", "install bash 5 or later"),
	"curl":    packaged("curl", "curl", "curl", "curl", "install curl"),
}

var jdk = packaged("default-jdk-headless", "java-latest-openjdk-devel", "openjdk17", "openjdk", "install a JDK, version 17 or later")

func packaged(apt, dnf, apk, brew, hint string) servers.Requirement {
	return servers.Requirement{Packages: map[string]string{"apt-get": apt, "dnf": dnf, "apk": apk, "brew": brew}, Hint: hint}
}

// Known reports whether [Installed] can say how to install a program.
func Known(program string) bool {
	_, ok := runtimes[program]
	return ok
}

// Installed returns an error if a program cannot be started. The error says what to do.
func Installed(program string) error {
	_, err := exec.LookPath(program)
	switch {
	case err == nil:
		return nil
	case Known(program):
		return fmt.Errorf("%s is not on PATH: %s", program, runtimes[program].Install())
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, exec.ErrDot):
		return fmt.Errorf("%s is not on PATH: install it, or give its path, such as ./%[1]s", program)
	}
	return fmt.Errorf("%s cannot be started (%w): check its path, and that it is executable", program, errors.Unwrap(err))
}

// interpreters tell the paths of their own programs.
var interpreters = []struct {
	name *regexp.Regexp
	args []string
	path *regexp.Regexp // finds the path in the output
	rest string         // from that path to the program
}{
	{regexp.MustCompile(`^python[\d.]*$`), []string{"-c", "import sys; print('path=' + sys.executable)"}, regexp.MustCompile(`(?m)^path=(.+)$`), ""},
	{regexp.MustCompile(`^node$`), []string{"-p", "'path=' + process.execPath"}, regexp.MustCompile(`(?m)^path=(.+)$`), ""},
	{regexp.MustCompile(`^java$`), []string{"-XshowSettings:properties", "-version"}, regexp.MustCompile(`java\.home = (.+)`), "bin/java"},
}

// BehindShim returns the interpreter that a shim of pyenv, asdf, volta and the like starts in the
// folder dir. For any other program, it returns the program. Behind a shim, an interpreter would
// lose the clock that lockcheck gives to a client, and clock faults would prove nothing.
func BehindShim(ctx context.Context, program, dir string) string {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for _, i := range interpreters {
		if !i.name.MatchString(program) {
			continue
		}
		cmd := exec.CommandContext(ctx, program, i.args...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		found := i.path.FindSubmatch(out)
		if err != nil || found == nil {
			break // the client will fail too, and the run shows why
		}
		if path := filepath.Join(string(bytes.TrimSpace(found[1])), i.rest); differ(path, cmd.Path) {
			return path
		}
	}
	return program
}

// differ reports whether two paths lead to different files that both exist.
func differ(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && !os.SameFile(first, second)
}
