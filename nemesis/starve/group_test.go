package starve

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	os.Exit(m.Run())
}

// machine returns a root folder with the files that find reads: those of
// process 7 and of the control groups below ROOT.
func machine(t *testing.T, cgroup, mountinfo string, controllers map[string]string) (root string) {
	t.Helper()
	root = t.TempDir()
	write := func(path, text string) {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "ROOT", root)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("proc/7/cgroup", cgroup)
	write("proc/self/mountinfo", mountinfo)
	for group, has := range controllers {
		write(filepath.Join(group, "cgroup.subtree_control"), has)
	}
	return root
}

func TestFind(t *testing.T) {
	const (
		v1 = "30 20 0:25 / ROOT/cg/cpu,cpuacct rw,nosuid shared:10 - cgroup cgroup rw,cpu,cpuacct\n" +
			"31 20 0:26 / ROOT/cg/memory rw,nosuid - cgroup cgroup rw,memory\n"
		v2        = "32 20 0:27 / ROOT/cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n"
		hybrid    = "33 20 0:27 / ROOT/cg/unified rw - cgroup2 cgroup2 rw\n"
		container = "34 20 0:26 /docker/c1 ROOT/cg/cpu ro - cgroup cgroup rw,cpu\n"
		spaces    = `35 20 0:27 / ROOT/c\040g rw - cgroup2 cgroup2 rw` + "\n"
	)
	systemd := map[string]string{
		"cg":                              "cpuset cpu io memory pids\n",
		"cg/user.slice":                   "memory pids\n",
		"cg/user.slice/app.slice":         "memory pids\n",
		"cg/user.slice/app.slice/s.scope": "\n",
	}
	delegated := map[string]string{
		"cg":                              "cpuset cpu io memory pids\n",
		"cg/user.slice":                   "cpu memory pids\n",
		"cg/user.slice/app.slice":         "cpu memory pids\n",
		"cg/user.slice/app.slice/s.scope": "\n",
	}
	for _, tt := range []struct {
		name, cgroup, mounts string
		controllers          map[string]string
		home, parent         string // relative to ROOT
		v2                   bool
		want                 string // part of the error
	}{
		{name: "version 1", cgroup: "4:memory:/\n1:cpu,cpuacct:/a/b\n0::/\n", mounts: v1 + hybrid,
			home: "cg/cpu,cpuacct/a/b", parent: "cg/cpu,cpuacct/a/b"},
		{name: "version 1 in a container", cgroup: "4:cpu:/docker/c1\n", mounts: container,
			home: "cg/cpu", parent: "cg/cpu"},
		{name: "version 1 out of sight", cgroup: "4:cpu:/docker/c2\n", mounts: container,
			want: "no control groups with the cpu controller are visible here"},
		{name: "version 2, a sibling", cgroup: "0::/user.slice/app.slice/s.scope\n", mounts: v2, controllers: delegated,
			home: "cg/user.slice/app.slice/s.scope", parent: "cg/user.slice/app.slice", v2: true},
		{name: "version 2, as near as there is the controller", cgroup: "0::/user.slice/app.slice/s.scope\n", mounts: v2, controllers: systemd,
			home: "cg/user.slice/app.slice/s.scope", parent: "cg", v2: true},
		{name: "version 2, the root", cgroup: "0::/\n", mounts: v2, controllers: systemd,
			home: "cg", parent: "cg", v2: true},
		{name: "version 2 without the controller", cgroup: "0::/\n", mounts: v2, controllers: map[string]string{"cg": "\n"},
			want: "no control group above / enables the cpu controller for its subgroups; to enable it, run as root: echo +cpu > "},
		{name: "version 2, a controller of a similar name", cgroup: "0::/\n", mounts: v2, controllers: map[string]string{"cg": "cpuset\n"},
			want: "enables the cpu controller"},
		{name: "version 2 out of sight", cgroup: "0::/../other\n", mounts: v2, controllers: systemd,
			want: "are visible here"},
		{name: "version 2, gone", cgroup: "0::/gone/group\n", mounts: v2, controllers: systemd,
			want: "for the processes of /gone/group"},
		{name: "spaces", cgroup: "0::/\n", mounts: spaces, controllers: map[string]string{"c g": "cpu"},
			home: "c g", parent: "c g", v2: true},
		{name: "none", cgroup: "\n", mounts: "\n", want: "no control groups with the cpu controller"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			root := machine(t, tt.cgroup, tt.mounts, tt.controllers)
			got, err := CPU.find(filepath.Join(root, "proc"), 7)
			if tt.want != "" {
				if err == nil || !strings.Contains(err.Error(), tt.want) {
					t.Errorf("%+v, %v; want %q", got, err, tt.want)
				}
				return
			}
			want := place{v2: tt.v2, home: filepath.Join(root, tt.home), parent: filepath.Join(root, tt.parent)}
			if err != nil || got != want {
				t.Errorf("%+v, %v; want %+v", got, err, want)
			}
		})
	}
	if _, err := CPU.find(filepath.Join(machine(t, "", "", nil), "proc"), 8); !Gone(err) {
		t.Errorf("of a process that is gone: %v", err)
	}
}

