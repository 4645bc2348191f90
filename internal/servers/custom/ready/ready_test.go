// Package ready_test tests the ready files with their servers.
package ready_test

import (
	"fmt"
	"net"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// A newer Consul has default ports that the file cannot name. Here, two that every version knows
// stand for them, and are taken.
func TestConsulBindsNoOtherPortForClients(t *testing.T) {
	c, err := custom.Load("consul")
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Installed(); err != nil {
		t.Skip(err)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	c.Command = append(c.Command, fmt.Sprintf("-hcl=ports { dns = %d, grpc = %[1]d }", taken.Addr().(*net.TCPAddr).Port))
	b, err := custom.FindBackend(custom.Name, c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := serverstest.NewLocal(t, nil).Start(t.Context(), b.Servers(backends.Options{})); err != nil {
		t.Errorf("it does not get ready while those ports are taken: %v", err)
	}
}
