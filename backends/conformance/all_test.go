package conformance_test

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/backends/conformance"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

// exempt lists backends that are not locks, or are known to be unsafe. Their own
// packages test what they promise.
var exempt = map[string]string{
	"pgbouncer-transaction-session": "a session's lock does not survive pooling by transaction",
	"pgbouncer-small-session":       "clients that stay connected exhaust its pool",
	"postgres-session-rollback":     "its transaction fails",
	"postgres-session-stacked":      "it can be taken twice",
	"postgres-xact-rollback":        "its lock ends with its transaction, at once",
	"redis-del":                     "its release deletes what others have",
	"redis-get-del":                 "its release may delete what others have",
	"etcd-member":                   "it reaches one member alone, as Jepsen's clients did",
	"etcd-member-unchecked":         "it does not look whether its lease still stands",
	"conditional-write":             "its acquire excludes nobody",
	"idempotency-key":               "its acquire excludes nobody",
	"server":                        "it stands for the user's own server and client",
	"unique-constraint":             "its claims are for good",
}

// fails names the test that a lock fails because of a defect in its library.
var fails = map[string]string{
	"kubernetes": "ReleaseAfterLossFreesNothing", // see docs/findings.md
}

// brief lists locks that are tested in full on other servers or with other settings.
// With LOCKCHECK_ALL set, they are tested in full too.
var brief = []string{
	"redis-aof-everysec", "redis-aof-always", "redis-replicated", "redis-wait", "redis-cluster", "nats-default", "mysql-session",
	"postgres-synchronous-lease", "postgres-async-commit-lease",
	"postgres-session-bigint", "postgres-session-hashtext", "postgres-replicated-lease", "postgres-replicated-xact", "postgres-replicated-session",
	"pgbouncer-transaction-xact", "pgbouncer-small-xact", "pgbouncer-session-xact", "pgbouncer-session-session",
}

func TestBackends(t *testing.T) {
	for _, name := range backends.Names() {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // it mostly waits
			runOn(t, name, conformance.Servers)
		})
	}
}

// TestBackendsInContainers runs the servers in containers: for two backends, or for
// all in the gate.
func TestBackendsInContainers(t *testing.T) {
	names := []string{"redis", "etcd"}
	if serverstest.WantsGate() {
		names = backends.Names()
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runOn(t, name, conformance.Containers)
		})
	}
}

// runOn runs the suite on a backend. start is Servers or Containers.
func runOn(t *testing.T, name string, start func(*testing.T, backends.Backend, backends.Options) []backends.Endpoint) {
	if why := exempt[name]; why != "" {
		t.Skip("exempt:", why)
	}
	if name == "kubernetes" || name == "mysql-session" { // client-go takes minutes to compile, and MySQL seconds to start
		serverstest.Long(t)
	} else if slices.Contains(brief, name) {
		serverstest.Gate(t)
	}
	b, err := backends.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	command, err := client.Command(b)
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	servers := start(t, b, backends.Options{})
	if name == "zookeeper" {
		keepCommitting(t, servers)
	}
	conformance.Run(t, conformance.Subject{
		Backend: b, Servers: servers, Command: command,
		Brief: slices.Contains(brief, name) && os.Getenv("LOCKCHECK_ALL") == "",
		Fails: fails[name],
	})
}

func TestBackendsDeclareKnownTraits(t *testing.T) {
	for _, name := range backends.Names() {
		b, err := backends.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, trait := range b.Traits {
			if !slices.Contains(backends.TraitNames(), trait) {
				t.Errorf("%s declares the trait %q, which is none of %v", name, trait, backends.TraitNames())
			}
		}
	}
}
