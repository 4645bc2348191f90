// Package starve takes processor time and memory from processes with Linux control groups.
package starve

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Group is a control group for a fault, of version 1 or 2. It is removed when
// this program ends, even if the program is killed. Its methods must not be called
// concurrently.
type Group struct {
	V2         bool
	controller Controller
	dir        string // its folder
	home       string // folder of the group that its processes come from
}

// Controller names the resource that a control group limits.
type Controller string

// The controllers that faults use.
const (
	CPU    Controller = "cpu"
	Memory Controller = "memory"
)

// NewGroup is [Controller.NewGroup] for CPU.
func NewGroup(pid int) (*Group, error) { return CPU.NewGroup(pid) }

// NewGroup creates a control group for a process and for other processes of its current
// group. The caller must call Remove.
func (c Controller) NewGroup(pid int) (*Group, error) {
	if runtime.GOOS != "linux" {
		return nil, errors.New("only Linux has control groups")
	}
	at, err := c.find("/proc", pid)
	if err != nil {
		return nil, err
	}
	if base := filepath.Base(at.home); strings.HasPrefix(base, guard.Prefix) {
		return nil, fmt.Errorf("process %d is already in control group %s, which belongs to another fault", pid, base)
	}
	name := fmt.Sprintf("%s%s-%08x", guard.Prefix, c, rand.Uint32())
	g := &Group{V2: at.v2, controller: c, dir: filepath.Join(at.parent, name), home: at.home}
	if err := guard.KeepGroup(g.dir, g.home); err != nil {
		return nil, err
	}
	if err := os.Mkdir(g.dir, 0o755); err != nil {
		return nil, errors.Join(fmt.Errorf("make a control group: %w; run as root or, with systemd, under systemd-run --user --scope", err),
			guard.RemoveGroup(context.Background(), g.dir, g.home))
	}
	return g, nil
}

// Name returns the name of the group.
func (g *Group) Name() string { return filepath.Base(g.dir) }

