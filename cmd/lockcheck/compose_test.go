package main

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/lockcheck/lockcheck/internal/servers"
	containers "github.com/lockcheck/lockcheck/internal/servers/docker"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

const debit = "POST /accounts/42/debit/70"

// beginLong begins a test of the gate that runs beside others when the machine has room for it.
func beginLong(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	serverstest.Admit(t)
}

// team is a folder with a compose file, and the variables of the commands in it.
type team struct {
	dir string
	env []string
}

func newTeam(t testing.TB) team {
	needContainers(t, "redis", "postgres")
	p, err := containers.OpenProject(t.Context())
	if err != nil {
		t.Skip(err)
	}
	defer p.Close()
	return team{dir: t.TempDir(), env: []string{"XDG_STATE_HOME=" + t.TempDir()}}
}

func exampleTeam(t testing.TB) team {
	const example = "../../examples/compose"
	m := newTeam(t)
	for _, name := range []string{"compose.yaml", "worker.yaml", "Dockerfile", "service.go"} {
		text, err := os.ReadFile(filepath.Join(example, name))
		if err != nil {
			t.Fatal(err)
		}
		m.write(t, name, string(text))
	}
	if out, err := exec.Command("env", "CGO_ENABLED=0", "go", "build", "-trimpath", "-ldflags=-s -w", "-o", filepath.Join(m.dir, "wallet"), example).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return m
}

