package conformance

import (
	"errors"
	"os/exec"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"    // a backend may need any software
	_ "github.com/lockcheck/lockcheck/internal/servers/docker" // registers the engine
)

// Servers starts a backend's servers for the duration of the test. It skips the test
// if one is not installed.
func Servers(t *testing.T, b backends.Backend, o backends.Options) []backends.Endpoint {
	t.Helper()
	return serve(t, b.Servers(o), servers.Options{})
}

// Containers starts a backend's servers as containers for the duration of the test.
// It skips the test if there is no engine or no image.
func Containers(t *testing.T, b backends.Backend, o backends.Options) []backends.Endpoint {
	t.Helper()
	wanted := b.Servers(o)
	var software []string
	for _, s := range wanted {
		software = append(software, s.Software)
	}
	if err := servers.CheckContainers(t.Context(), nil, software...); err != nil {
		t.Skip(err)
	}
	c, err := servers.NewContainers(t.Context(), servers.ContainerOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return serve(t, wanted, servers.Options{Containers: c})
}

func serve(t *testing.T, wanted []backends.Server, o servers.Options) []backends.Endpoint {
	t.Helper()
	o.Dir = t.TempDir()
	local, err := servers.NewLocal(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := local.Close(); err != nil {
			t.Error(err)
		}
	})
	nodes, err := local.Start(t.Context(), wanted)
	if errors.Is(err, exec.ErrNotFound) {
		t.Skipf("%v (lockcheck doctor says how to install it)", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	endpoints := make([]backends.Endpoint, len(nodes))
	for i, n := range nodes {
		endpoints[i] = n.Endpoint()
	}
	return endpoints
}
