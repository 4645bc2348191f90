package docker

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/jackc/pgx/v5"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// newContained returns a runtime whose servers are containers, and the run's
// containers. It skips the test if there is no engine or no image.
func newContained(t *testing.T, software ...string) (*servers.Local, *Containers) {
	t.Helper()
	c := newContainers(t, software...)
	return serverstest.NewLocalWith(t, servers.Options{Containers: c}), c
}

// newContainers returns the containers of a run, of which nothing may be left after the test.
func newContainers(t *testing.T, software ...string) *Containers {
	t.Helper()
	if err := servers.CheckContainers(t.Context(), nil, software...); err != nil {
		t.Skip(err)
	}
	opened, err := servers.NewContainers(t.Context(), servers.ContainerOptions{})
	if err != nil {
		t.Fatal(err)
	}
	c := opened.(*Containers)
	t.Cleanup(func() {
		if left := remaining(t, c); len(left) > 0 {
			t.Errorf("Close left %v", left)
		}
	})
	return c
}

// remaining lists everything that the engine has of a run.
func remaining(t *testing.T, c *Containers) []string {
	t.Helper()
	defer c.engine.Close() // it keeps connections for later calls
	ctx := context.WithoutCancel(t.Context())
	var all []string
	filters := Labelled(runLabel + "=" + c.project)
	containers, err1 := c.engine.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	for _, x := range containers.Items {
		all = append(all, x.Names...)
	}
	networks, err2 := c.engine.NetworkList(ctx, client.NetworkListOptions{Filters: filters})
	for _, x := range networks.Items {
		all = append(all, x.Name)
	}
	volumes, err3 := c.engine.VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	for _, x := range volumes.Items {
		all = append(all, x.Name)
	}
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestRedisContainer(t *testing.T) {
	l, _ := newContained(t, "redis")
	n := serverstest.Start(t, l, serverstest.One("redis", "appendonly", "yes"))[0]
	serverstest.Lifecycle(t, l, n, serverstest.RedisPut(t), serverstest.RedisGet(t), true)
}

func TestRedisReplicaContainers(t *testing.T) {
	l, _ := newContained(t, "redis")
	nodes := serverstest.Start(t, l, serverstest.Redises())
	serverstest.Failover(t, []*servers.Node{nodes[1], nodes[0]}, serverstest.RedisPut(t), serverstest.RedisGet(t))
}

func TestEtcdContainers(t *testing.T) {
	l, _ := newContained(t, "etcd")
	nodes := serverstest.Start(t, l, serverstest.Etcds(3))
	put, get := serverstest.EtcdPut(t), serverstest.EtcdGet(t)
	if err := put(nodes[0].Endpoint().URL); err != nil {
		t.Fatal(err)
	}
	if err := nodes[1].Restart(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	if ok, err := get(nodes[1].Endpoint().URL); !ok || err != nil {
		t.Errorf("a member that lost its data and joined anew has it: %v, %v", ok, err)
	}
}

func TestPostgresContainers(t *testing.T) {
	l, _ := newContained(t, "postgres")
	nodes := serverstest.Start(t, l, []backends.Server{
		{Name: "postgres-1", Software: "postgres"},
		{Name: "postgres-2", Software: "postgres-standby", Options: map[string]string{"primary": "postgres-1"}},
	})
	serverstest.Failover(t, nodes, func(url string) error {
		_, err := serverstest.PostgresConn(t, url).Exec(t.Context(), "create table if not exists k ()")
		return err
	}, func(url string) (bool, error) {
		c, err := pgx.Connect(t.Context(), url)
		if err != nil {
			return false, err
		}
		defer c.Close(t.Context())
		var ok bool
		err = c.QueryRow(t.Context(), "select to_regclass('k') is not null").Scan(&ok)
		return ok, err
	})
}

func TestFrozenContainer(t *testing.T) {
	l, _ := newContained(t, "redis")
	n := serverstest.Start(t, l, serverstest.One("redis"))[0]
	c := n.Container()
	if proof, err := c.Freeze(t.Context()); err != nil || !strings.Contains(proof, "paused") {
		t.Fatalf("Freeze = %q, %v", proof, err)
	}
	if answers(t, n) {
		t.Error("a frozen server answers")
	}
	if proof, err := c.Thaw(t.Context()); err != nil || !strings.Contains(proof, "running") {
		t.Fatalf("Thaw = %q, %v", proof, err)
	}
	if !answers(t, n) {
		t.Error("a resumed server does not answer")
	}
	if _, err := c.Freeze(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := n.Kill(t.Context()); err != nil {
		t.Fatalf("kill a frozen server: %v", err)
	}
	if proof, err := c.Thaw(t.Context()); err != nil || !strings.Contains(proof, "gone") {
		t.Errorf("Thaw of a killed server = %q, %v", proof, err)
	}
}

// answers reports whether a Redis server answers within a second, in which a healthy
// one answers a thousand times.
func answers(t *testing.T, n *servers.Node) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := n.Role(ctx)
	return err == nil
}

// A busy engine gets more time to remove what belongs to a run, since nobody else would
// remove it.
func TestContainersOfARunThatHasNoTimeLeftAreRemoved(t *testing.T) {
	l, c := newContained(t, "redis")
	serverstest.Start(t, l, serverstest.One("redis"))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := c.remove(ctx); err != nil {
		t.Errorf("close = %v", err)
	}
	if left := remaining(t, c); len(left) > 0 {
		t.Errorf("close left %v", left)
	}
}

// Cleanup removes what a killed run left, and nothing of a run that goes on.
func TestCleanup(t *testing.T) {
	l, living := newContained(t, "redis")
	n := serverstest.Start(t, l, serverstest.One("redis"))[0]

	_, gone := newContained(t, "redis")
	here, err := machine()
	if err != nil {
		t.Fatal(err)
	}
	gone.owner = here + "/1/1" // the first process started at another time
	image, err := gone.Image(t.Context(), "redis")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := image.Host("redis"); err != nil {
		t.Fatal(err)
	}
	gone.keepers = nil
	if _, err := gone.Create(t.Context(), t.TempDir(), []servers.ContainerSpec{{Name: "redis", Software: "redis", Program: n.Program(), Dir: "/data"}}); err != nil {
		t.Fatal(err)
	}
	if got := len(remaining(t, gone)); got != 3 {
		// Another test's run may already have removed it.
		t.Logf("before the cleanup there are %d things of the run that is gone", got)
	}
	if _, err := Cleanup(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	if left := remaining(t, gone); len(left) > 0 {
		t.Errorf("left of the run that is gone: %v", left)
	}
	if got := len(remaining(t, living)); got != 3 {
		t.Errorf("of the run that goes on there are %d things left, want its container and its networks", got)
	}
}

// forward makes the engine of this machine look remote: it is reached over TCP, by a
// name.
func forward(t *testing.T) {
	t.Helper()
	name, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	if a, err := net.LookupIP(name); err != nil || !a[0].IsLoopback() || os.Getenv("DOCKER_HOST") != "" {
		t.Skipf("%s is no name of the loopback interface, or DOCKER_HOST is set", name)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			to, err := net.Dial("unix", "/var/run/docker.sock")
			if err != nil {
				from.Close()
				continue
			}
			for _, c := range [][2]net.Conn{{from, to}, {to, from}} {
				go func() {
					_, _ = io.Copy(c[1], c[0])
					if w, ok := c[1].(interface{ CloseWrite() error }); ok {
						_ = w.CloseWrite()
					}
				}()
			}
		}
	}()
	_, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("DOCKER_HOST", "tcp://"+net.JoinHostPort(name, port))
}

// portThief takes the port of the first server before its container starts.
type portThief struct {
	*Containers
	t *testing.T
}

func (p portThief) Create(ctx context.Context, dir string, specs []servers.ContainerSpec) ([]servers.ServerContainer, error) {
	taken, err := net.Listen("tcp", servers.Address(specs[0].Program.Listens()[0]))
	if err != nil {
		return nil, err
	}
	p.t.Cleanup(func() { taken.Close() })
	return p.Containers.Create(ctx, dir, specs)
}

func TestEngineOfAnotherMachine(t *testing.T) {
	if err := servers.CheckContainers(t.Context(), nil, "redis"); err != nil {
		t.Skip(err)
	}
	forward(t)
	c := newContainers(t, "redis")
	l := serverstest.NewLocalWith(t, servers.Options{Containers: portThief{c, t}})
	if c.Here() {
		t.Fatal("it is taken for an engine of this machine")
	}
	if _, err := l.Start(t.Context(), serverstest.One("redis")); !errors.Is(err, ErrPortTaken) {
		t.Errorf("Start with a port that is taken = %v, want ErrPortTaken", err)
	}
	again, _ := newContained(t, "redis")
	n := serverstest.Start(t, again, serverstest.One("redis"))[0]
	if !answers(t, n) {
		t.Errorf("the server does not answer at its published port, %s", n.Endpoint().URL)
	}
	if _, err := n.PIDs(); err == nil {
		t.Error("processes of another machine are seen")
	}
}

func TestImageNames(t *testing.T) {
	for _, tt := range []struct {
		software string
		env      map[string]string
		versions map[string]string
		want     string
	}{
		{"redis", nil, nil, "redis:7.4"},
		{"redis-sentinel", nil, map[string]string{"redis": "6.2"}, "redis:6.2"},
		{"etcd", nil, map[string]string{"etcd": "3.5.9"}, "quay.io/coreos/etcd:v3.5.9"},
		{"postgres-standby", map[string]string{"LOCKCHECK_POSTGRES_IMAGE": "local/pg", "LOCKCHECK_POSTGRES_VERSION": "15"}, nil, "local/pg:15"},
		{"postgres", map[string]string{"LOCKCHECK_POSTGRES_VERSION": "15"}, map[string]string{"postgres": "16"}, "postgres:16"},
		{"pgbouncer", map[string]string{"LOCKCHECK_PGBOUNCER_IMAGE": "mine", "LOCKCHECK_PGBOUNCER_VERSION": "1"}, nil, "mine:1"},
	} {
		for _, name := range servers.Versioned() {
			t.Setenv("LOCKCHECK_"+strings.ToUpper(name)+"_IMAGE", "")
			t.Setenv("LOCKCHECK_"+strings.ToUpper(name)+"_VERSION", "")
		}
		for k, v := range tt.env {
			t.Setenv(k, v)
		}
		if got, err := ImageName(tt.software, tt.versions); err != nil || got != tt.want {
			t.Errorf("image of %s with %v and %v is %q, %v; want %q", tt.software, tt.versions, tt.env, got, err, tt.want)
		}
	}
	if _, err := ImageName("memory", nil); err == nil {
		t.Error("what runs inside the harness has an image")
	}
}

func TestNoEngine(t *testing.T) {
	for host, want := range map[string]string{
		"unix://" + filepath.Join(t.TempDir(), "none.sock"): "start one",
		"tcp://127.0.0.1:1": "start one",
		"ssh://127.0.0.1:1": "start one",
	} {
		t.Setenv("DOCKER_HOST", host)
		err := servers.CheckContainers(t.Context(), nil, "redis")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), host) {
			t.Errorf("without an engine at %s: %v, want a message with %q", host, err, want)
		}
		if strings.Contains(want, "start") && !errors.Is(err, ErrNone) {
			t.Errorf("without an engine at %s: %v, want ErrNone", host, err)
		}
	}
}

func TestFreePrefix(t *testing.T) {
	all := netip.MustParsePrefix("198.18.0.0/15")
	used := []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/0"), // a default route does not count
		netip.MustParsePrefix("198.18.0.0/16"),
		netip.MustParsePrefix("198.19.128.0/17"),
	}
	for range 100 {
		p, ok := freePrefix(used)
		if !ok || !all.Overlaps(p) || p.Bits() != prefixBits {
			t.Fatalf("freePrefix = %v, %v", p, ok)
		}
		for _, u := range used[1:] {
			if u.Overlaps(p) {
				t.Fatalf("%v overlaps with %v", p, u)
			}
		}
	}
	if p, ok := freePrefix([]netip.Prefix{all}); ok {
		t.Errorf("freePrefix = %v, where all are used", p)
	}
}

func TestTwoRunsCannotClaimOneNetwork(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs abstract sockets")
	}
	p := netip.MustParsePrefix("192.0.2.0/26") // no run chooses it
	var first, second Containers
	if !first.claim(p) || second.claim(p) {
		t.Fatal("want only the first claim to succeed")
	}
	if first.claims[0].Close(); !second.claim(p) {
		t.Fatal("the network is not free again")
	}
	second.claims[0].Close()
}