func (m team) write(t testing.TB, name, text string) {
	path := filepath.Join(m.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func (m team) add(t testing.TB, archive string) {
	a, err := txtar.ParseFile("testdata/compose/" + archive + ".txtar")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range a.Files {
		m.write(t, f.Name, string(f.Data))
	}
}

func (m team) with(variables ...string) team {
	return team{m.dir, append(variables, m.env...)}
}

func (m team) here(cmd *exec.Cmd) *exec.Cmd {
	cmd.Dir, cmd.Env = m.dir, append(os.Environ(), m.env...)
	return cmd
}

// expect runs a command, and checks its status and its output, in which all space counts as one blank.
func (m team) expect(t *testing.T, cmd *exec.Cmd, status int, pattern string) string {
	t.Helper()
	out, err := m.here(cmd).CombinedOutput()
	if cmd.ProcessState.ExitCode() != status || !regexp.MustCompile(pattern).MatchString(strings.Join(strings.Fields(string(out)), " ")) {
		t.Fatalf("%v: %v; want status %d and %q:\n%s", cmd.Args, err, status, pattern, out)
	}
	return string(out)
}

// program is expect for lockcheck program, which must also leave nothing in the engine.
func (m team) program(t *testing.T, status int, pattern string, args ...string) string {
	t.Helper()
	cmd := lockcheck(t, append([]string{"program"}, args...)...)
	out := m.expect(t, cmd, status, pattern)
	if left := objectsOf(t, cmd); left != nil {
		t.Errorf("left behind: %v", left)
	}
	return out
}

// objectsOf lists the containers, networks, volumes and images that a lockcheck has in the engine.
func objectsOf(t *testing.T, cmd *exec.Cmd) (all []string) {
	const label = "org.lockcheck.owner"
	owner := ` {{.Label "` + label + `"}}`
	text := docker(t, "ps", "-a", "--format", "{{.Names}} {{.Ports}}"+owner) + docker(t, "network", "ls", "--format", "{{.Name}}"+owner) + docker(t, "volume", "ls", "--format", "{{.Name}}"+owner)
	for id := range strings.FieldsSeq(docker(t, "images", "-q", "--filter", "label="+label)) {
		labels, _ := exec.Command("docker", "inspect", "--format", "{{.RepoTags}} {{.Config.Labels}}", id).Output() // another test may have removed its image
		text += string(labels)
	}
	return regexp.MustCompile(fmt.Sprintf(`.*/%d/.*`, cmd.Process.Pid)).FindAllString(text, -1)
}

func TestComposeExample(t *testing.T) {
	serverstest.Long(t)
	t.Parallel()
	serverstest.Admit(t)
	m := exampleTeam(t)
	t.Run("the service fails in the GitHub Action, and again in a replay", func(t *testing.T) {
		script, err := actionScript()
		if err != nil {
			t.Fatal(err)
		}
		out := m.with("LOCKCHECK="+lockcheck(t).Path, "PROGRAM=compose.yaml", "REQUESTS="+debit).expect(t, exec.Command("bash", "-eo", "pipefail", "-c", script),
			exitViolation, `wallet under test: two replicas, on port 8080.*balance is -40 instead of 30.*Cause Read before the lock.* service.go:\d+`)
		run := regexp.MustCompile(`lockcheck replay (\S+)`).FindStringSubmatch(out)[1]
		m.expect(t, lockcheck(t, "replay", run), exitOK, `returned in 1 of 1 runs`)
	})
	t.Run("the repaired service passes", func(t *testing.T) {
		serverstest.Gate(t)
		m.with("REPAIRED=1").program(t, exitOK, `\d\d planned stories.*Passed`, "compose.yaml", "--request", debit)
	})
	t.Run("the service fails with the request of a test", func(t *testing.T) {
		serverstest.Gate(t)
		m.program(t, exitViolation, `balance is -40 instead of 30.*Cause Read before the lock.*1 of 1 route tested.*POST /accounts/\{id\}/debit/\{id\} damage.*Failed: `,
			"compose.yaml", "--tests", `curl -fsS -X POST "$BASE_URL/accounts/42/debit/70"`, "--linger", "200ms")
	})
	t.Run("the worker fails", func(t *testing.T) {
		serverstest.Gate(t)
		m.program(t, exitViolation, `mail replaced by \{api\}.*POST /mails was called 2 times instead of 1.*Claim not exclusive`, "worker.yaml", "--parallel", "1", "--fail-fast")
	})
	t.Run("the repaired worker passes", func(t *testing.T) {
		serverstest.Gate(t)
		m.with("REPAIRED=1").program(t, exitOK, `Ran all \d\d .*Passed`, "worker.yaml")
	})
}

func TestComposeJobBeginsWithTheMigratedData(t *testing.T) {
	beginLong(t)
	m := newTeam(t)
	m.add(t, "job")
	args := []string{"--service", "interest", "--once", "--parallel", "1", "--faults", "kill,restart"}
	m.program(t, exitViolation, `accounts.balance is 110 instead of 105`, args...)
	m.with("CONDITION=WHERE NOT paid").program(t, exitOK, `Ran all .*Passed`, args...)
}

func TestComposeWithMySQL(t *testing.T) {
	beginLong(t)
	mysqld, err := servers.Find(t.Context(), "mysql", "")
	if err != nil {
		t.Skip("needs MySQL:", err)
	}
	m := newTeam(t).with("IMAGE=lockcheck-test/"+strings.ToLower(rand.Text()[:8]), "MYSQLD="+mysqld.Path)
	m.add(t, "mysql")
	m.expect(t, exec.Command("sh", "-e", "image.sh"), 0, "")
	defer m.expect(t, exec.Command("sh", "-c", "docker rmi $IMAGE $IMAGE/mysql:8.4"), 0, "")
	args := []string{"--service", "stock", "--request", "POST /deliveries", "--faults"}
	m.program(t, exitViolation, `stock.units is 5 instead of 10`, append(args, "overtake")...)
	m.with("REPAIRED=1").program(t, exitOK, `Passed`, append(args, "overtake")...)
	t.Run("a database that is not read gives no pass", func(t *testing.T) {
		m.program(t, exitInconclusive, `serial run\? not known.*Inconclusive.*uses db, which lockcheck cannot read.*--invariant.*--ignore db`,
			append(args, "kill-main", "compose.yaml", "hidden.yaml")...)
	})
}

func TestComposeLeavesTheDevelopersStackAlone(t *testing.T) {
	beginLong(t)
	ports, release, err := servers.ReservePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	name := "developer-" + strings.ToLower(rand.Text()[:8])
	m := exampleTeam(t).with("STACK="+name, fmt.Sprint("PORT=", ports[0]))
	m.add(t, "developer")
	shell := func(t *testing.T, script string) string { return m.expect(t, exec.Command("sh", "-ec", script), 0, "") }
	defer shell(t, "docker compose down --volumes --timeout 0; docker rmi $STACK")
	// With this lock, a test that had the developer's data would fail in another way.
	shell(t, `docker compose build; docker compose up --detach; docker compose exec -T db psql -U postgres -c 'UPDATE accounts SET balance = 1234'
		printf 'SET lock:account:42 mine\nSAVE\n' | docker compose exec -T redis redis-cli -p 6380 -a correct-horse`)
	const look = `docker compose exec -T db psql -U postgres -c 'TABLE accounts' -c 'TABLE debits' -c '\dn'; cksum source/* single redis/*
		docker inspect --format '{{.Id}} {{.State.Status}} {{.State.StartedAt}}' $(docker compose ps -aq | sort); docker images -q $STACK`
	before := m.expect(t, exec.Command("sh", "-ec", look), 0, `42 \| 1234.*dump.rdb.*running`)
	after := func(what string, test func(*testing.T)) {
		t.Run(what, func(t *testing.T) {
			if test(t); shell(t, look) != before {
				t.Errorf("the stack was\n%s\nand is now\n%s", before, shell(t, look))
			}
		})
	}
	after("a test", func(t *testing.T) {
		out := m.program(t, exitViolation, `compose.override.yaml.*balance is -70 instead of 0`, "compose.yaml", "--request", debit,
			"--setup", `docker compose exec -T db psql -U postgres -c 'UPDATE accounts SET balance = 70' && docker compose config`)
		noPasswords(t, out, filepath.Join(m.dir, "lockcheck-runs"))
	})
	after("a killed test", func(t *testing.T) { killAndCleanUp(t, m.with("REPAIRED=1")) })
	after("a test with a database outside", func(t *testing.T) {
		gateway := strings.TrimSpace(docker(t, "network", "inspect", "--format", "{{(index .IPAM.Config 0).Gateway}}", name))
		database, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(gateway)})
		if err != nil {
			t.Fatal(err)
		}
		defer database.Close()
		at := database.Addr().(*net.TCPAddr)
		disguised := fmt.Sprintf("DATABASE_URL=postgres:///postgres?%%68ost=%s&port=%d", at.IP, at.Port) // like an address in a file of the image
		m.program(t, exitInconclusive, "replica A connects to "+at.String()+", which is outside the project", "--request", debit, "--env", disguised)
		m.with(disguised).program(t, exitInconclusive, "the service migrate connects to "+at.String(), "--request", debit)
		_ = database.SetDeadline(time.Now().Add(time.Second))
		if _, err := database.Accept(); err == nil {
			t.Error("a connection has reached the database")
		}
	})
}

