//go:build gate

package gate_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/scenarios"
)

// javaClient fetches libraries with Maven, compiles an adapter of testdata/java, and returns its command.
// Each library is GROUP:ARTIFACT:VERSION.
func javaClient(t *testing.T, class string, libraries ...string) string {
	t.Helper()
	serverstest.Whole(t)
	if _, err := exec.LookPath("mvn"); err != nil {
		t.Skip("Maven is not installed")
	}
	t.Parallel()
	pom := "<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>test</artifactId><version>1</version><dependencies>"
	for _, library := range libraries {
		parts := strings.Split(library, ":")
		pom += fmt.Sprintf("<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>", parts[0], parts[1], parts[2])
	}
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/pom.xml", []byte(pom+"</dependencies></project>"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"mvn", "-q", "-B", "-f", dir + "/pom.xml", "dependency:copy-dependencies", "-DoutputDirectory=lib"},
		{"javac", "-d", dir, "-cp", dir + "/lib/*", "testdata/java/" + class + ".java", "../../clients/java/Adapter.java"},
	} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", args[0], err, out)
		}
	}
	return fmt.Sprintf("java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx64m -cp '%s:%[1]s/lib/*' %s", dir, class)
}

func TestShedLockDoesNotRecoverFromAFailedFirstInsert(t *testing.T) {
	l := lock{name: "shedlock", backend: "postgres-lease", flaw: cause(checker.NotRecovered)}
	l.client = javaClient(t, "ShedLock",
		"net.javacrumbs.shedlock:shedlock-provider-jdbc-template:7.9.0", "org.postgresql:postgresql:42.7.4", "com.zaxxer:HikariCP:5.1.0")
	eachSeed(t, l, func(t *testing.T, seed int) {
		found, others := l.search(t, "ci", "--seed", fmt.Sprint(seed))
		if found == nil {
			t.Fatalf("ci does not show the defect:%s", others)
		}
		t.Logf("%s; moves: %s%s", found.Headline(), found.Summary, others)
		if !advises(found, []string{"only after a committed insert"}) {
			t.Errorf("the repair is %q", found.Story().Advice)
		}
	})
}

func TestRedissonFailsTwoStoriesAtMostWithAShortLease(t *testing.T) {
	l := lock{backend: "redis", client: javaClient(t, "RedissonLock", "org.redisson:redisson:4.8.0") + " plain"}
	for _, c := range []struct {
		story, lease string
		status       int
	}{
		{"slow-release", "400ms", 0}, // the release is open for as long as the lock stays taken
		{"late-grant", "400ms", 1},
		{"late-grant", "30s", 0},
	} {
		if out, status := l.run(t, "run", "testdata/java/"+c.story+".yaml", "--ttl", c.lease); status != c.status {
			t.Errorf("%+v: exit status %d:\n%s", c, status, out)
		}
	}
}

// kazoo 2.8.0 leaves the node of a refused contender behind if its delete is lost.
func TestKazooFailsWithinABudget(t *testing.T) {
	serverstest.Whole(t)
	t.Parallel()
	l := lock{backend: "zookeeper", client: python + "testdata/kazoo_lock.py", flaw: violated(checker.Liveness)}
	found, others := l.search(t, "ci", "--seed", "1", "--budget", "180s")
	if found == nil {
		t.Fatalf("ci does not show the defect:%s", others)
	}
	if _, err := scenarios.Load(filepath.Join(found.Dir, run.SourceFile)); err != nil {
		t.Error(err)
	}
}

func TestAViolationIsKeptWhenTheUserInterrupts(t *testing.T) {
	serverstest.Whole(t)
	t.Parallel()
	l := lock{backend: "redis", client: python + "testdata/release_frees_nothing.py"}
	cmd := l.command(t, "run", "ci", "--seed", "1")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var saved string
	interrupt := sync.OnceFunc(func() { _ = cmd.Process.Signal(os.Interrupt) }) // the exit status shows a failure
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "seen: ") {
			interrupt()
		}
		if _, file, ok := strings.Cut(lines.Text(), "saved as "); ok {
			saved = file
		}
	}
	_ = cmd.Wait() // the status says all
	if _, err := scenarios.Load(saved); err != nil || cmd.ProcessState.Success() {
		t.Errorf("%v, and the saved story: %v", cmd.ProcessState, err)
	}
}
