package locktest

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
)

func TestUsersCompileNoClientOnOurAccount(t *testing.T) {
	out, err := goOutput(nil, "list", "-deps", ".")
	if err != nil || !strings.Contains(out, "internal/servers/redis") {
		t.Fatalf("the dependencies are %s, %v", out, err)
	}
	for _, pkg := range strings.Fields(out) {
		for _, client := range []string{"/go-redis/", "github.com/moby/", "github.com/docker/", "/go-sql-driver/", "go.etcd.io/"} {
			if strings.Contains(pkg, client) {
				t.Errorf("locktest depends on %s", pkg)
			}
		}
	}
}

func TestLibrariesAreThoseOfTheServers(t *testing.T) {
	for name, module := range map[string]string{"redlock": "github.com/redis/go-redis/v9", "postgres-lease": "github.com/jackc/pgx/v5"} {
		b, err := backends.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		want, err := goOutput(nil, "list", "-m", "-f", "{{.Version}}", module)
		if got := libraries(b); err != nil || len(got) != 1 || got[module] != want {
			t.Errorf("%s: %v, %v; want only %s %s", name, got, err, module, want)
		}
	}
}