// Add moves processes into the group with all their threads. It ignores
// processes that have ended.
func (g *Group) Add(pids ...int) error {
	for _, pid := range pids {
		err := os.WriteFile(filepath.Join(g.dir, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
		if err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("move process %d to a control group: %w", pid, err)
		}
	}
	return nil
}

// Members returns the processes in the group.
func (g *Group) Members() ([]int, error) {
	procs, err := os.ReadFile(filepath.Join(g.dir, "cgroup.procs"))
	if err != nil {
		return nil, err
	}
	var pids []int
	for _, f := range strings.Fields(string(procs)) {
		pid, err := strconv.Atoi(f)
		if err != nil {
			return nil, err
		}
		pids = append(pids, pid)
	}
	return pids, nil
}

// Set writes one of the group's settings, such as "cpu.max".
func (g *Group) Set(setting, value string) error {
	if err := os.WriteFile(filepath.Join(g.dir, setting), []byte(value), 0); err != nil {
		return fmt.Errorf("set %s to %s: %w", setting, value, err)
	}
	return nil
}

// Get reads one of the group's settings.
func (g *Group) Get(setting string) (string, error) {
	b, err := os.ReadFile(filepath.Join(g.dir, setting))
	return strings.TrimSpace(string(b)), err
}

// Count reads a counter: the value after key in a file, or the only value if key is "".
func (g *Group) Count(file, key string) (int64, error) {
	b, err := os.ReadFile(filepath.Join(g.dir, file))
	if err != nil {
		return 0, err
	}
	if key == "" {
		return strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	}
	for line := range strings.Lines(string(b)) {
		if f := strings.Fields(line); len(f) == 2 && f[0] == key {
			return strconv.ParseInt(f[1], 10, 64)
		}
	}
	return 0, fmt.Errorf("%s has no counter %q", file, key)
}

// Remove moves the processes back to their original group and removes this one.
// It may be called repeatedly.
func (g *Group) Remove(ctx context.Context) error {
	return guard.RemoveGroup(ctx, g.dir, g.home)
}

// IsHome reports whether a process is in the group from which the processes of g came. If
// the process is gone, [Gone] returns true for the error.
func (g *Group) IsHome(pid int) (bool, error) {
	at, err := g.controller.find("/proc", pid)
	return at.home == g.home, err
}

// Home is [Controller.Home] for CPU.
func Home(pid int) (string, error) { return CPU.Home(pid) }

// Home returns the folder of the control group that a process is in.
func (c Controller) Home(pid int) (string, error) {
	at, err := c.find("/proc", pid)
	return at.home, err
}

// place is where a control group for a process can be created.
type place struct {
	v2     bool
	home   string // folder of the process's group
	parent string // folder of the group that can contain the new one
}

// find finds the place from the files in proc, which is /proc except in tests.
// See cgroups(7) and proc_pid_mountinfo(5).
func (c Controller) find(proc string, pid int) (place, error) {
	groups, err := os.ReadFile(filepath.Join(proc, strconv.Itoa(pid), "cgroup"))
	if err != nil {
		return place{}, err
	}
	mounts, err := os.ReadFile(filepath.Join(proc, "self", "mountinfo"))
	if err != nil {
		return place{}, err
	}
	if at, ok := findV1(groups, mounts, string(c)); ok {
		return at, nil
	}
	return findV2(groups, mounts, string(c))
}

// findV1 searches the hierarchy of the controller, where a group can have both
// processes and subgroups.
func findV1(groups, mounts []byte, controller string) (place, bool) {
	for line := range bytes.Lines(groups) {
		f := strings.SplitN(strings.TrimSuffix(string(line), "\n"), ":", 3)
		if len(f) != 3 || !slices.Contains(strings.Split(f[1], ","), controller) {
			continue
		}
		for m := range mounted(mounts, "cgroup") {
			if slices.Contains(strings.Split(m.options, ","), controller) {
				if home, ok := m.folder(f[2]); ok {
					return place{home: home, parent: home}, true
				}
			}
		}
	}
	return place{}, false
}

// findV2 searches the unified hierarchy. There, only groups without processes
// can have subgroups with controllers, so the new group is a sibling.
func findV2(groups, mounts []byte, controller string) (place, error) {
	for line := range bytes.Lines(groups) {
		path, ok := strings.CutPrefix(strings.TrimSuffix(string(line), "\n"), "0::")
		if !ok {
			continue
		}
		for m := range mounted(mounts, "cgroup2") {
			home, ok := m.folder(path)
			if !ok {
				continue
			}
			for parent := home; ; {
				if parent != m.point {
					parent = filepath.Dir(parent) // the process's own group has processes
				}
				has, err := os.ReadFile(filepath.Join(parent, "cgroup.subtree_control"))
				if err != nil {
					return place{}, fmt.Errorf("find a control group for the processes of %s: %w", path, err)
				}
				if slices.Contains(strings.Fields(string(has)), controller) {
					return place{v2: true, home: home, parent: parent}, nil
				}
				if parent == m.point {
					return place{home: home}, fmt.Errorf("no control group above %s enables the %s controller for its subgroups; to enable it, run as root: echo +%[2]s > %s",
						path, controller, filepath.Join(m.point, "cgroup.subtree_control"))
				}
			}
		}
	}
	return place{}, fmt.Errorf("no control groups with the %s controller are visible here", controller)
}

// mount is a visible hierarchy of control groups.
type mount struct {
	root    string // the group at its root
	point   string // its folder
	options string
}

// mounted yields the mounts with a file system type.
func mounted(mountinfo []byte, fstype string) func(yield func(mount) bool) {
	return func(yield func(mount) bool) {
		for line := range bytes.Lines(mountinfo) {
			before, after, _ := strings.Cut(string(line), " - ")
			f, g := strings.Fields(before), strings.Fields(after)
			if len(f) < 6 || len(g) < 3 || g[0] != fstype {
				continue
			}
			if !yield(mount{root: unescape.Replace(f[3]), point: unescape.Replace(f[4]), options: g[2]}) {
				return
			}
		}
	}
}

// unescape reverses the kernel's escaping of field separators.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// folder returns the folder of a group, if the mount contains it. Groups
// outside our cgroup namespace begin with "/..".
func (m mount) folder(group string) (string, bool) {
	rel, err := filepath.Rel(m.root, group)
	if err != nil || !filepath.IsLocal(rel) || strings.HasPrefix(group, "/..") {
		return "", false
	}
	return filepath.Join(m.point, rel), true
}

// Gone reports whether an error means that a thread, a process or a group no
// longer exists.
func Gone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) }