func noPasswords(t *testing.T, output, dir string) {
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // it may be a folder
		output += string(text)
		return err
	})
	if found := regexp.MustCompile(`.*(?:correct-horse|dev-password).*`).FindString(output); err != nil || found != "" || !strings.Contains(output, "POSTGRES_PASSWORD") {
		t.Errorf("want the log of the set-up without passwords: %v %s", err, found)
	}
}

// killAndCleanUp kills a test whose copies run.
func killAndCleanUp(t *testing.T, m team) {
	signal, signalled, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer signal.Close()
	pipe := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), signalled.Fd())
	cmd := m.here(lockcheck(t, "program", "--request", debit, "--prepare", "echo >"+pipe+"; sleep 600"))
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() { _ = errors.Join(cmd.Wait(), signalled.Close()) }()
	if _, err := signal.Read(make([]byte, 1)); err != nil {
		t.Fatal("lockcheck has ended before --prepare")
	}
	if objects := fmt.Sprint(objectsOf(t, cmd)); strings.Contains(objects, "->") || !strings.Contains(objects, "-wallet:latest") {
		t.Errorf("want an image of the test's own, and no published port: %s", objects)
	}
	_ = cmd.Process.Kill()
	_, _ = signal.Read(make([]byte, 1)) // the pipe ends after Wait
	m.expect(t, lockcheck(t, "cleanup"), exitOK, "")
	if left := objectsOf(t, cmd); left != nil {
		t.Errorf("left behind: %v", left)
	}
}

