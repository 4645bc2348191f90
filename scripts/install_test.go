// Package scripts_test tests how servers are installed. It runs stubs in place of package managers.
package scripts_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// folder returns a new folder with executable files. Each is a shell script.
func folder(t *testing.T, scripts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range scripts {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// run runs a command in dir, and returns its output and then what it has written to $LOG.
func run(t *testing.T, dir string, env []string, command ...string) string {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Env = dir, append(env, "LOG="+log, "GITHUB_OUTPUT="+log)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	logged, _ := os.ReadFile(log) // it is missing if nothing was logged
	return string(out) + string(logged)
}

// logs is a stub that logs how it was called.
const logs = `echo "${0##*/} $*" >>"$LOG"`

// machine returns the root folder of a machine without servers. Its PATH is that folder, with the
// stubs, the script, and the tools that the script needs.
func machine(t *testing.T, stubs map[string]string) string {
	t.Helper()
	text, err := os.ReadFile("install-servers")
	if err != nil {
		t.Fatal(err)
	}
	// The servers and services of the real machine must not count.
	stubs["install-servers"] = regexp.MustCompile(`(\s)(/(usr|etc|opt|snap|home|Applications)/)`).ReplaceAllString(string(text), "$1.$2")
	root := folder(t, stubs)
	for _, tool := range []string{"env", "ln", "mkdir", "mktemp", "rm"} {
		path, err := exec.LookPath(tool)
		if err := errors.Join(err, os.Symlink(path, filepath.Join(root, tool))); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// put creates an empty program on a machine.
func put(t *testing.T, root, path string) {
	t.Helper()
	path = filepath.Join(root, path)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o700)); err != nil {
		t.Fatal(err)
	}
}

// installOn runs a shell command on a machine, and checks that it leaves no temporary files.
func installOn(t *testing.T, root, command string) string {
	t.Helper()
	temp := t.TempDir()
	out := run(t, root, []string{"PATH=" + root, "TMPDIR=" + temp}, "/bin/sh", "-c", command)
	if left, err := os.ReadDir(temp); len(left) > 0 || err != nil {
		t.Errorf("%s left %v, %v", command, left, err)
	}
	return out
}

// install runs the script as a user with these programs, on a machine without servers.
func install(t *testing.T, user, programs, args string) string {
	t.Helper()
	stubs := map[string]string{"id": "echo " + user}
	for name := range strings.FieldsSeq(programs) {
		stubs[name] = logs
	}
	if strings.Contains(programs, "password") {
		stubs["sudo"] = "exit 1"
	}
	return installOn(t, machine(t, stubs), "install-servers "+args)
}

func TestThePackageManagerIsOneThatTheUserMayRun(t *testing.T) {
	for _, c := range []struct{ user, programs, want string }{
		{"1000", "apt-get brew sudo", "sudo -n env DEBIAN_FRONTEND=noninteractive .* apt-get install .* redis-server"},
		{"1000", "apt-get brew password", "brew install -q redis etcd postgresql pgbouncer"},
		{"1000", "dnf brew", "brew install -q redis etcd postgresql pgbouncer"},
		{"1000", "brew sudo", "brew install -q redis"},
		{"1000", "apt-get password", "no permission"},
		{"1000", "sudo", "there is no known package manager"},
		{"0", "apt-get brew", "apt-get install .* redis-server"},
		{"0", "dnf", "dnf install .* postgresql-server"},
		{"0", "apk", "apk add -q redis"},
	} {
		if out := install(t, c.user, c.programs, ""); !regexp.MustCompile("(?m)^" + c.want).MatchString(out) {
			t.Errorf("user %s with %s: want %q in\n%s", c.user, c.programs, c.want, out)
		}
	}
}

func TestLargeServersAreInstalledIfTheyAreNamed(t *testing.T) {
	for args, want := range map[string]string{
		"": "pgbouncer\n", "zookeeper": "pgbouncer zookeeper\n", "mariadb zookeeper": "pgbouncer mariadb-server zookeeper\n",
		"tests": "pgbouncer mariadb-server zookeeper chromium ",
	} {
		if _, installed, _ := strings.Cut(install(t, "0", "apt-get", args), "apt-get install"); !strings.Contains(installed, want) {
			t.Errorf("with %q it installs %q, want %q in that", args, installed, want)
		}
	}
}

func TestMySQLComesFromCondaForge(t *testing.T) {
	for version, installs := range map[string]bool{"10.11.19-MariaDB": true, "8.4.2": false} {
		root := machine(t, map[string]string{"id": "echo 0", "conda": logs, "mysqld": "echo Ver " + version})
		if out := installOn(t, root, "install-servers mysql"); strings.Contains(out, "-c conda-forge mysql-server=8.4") != installs {
			t.Errorf("beside mysqld %s:\n%s", version, out)
		}
	}
}

func TestAServerOutsideOfPathIsNotMissing(t *testing.T) {
	for path, server := range map[string]string{
		"/usr/lib/postgresql/15/bin/postgres": "postgres", "/usr/pgsql-17/bin/postgres": "postgres", "/usr/libexec/postgresql17/postgres": "postgres",
		"/usr/sbin/pgbouncer": "pgbouncer", "/snap/bin/etcd": "etcd", "/opt/zookeeper/bin/zkServer.sh": "zookeeper",
	} {
		root := machine(t, map[string]string{"id": "echo 0"})
		put(t, root, path)
		got, _, _ := strings.Cut(installOn(t, root, "install-servers zookeeper"), "\n")
		if want := strings.Replace("missing: redis etcd postgres pgbouncer zookeeper", " "+server, "", 1); got != want {
			t.Errorf("with %s: %q, want %q", path, got, want)
		}
	}
}

// aptGet installs as Debian's packages do. They add services, and start them with commands from the
// PATH that apt is told to give them. Only PostgreSQL and PgBouncer have scripts in init.d here.
const aptGet = `[ "$1" = install ] || exit 0
mkdir -p etc/init.d units
: >units/redis-server.service >units/etcd.service >etc/init.d/postgresql >etc/init.d/pgbouncer
for word; do
	case $word in DPkg::Path=*) first=${word#*=} && PATH=${first%%:*}:$PATH ;; esac
done
invoke-rc.d postgresql start && deb-systemd-invoke restart etcd.service || echo "the packages failed" >>"$LOG"
`

func TestNewServersDoNotBecomeServices(t *testing.T) {
	const systemctl = `if [ "$1" = list-unit-files ]; then [ ! -e "units/$3" ] || echo "$3 enabled"; else ` + logs + `; fi`
	const withSystemd = "systemctl disable redis-server\nsystemctl disable postgresql\n"
	for name, c := range map[string]struct{ aptGet, systemctl, want string }{
		"systemd":     {aptGet, systemctl, withSystemd},
		"interrupted": {aptGet + "kill $PPID", systemctl, withSystemd},
		"no systemd":  {aptGet, "exit 127", "update-rc.d postgresql disable\n"},
	} {
		root := machine(t, map[string]string{
			"id": "echo 1000", "sudo": `shift; exec env -i PATH="$PATH" LOG="$LOG" "$@"`, "true": "", "apt-get": c.aptGet,
			"systemctl": c.systemctl, "update-rc.d": logs, "invoke-rc.d": logs, "deb-systemd-invoke": logs,
		})
		put(t, root, "units/etcd.service") // the user's own services
		put(t, root, "etc/init.d/pgbouncer")
		if _, got, _ := strings.Cut(installOn(t, root, "install-servers || true"), "a minute or two\n"); got != c.want {
			t.Errorf("%s: it did\n%swant\n%s", name, got, c.want)
		}
	}
}

func TestPackagesAreReplacedOnlyOnAHostedRunner(t *testing.T) {
	root := machine(t, map[string]string{"id": "echo 0", "apt-get": logs})
	for runner, keeps := range map[string]bool{"": true, "self-hosted": true, "github-hosted": false} {
		if out := installOn(t, root, "RUNNER_ENVIRONMENT="+runner+" install-servers mariadb"); strings.Contains(out, "--no-remove") != keeps {
			t.Errorf("on the runner %q:\n%s", runner, out)
		}
	}
}

// step returns the command with which GitHub runs a step of the action.
func step(t *testing.T, name string) []string {
	t.Helper()
	var action struct {
		Runs struct{ Steps []struct{ Name, Run string } }
	}
	text, err := os.ReadFile("../action.yml")
	if err := errors.Join(err, yaml.Unmarshal(text, &action)); err != nil {
		t.Fatal(err)
	}
	for _, s := range action.Runs.Steps {
		if s.Name == name {
			return []string{"bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", s.Run}
		}
	}
	t.Fatalf("the action has no step %q", name)
	return nil
}

func TestTheActionInstallsTheServersThatItsInputsName(t *testing.T) {
	dir := folder(t, map[string]string{"install": `echo "$*"`, "lockcheck.yaml": "backend: mariadb-session", "own.yaml": "as: {B: zookeeper}"})
	for _, c := range []struct{ inputs, program, want string }{
		{"redis no-fault gc-pause --allow-inconclusive", "", ""},
		{"mariadb-lease ci", "", "mariadb"},
		{"redis ci\n--backend zookeeper", "", "zookeeper"},
		{"all ci", "", "mariadb zookeeper"},
		{"redis own.yaml", "", "zookeeper"},
		{"redis", "lockcheck.yaml", "mariadb"},
		{"redis", ".", "mariadb"},
	} {
		env := []string{"PATH=" + os.Getenv("PATH"), "INSTALL=./install", "INPUTS=" + c.inputs, "PROGRAM=" + c.program}
		if got := run(t, dir, env, step(t, "Install servers")...); got != c.want+"\n" {
			t.Errorf("%+v: it installs %q", c, got)
		}
	}
}

func TestTheActionKeepsAGoThatCanFetchToolchains(t *testing.T) {
	for program, want := range map[string]string{"echo local": "found=true\n", "echo": "", "exit 127": ""} {
		dir := folder(t, map[string]string{"go": program})
		if got := run(t, dir, []string{"PATH=" + dir}, step(t, "Look for Go")...); got != want {
			t.Errorf("with a go that does %q: %q, want %q", program, got, want)
		}
	}
}
