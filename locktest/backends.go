package locktest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/alternative" // this and the next two need no library but pgx
	_ "github.com/lockcheck/lockcheck/backends/memory"
	_ "github.com/lockcheck/lockcheck/backends/postgres"
	_ "github.com/lockcheck/lockcheck/internal/servers/all" // backends and scenarios of the user may name any software
	"github.com/lockcheck/lockcheck/internal/servers/catalog"
	"github.com/lockcheck/lockcheck/scenarios"
)

const (
	lockcheckModule = "github.com/lockcheck/lockcheck"
	etcdtestPackage = lockcheckModule + "/locktest/etcdtest"
)

// The backends of the catalog are registered without their clients. A test that imports a
// client gets the complete backend instead.
func init() {
	for _, b := range catalog.Etcd() {
		backends.Register(b)
	}
	for _, b := range catalog.Redis() {
		b.Command = func() ([]string, error) {
			path, err := redisWorker()
			return []string{path, workerRole, b.Name}, err
		}
		backends.Register(b)
	}
}

// uses reports whether one of the backend's servers runs the software.
func uses(b backends.Backend, software string) bool {
	return b.Servers != nil && slices.ContainsFunc(b.Servers(backends.Options{}), func(s backends.Server) bool { return s.Software == software })
}

// lacksEtcd reports whether the servers are etcd, and this test binary does not contain it.
func lacksEtcd(name Servers) bool {
	b, err := backends.Find(string(name))
	return err == nil && b.Open == nil && uses(b, "etcd")
}

// prepareOthers returns an error unless the clients that use another backend in a scenario can
// run. It builds their programs now, because the compiler would disturb a run.
func prepareOthers(sc *scenarios.Scenario) error {
	for _, name := range slices.Sorted(maps.Values(sc.As)) {
		b, err := backends.Find(name)
		switch {
		case err != nil:
		case b.Command != nil:
			_, err = b.Command()
		case lacksEtcd(Servers(name)):
			err = fmt.Errorf("import %s", etcdtestPackage)
		}
		if err != nil {
			return fmt.Errorf("scenario %s runs a client of the backend %s: %w", sc.Name, name, err)
		}
	}
	return nil
}
