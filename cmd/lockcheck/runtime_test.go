package main

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

// needContainers skips a test if servers cannot run in containers.
func needContainers(t testing.TB, software ...string) {
	t.Helper()
	if err := servers.CheckContainers(t.Context(), nil, software...); err != nil {
		t.Skip(err)
	}
}

// TestPausedClientContainer freezes a client in a container through its agent, so that two
// clients hold the lock. The container has no network of its own.
func TestPausedClientContainer(t *testing.T) {
	needContainers(t, "redis")
	image := clientImage(t)
	out := t.TempDir()
	label := "org.lockcheck.test=" + filepath.Base(filepath.Dir(out))
	cmd := lockcheck(t, "run", "gc-pause", "--runtime", "docker", "--backend", "redis", "--ttl", "500ms", "--out", out,
		"--client", "docker run --rm -i --network none --label "+label+" "+image+" agent /lockcheck worker redis")
	text, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != exitViolation {
		t.Fatalf("exit status is %d, want %d:\n%s", got, exitViolation, text)
	}
	history := only(t, filepath.Join(out, "2*", "history.jsonl"))
	if !regexp.MustCompile(`"proof":"process \d+ in state T`).MatchString(history) {
		t.Errorf("there is no proof that the client was frozen:\n%s", history)
	}
	for _, want := range []string{`"runtime": "docker"`, `"image redis": "`} {
		if run := only(t, filepath.Join(out, "2*", "run.json")); !strings.Contains(run, want) {
			t.Errorf("run.json does not say %s:\n%s", want, run)
		}
	}
	noneLeft(t, out)
	await(t, "the clients' containers end", func() (bool, string) {
		left := docker(t, "ps", "-aq", "--filter", "label="+label)
		return left == "", left
	})
}

// TestPartitionedContainers cuts a member in a container off from the others with the
// harness's proxies.
func TestPartitionedContainers(t *testing.T) {
	needContainers(t, "etcd")
	out := t.TempDir()
	cmd := lockcheck(t, "verify", "etcd-holder-in-minority", "--runtime", "docker", "--backend", "etcd", "--out", out)
	text, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != exitOK {
		t.Fatalf("exit status is %d, want %d:\n%s", got, exitOK, text)
	}
	noneLeft(t, out)
}

// TestFaultsInContainers checks that every fault takes effect or is unavailable for a
// reason. It takes a while: see make docker-test.
func TestFaultsInContainers(t *testing.T) {
	serverstest.Gate(t)
	for _, backend := range []string{"redis", "etcd", "postgres-session"} {
		t.Run(backend, func(t *testing.T) {
			software, _, _ := strings.Cut(backend, "-")
			needContainers(t, software)
			cmd := lockcheck(t, "faults", "--verify", "--runtime", "docker", "--backend", backend, "--out", t.TempDir())
			text, err := cmd.Output()
			if err != nil {
				t.Fatalf("%v:\n%s", err, text)
			}
			for _, fault := range []string{"clock jump=10s", "disk fsync=slow50ms", "kill", "pause", "partition", "restart"} {
				effective := regexp.MustCompile(`(?m)^` + fault + ` +` + backend + ` +` + software + `\S* +effective `)
				if !effective.Match(text) {
					t.Errorf("no effective %s on a server:\n%s", fault, text)
				}
			}
		})
	}
}

// TestKilledHarnessIsCleanedUpAfter kills the program while a client is frozen. After a
// cleanup no container, network, volume, interface, or rule may be left.
func TestKilledHarnessIsCleanedUpAfter(t *testing.T) {
	needContainers(t, "redis")
	out := t.TempDir()
	cmd := lockcheck(t, "run", "gc-pause", "--runtime", "docker", "--backend", "redis", "--ttl", "60s", "--out", out)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	waitForFreeze(t, out)
	traces := tracesOf(t, out)
	if err := cmd.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	// Another run or test may remove it first.
	if text, err := lockcheck(t, "cleanup").CombinedOutput(); err != nil {
		t.Fatalf("cleanup: %v:\n%s", err, text)
	}
	noneLeft(t, out)
	await(t, "nothing of the run is left on this machine", func() (bool, string) {
		left := state(t)
		for _, name := range traces {
			if strings.Contains(left, name) {
				return false, name + " is left"
			}
		}
		return true, ""
	})
}