func TestComposeErrorsShowTheLog(t *testing.T) {
	beginLong(t)
	const image = "image: '${LOCKCHECK_REDIS_IMAGE:-redis}:${LOCKCHECK_REDIS_VERSION:-7}'"
	const app = image + `, command: [sh, -c, 'echo warming up; "redis-server" --port 80 --logfile /dev/null']`
	const sick = `, healthcheck: {test: 'echo no index; false', interval: 1s, retries: 2}`
	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()
	for name, c := range map[string]struct{ app, other, want string }{
		"missing image":     {app: "image: " + registry.Listener.Addr().String() + "/shop", want: `the image \S+/shop of the service app is missing .* From compose.log: .*not found`},
		"failed build":      {app: "build: .", want: `the image of the service app cannot be built: .* From compose.log: .*lost.jar.* The whole log is in \S+compose.log`},
		"unhealthy service": {app: app + ", depends_on: {other: {condition: service_healthy}}", other: app + sick, want: `the service other is not healthy \(its check says: no index\).* warming up`},
		"unhealthy replica": {app: app + sick, want: `replica A of the service app is not healthy \(its check says: no index\).* warming up`},
		"failed migration": {
			app: app + ", depends_on: {other: {condition: service_completed_successfully}}", other: image + ", command: sh -c 'echo no such table; exit 3'",
			want: `the service other has ended with status 3.* From \S+service-other.log: 1 \| no such table`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newTeam(t)
			text := fmt.Sprintf("services:\n  redis: {%s}\n  app: {%s}\n", image, c.app)
			if c.other != "" {
				text += "  other: {" + c.other + ", links: [redis]}\n"
			}
			m.write(t, "compose.yaml", strings.Replace(text, "app: {", "app: {links: [redis], ", 1))
			m.write(t, "Dockerfile", "FROM scratch\nCOPY lost.jar /\n")
			m.program(t, exitEnvironment, c.want, "--service", "app", "--request", debit)
		})
	}
}

// BenchmarkCompose plays all stories of the example's repaired service, in containers and as local processes.
// The worker is left out, because its polls would hide the difference.
func BenchmarkCompose(b *testing.B) {
	withArguments := func(args ...string) func() *exec.Cmd {
		return func() *exec.Cmd {
			return lockcheck(b, append([]string{"program", "--json", "--request", debit}, args...)...)
		}
	}
	compareWholeTests(b, withArguments("compose.yaml", "--without", "worker"), withArguments(
		"--backend", "redis", "--data", "postgres", "--setup", "./wallet migrate", "--env", "LISTEN=127.0.0.1:{port1}",
		"--env", "REDIS_URL={url}", "--env", "DATABASE_URL={data.url}", "--", "./wallet", "serve",
	))
}

// compareWholeTests runs two commands that test the repaired example with --json. It reports how much longer the first one takes.
func compareWholeTests(b *testing.B, measured, reference func() *exec.Cmd) {
	m := exampleTeam(b).with("REPAIRED=1")
	var story, whole [2]time.Duration
	for b.Loop() {
		for i, cmd := range []*exec.Cmd{measured(), reference()} {
			began := time.Now()
			out, err := m.here(cmd).Output()
			var total reports.Run
			if err := errors.Join(err, json.NewDecoder(bytes.NewReader(out)).Decode(&total)); err != nil {
				b.Fatalf("%v: %s", err, out)
			}
			story[i], whole[i] = story[i]+total.Duration/time.Duration(total.Coverage.Stories), whole[i]+time.Since(began)
		}
	}
	b.ReportMetric(story[0].Seconds()*1000/float64(b.N), "ms/story")
	b.ReportMetric(float64(story[0])/float64(story[1]), "times-as-long/story")
	b.ReportMetric(float64(whole[0])/float64(whole[1]), "times-as-long/test")
}
