package etcd

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// etcdBinaries runs a test with each way to run etcd here.
func etcdBinaries(t *testing.T, test func(t *testing.T, bin map[string]string)) {
	t.Run("embedded", func(t *testing.T) { test(t, map[string]string{"etcd": servers.Embedded}) })
	t.Run("found", func(t *testing.T) {
		path, err := exec.LookPath("etcd")
		if err != nil {
			t.Skipf("needs etcd: %v", err)
		}
		test(t, map[string]string{"etcd": path})
	})
}

func TestEtcdAlone(t *testing.T) {
	etcdBinaries(t, func(t *testing.T, bin map[string]string) {
		l := serverstest.NewLocal(t, bin)
		n := serverstest.Start(t, l, serverstest.Etcds(1))[0]
		if inside := strings.HasSuffix(n.Version(), " (embedded)"); inside != (bin["etcd"] == servers.Embedded) {
			t.Errorf("Version = %s", n.Version())
		}
		serverstest.Lifecycle(t, l, n, serverstest.EtcdPut(t), serverstest.EtcdGet(t), true)
	})
}

func TestEtcdCluster(t *testing.T) {
	etcdBinaries(t, func(t *testing.T, bin map[string]string) {
		l := serverstest.NewLocal(t, bin)
		nodes := serverstest.Start(t, l, serverstest.Etcds(3))
		put, get := serverstest.EtcdPut(t), serverstest.EtcdGet(t)
		if err := put(nodes[0].Endpoint().URL); err != nil {
			t.Fatal(err)
		}
		for _, n := range nodes {
			if ok, err := get(n.Endpoint().URL); !ok || err != nil {
				t.Errorf("%s has the key: %v, %v", n.Name(), ok, err)
			}
		}
		for _, keep := range []bool{true, false} {
			if err := nodes[1].Kill(t.Context()); err != nil {
				t.Fatal(err)
			}
			if ok, err := get(nodes[0].Endpoint().URL); !ok || err != nil {
				t.Errorf("with one member down: %v, %v", ok, err)
			}
			began := time.Now()
			if err := nodes[1].Restart(t.Context(), keep); err != nil {
				t.Fatal(err)
			}
			t.Logf("restarted, data kept %v, in %v", keep, time.Since(began).Round(time.Millisecond))
			if ok, err := get(nodes[1].Endpoint().URL); !ok || err != nil {
				t.Errorf("restarted, data kept %v: %v, %v", keep, ok, err)
			}
		}
		members, err := serverstest.EtcdClient(t, nodes[0].Endpoint().URL).MemberList(t.Context())
		if err != nil || len(members.Members) != 3 {
			t.Errorf("members: %v, %v", members, err)
		}
	})
}

func TestEtcdIsEmbeddedWhereNoneIsFound(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if path, err := servers.Locate("", "etcd"); err == nil {
		t.Skipf("%s is found whatever PATH says", path)
	}
	bin, err := servers.Find(t.Context(), "etcd", "")
	if err != nil || bin.Path != servers.Embedded {
		t.Errorf("Find = %+v, %v", bin, err)
	}
}

// Ports are eventually reused, so an address alone does not identify a server.
func TestEtcdOfAnotherClusterIsNotReady(t *testing.T) {
	l := serverstest.NewLocal(t, map[string]string{"etcd": servers.Embedded})
	n := serverstest.Start(t, l, serverstest.Etcds(1))[0]
	m := n.Program().(*etcd)
	if err := m.Ready(t.Context(), 0); err != nil {
		t.Errorf("ready = %v", err)
	}
	other := *m
	other.advertised = "http://" + servers.Address(other.peer+1)
	if err := other.Ready(t.Context(), 0); err == nil {
		t.Error("a member at another address is ready")
	}
}

func TestEtcdLeaderHandsOver(t *testing.T) {
	for name, bin := range map[string]map[string]string{"found": nil, "embedded": {"etcd": servers.Embedded}} {
		t.Run(name, func(t *testing.T) {
			l := serverstest.NewLocal(t, bin)
			nodes := serverstest.Start(t, l, serverstest.Etcds(3))
			for _, n := range nodes {
				if err := n.Promote(t.Context()); err != nil {
					t.Fatal(err)
				}
				serverstest.Role(t, n, servers.Primary)
				for _, other := range nodes {
					if other != n {
						serverstest.Role(t, other, servers.Replica)
					}
				}
			}
		})
	}
}