// tracesOf returns the names of a current run's volumes and network bridges on this
// machine. Rules of the packet filter contain the bridges' names too. It checks that all
// of them exist.
func tracesOf(t *testing.T, out string) (names []string) {
	t.Helper()
	label := "label=org.lockcheck.run=" + projectIn(t, filepath.Join(out, "2*", "compose.yaml"))
	containers := strings.Fields(docker(t, "ps", "-aq", "--filter", label))
	names = strings.Fields(docker(t, append([]string{"inspect", "-f", "{{range .Mounts}}{{.Name}} {{end}}"}, containers...)...))
	for _, id := range strings.Fields(docker(t, "network", "ls", "-q", "--filter", label)) {
		names = append(names, "br-"+id)
	}
	if len(names) < 3 {
		t.Fatalf("the run has %v, want a volume and two bridges", names)
	}
	now := state(t)
	for _, name := range names {
		if !strings.Contains(now, name) {
			t.Fatalf("there is no %s in:\n%s", name, now)
		}
	}
	return names
}

// state lists everything in which an engine leaves traces that this user can see.
func state(t *testing.T) string {
	t.Helper()
	all := docker(t, "volume", "ls", "-q")
	links, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range links {
		all += l.Name + "\n"
	}
	if rules, err := exec.Command("iptables-save").Output(); err == nil {
		all += string(rules)
	}
	return all
}

// docker runs the docker command and returns its output.
func docker(t *testing.T, args ...string) string {
	t.Helper()
	text, err := exec.Command("docker", args...).Output()
	if err != nil {
		t.Fatalf("docker %s: %v", strings.Join(args, " "), err)
	}
	return string(text)
}

// noneLeft checks that the engine has nothing left of the runs in out.
func noneLeft(t *testing.T, out string) {
	t.Helper()
	runs, err := filepath.Glob(filepath.Join(out, "2*", "compose.yaml"))
	if err != nil || len(runs) == 0 {
		t.Fatalf("no run in %s has a compose.yaml: %v", out, err)
	}
	for _, run := range runs {
		label := "label=org.lockcheck.run=" + projectIn(t, run)
		for _, list := range [][]string{{"ps", "-a"}, {"network", "ls"}, {"volume", "ls"}} {
			args := append(list, "-q", "--filter", label)
			if text := docker(t, args...); text != "" {
				t.Errorf("docker %s lists what the run left behind:\n%s", strings.Join(args, " "), text)
			}
		}
	}
}

// projectIn returns the name of the run that a compose file describes.
func projectIn(t *testing.T, composeFile string) string {
	t.Helper()
	m := regexp.MustCompile(`(?m)^name: (\S+)$`).FindStringSubmatch(only(t, composeFile))
	if m == nil {
		t.Fatal("compose.yaml does not name the run")
	}
	return m[1]
}

// only returns the text of the only matching file.
func only(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) != 1 {
		t.Fatalf("%s is %v, %v; want one file", pattern, files, err)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestRuntimeThatIsNotThere checks messages and exit statuses without a runtime.
func TestRuntimeThatIsNotThere(t *testing.T) {
	none := "DOCKER_HOST=unix://" + filepath.Join(t.TempDir(), "none.sock")
	tests := []struct {
		name   string
		engine bool // the test needs an engine
		env    []string
		args   []string
		status int
		want   string
	}{
		{"no engine", false, []string{none}, nil, exitEnvironment, "no container engine answers"},
		{"no compose", true, []string{"DOCKER_CONFIG=" + t.TempDir(), "HOME=" + t.TempDir()}, nil, exitEnvironment, "has no compose"},
		{"no client", true, []string{"PATH=" + t.TempDir()}, nil, exitEnvironment, "no docker command"},
		{"no image", true, []string{"LOCKCHECK_REDIS_IMAGE=localhost:1/none"}, nil, exitEnvironment, "does not have the image localhost:1/none"},
		{"unknown runtime", false, nil, []string{"--runtime", "cloud"}, exitUsage, "there are local, docker"},
		{"a program", false, nil, []string{"--bin", "redis=/bin/true"}, exitUsage, "--bin needs --runtime local"},
		{"namespaces", false, nil, []string{"--network", "netns"}, exitUsage, "--network netns needs --runtime local"},
		{"a version of what is local", false, nil, []string{"--runtime", "local", "--redis-version", "7"}, exitUsage, "--redis-version needs --runtime docker"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if tt.engine {
				needContainers(t)
			}
			args := append([]string{"run", "no-fault", "--runtime", "docker", "--backend", "redis", "--out", t.TempDir()}, tt.args...)
			cmd := lockcheck(t, args...)
			cmd.Env = append(os.Environ(), tt.env...)
			text, _ := cmd.CombinedOutput()
			if got := cmd.ProcessState.ExitCode(); got != tt.status || !strings.Contains(string(text), tt.want) {
				t.Errorf("exit status %d, want %d, and %q in:\n%s", got, tt.status, tt.want, text)
			}
		})
	}
}