func TestSettingsAndCounters(t *testing.T) {
	g := &Group{V2: true, dir: t.TempDir()}
	if err := g.Set("cpu.max", "1000 100000"); err != nil {
		t.Fatal(err)
	}
	if is, err := g.Get("cpu.max"); is != "1000 100000" || err != nil {
		t.Errorf("%q, %v", is, err)
	}
	if err := g.Set("cpu.stat", "usage_usec 0\nnr_periods 12\nnr_throttled 3\n"); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		file, key string
		want      int64
	}{{"cpu.stat", "nr_periods", 12}, {"cpu.stat", "nr_throttled", 3}} {
		if n, err := g.Count(tt.file, tt.key); n != tt.want || err != nil {
			t.Errorf("%s %s: %d, %v", tt.file, tt.key, n, err)
		}
	}
	for _, tt := range [][2]string{{"cpu.stat", "nr_period"}, {"cpu.stat", ""}, {"none", "nr_periods"}} {
		if n, err := g.Count(tt[0], tt[1]); err == nil {
			t.Errorf("%s %q is %d", tt[0], tt[1], n)
		}
	}
}

func TestGroup(t *testing.T) {
	sleep := exec.Command("sleep", "1000")
	if err := guard.Start(sleep); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := guard.Kill(t.Context(), sleep); err != nil {
			t.Error(err)
		}
		_ = sleep.Wait() // always fails: the process was killed
		guard.Forget(sleep)
	}()
	pid := sleep.Process.Pid
	g, err := NewGroup(pid)
	if err != nil {
		t.Skip(err)
	}
	if err := g.Add(pid, 1<<22+1); err != nil { // no process has the second id
		t.Error(err)
	}
	if in, err := g.Members(); err != nil || !slices.Equal(in, []int{pid}) {
		t.Errorf("%v are in the group, want %d: %v", in, pid, err)
	}
	if home, err := g.IsHome(pid); home || err != nil {
		t.Errorf("home: %v, %v", home, err)
	}
	if _, err := NewGroup(pid); err == nil || !strings.Contains(err.Error(), "which belongs to another fault") {
		t.Errorf("a group for what is in another: %v", err)
	}
	for range 2 {
		if err := g.Remove(t.Context()); err != nil {
			t.Error(err)
		}
	}
	if home, err := g.IsHome(pid); !home || err != nil {
		t.Errorf("home after removal: %v, %v", home, err)
	}
	if _, err := os.Stat(g.dir); !os.IsNotExist(err) {
		t.Errorf("%s is still there: %v", g.dir, err)
	}
}

func TestBurner(t *testing.T) {
	b, err := StartBurner(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		for range 2 {
			if err := b.Close(t.Context()); err != nil {
				t.Error(err)
			}
		}
		if _, err := b.Used(); err == nil {
			t.Errorf("burner %d is still there", b.PID())
		}
	}()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(time.Millisecond) {
		used, err := b.Used()
		if err != nil {
			t.Fatal(err)
		}
		if used > 100*time.Millisecond {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("it has used %v only", used)
		}
	}
}
