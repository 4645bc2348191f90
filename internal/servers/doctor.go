package servers

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
)

// Check is the result for one thing that runs may need.
type Check struct {
	Name    string `json:"name"`
	Found   bool   `json:"found"`
	Path    string `json:"path,omitempty"`
	Version string `json:"version,omitempty"`
	// Problem says what is wrong: the thing is missing or does not work. "" means that
	// it was found.
	Problem string `json:"problem,omitempty"`
	// Disables says what does not work without it.
	Disables string `json:"disables,omitempty"`
	// Install is the command that installs it, or a sentence that says
	// what to do; "" if there is nothing to do.
	Install string `json:"install,omitempty"`
}

// Requirement is something that Doctor looks for.
type Requirement struct {
	Name     string
	Disables string                                // what does not work without it
	Find     func(context.Context) (Binary, error) // in Software.Requires, nil looks for the program
	Packages map[string]string                     // package manager → what to install
	Hint     string                                // advice if no package manager is known
}

// managers are package managers with their commands, in order of
// preference.
var managers = []struct{ program, command string }{
	{"apt-get", "apt-get install -y"},
	{"dnf", "dnf install -y"},
	{"apk", "apk add"},
	{"brew", "brew install"},
}

// Doctor looks for everything that runs may need on this machine, servers first.
func Doctor(ctx context.Context) []Check {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	all := requirements()
	checks := make([]Check, len(all))
	var wg sync.WaitGroup
	for i, w := range all {
		wg.Go(func() { checks[i] = w.check(ctx) })
	}
	wg.Wait()
	return checks
}

func requirements() []Requirement {
	var all []Requirement
	for _, name := range Names() {
		s, _ := programs.Find(name)
		for _, w := range s.Requires {
			if w.Find == nil {
				w.Find = func(ctx context.Context) (Binary, error) { return s.Find(ctx, "") }
			}
			all = append(all, w)
		}
	}
	if engine != nil {
		all = append(all, engine.Requirements()...)
	}
	return append(all, []Requirement{
		{
			Name: "network namespaces", Find: namespaces, Disables: "network faults at packet level; network faults through proxies still work",
			Hint: namespacesHint(os.DirFS("/proc/sys")),
		}, {
			Name: "clock injection", Find: clocks, Disables: "clock faults",
			Hint: "run on Linux on amd64",
		},
	}...)
}

func (r Requirement) check(ctx context.Context) Check {
	c := Check{Name: r.Name}
	bin, err := r.Find(ctx)
	if err == nil {
		c.Found, c.Path, c.Version = true, bin.Path, bin.Version
		if bin.Fork != "" {
			c.Version = bin.Fork + " " + bin.Version
		}
		return c
	}
	c.Problem, c.Disables, c.Install = err.Error(), r.Disables, r.Install()
	return c
}

// HowToInstall returns what installs the program of server software, or "" if nothing is known.
func HowToInstall(software string) string {
	s, err := programs.Find(software)
	if err != nil || len(s.Requires) == 0 {
		return ""
	}
	return s.Requires[0].Install()
}

// Install returns the command for the package manager of this machine, or else the hint.
func (r Requirement) Install() string {
	for _, m := range managers {
		if _, err := exec.LookPath(m.program); err != nil {
			continue
		}
		pkg, ok := r.Packages[m.program]
		if !ok {
			break
		}
		sudo := ""
		if os.Geteuid() != 0 && m.program != "brew" {
			sudo = "sudo "
		}
		return fmt.Sprintf("%s%s %s", sudo, m.command, pkg)
	}
	return r.Hint
}

// namespaces checks that a network namespace can be created, by creating one.
func namespaces(ctx context.Context) (Binary, error) {
	if runtime.GOOS != "linux" {
		return Binary{}, fmt.Errorf("%s has no network namespaces", runtime.GOOS)
	}
	path, err := exec.LookPath("unshare")
	if err != nil {
		return Binary{}, err
	}
	flags := "-n"
	if os.Geteuid() != 0 {
		flags = "-Urn"
	}
	_, err = Output(ctx, exec.Command(path, flags, "true"))
	return Binary{}, err
}

// namespacesHint names the settings in sysctl, the folder /proc/sys, that forbid user namespaces.
func namespacesHint(sysctl fs.FS) string {
	var changes []string
	for _, s := range []struct{ name, forbids, allows string }{
		{"kernel.apparmor_restrict_unprivileged_userns", "1", "0"}, // Ubuntu 24.04, also on GitHub's runners
		{"kernel.unprivileged_userns_clone", "0", "1"},             // Debian
		{"user.max_user_namespaces", "0", "10000"},
	} {
		value, err := fs.ReadFile(sysctl, strings.ReplaceAll(s.name, ".", "/"))
		if err == nil && strings.TrimSpace(string(value)) == s.forbids {
			changes = append(changes, s.name+"="+s.allows)
		}
	}
	if len(changes) == 0 {
		return "run as root on Linux, with unshare installed; a container needs the capabilities SYS_ADMIN and NET_ADMIN"
	}
	return "run as root, or allow unprivileged user namespaces: sudo sysctl -w " + strings.Join(changes, " ")
}

// clocks checks that the clock of a single process can be changed.
func clocks(context.Context) (Binary, error) {
	return Binary{}, execstop.Available()
}
