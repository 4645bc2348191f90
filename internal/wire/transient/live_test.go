package transient_test

import (
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/transient"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// The live tests provoke each error on its server, inject it too, and compare all that a client sees.

func TestMain(m *testing.M) { serverstest.Main(m) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func start(t *testing.T, software string, options ...string) *servers.Node {
	return startAll(t, serverstest.One(software, options...))[0]
}

func startAll(t *testing.T, wanted []backends.Server) []*servers.Node {
	if testing.Short() {
		t.Skip("needs servers")
	}
	return serverstest.Start(t, serverstest.NewLocal(t, nil), wanted)
}

// injector is a proxy that gives errors.
type injector struct {
	*url.URL
	mu    sync.Mutex
	armed string // the error for the next request that can get it
}

func newInjector(t *testing.T, server *servers.Node, software string) *injector {
	mesh := must(proxy.NewMesh())
	t.Cleanup(func() { mesh.Close() })
	in := &injector{URL: must(url.Parse(server.Endpoint().URL))}
	mesh.Tap(func(proxy.Link) proxy.Tap {
		decoder, connection := protocol.NewDecoder(), transient.Connection{Software: software}
		decoder.Remember(map[string]string{})
		return func(up bool, data []byte) (stops []proxy.Stop, _ bool) {
			in.mu.Lock()
			defer in.mu.Unlock()
			decoded := decoder.Feed(up, data)
			for _, r := range connection.Read(decoder.Protocol(), data, decoded) {
				if f := r.Clone().Fail(in.armed); f != nil {
					in.armed = ""
					stops = append(stops, proxy.Stop{Offset: r.Start, During: func(s *proxy.Scope) { s.Filter(bytewise{f}) }})
				}
			}
			return stops, false
		}
	})
	in.Host = must(mesh.Listen("A", "server", in.Host))
	return in
}

// bytewise gives a filter the server's data in the smallest pieces.
type bytewise struct{ *transient.Filter }

func (b bytewise) Down(data []byte) (out []byte) {
	for one := range slices.Chunk(data, 1) {
		out = append(out, b.Filter.Down(one)...)
	}
	return out
}

func (in *injector) arm(name string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.armed = name
}

// trouble makes a request fail. It calls the request once.
type trouble func(request func())

func (in *injector) gives(name string) trouble {
	return func(request func()) {
		in.arm(name)
		request()
		in.arm("")
	}
}

// compare checks that a client has seen the same twice, and that this includes the code of an error.
func compare(t *testing.T, code, provoked, injected string) {
	t.Helper()
	if provoked != injected || !strings.Contains(provoked, code) {
		t.Errorf("want the same, with %q:\nprovoked: %s\ninjected: %s", code, provoked, injected)
	}
}
