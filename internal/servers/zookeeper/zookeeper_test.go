package zookeeper

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// zookeeperClient returns a client of the server at url.
func zookeeperClient(t *testing.T, url string) *zk.Conn {
	t.Helper()
	c, _, err := zk.Connect([]string{url[len("zookeeper://"):]}, 10*time.Second, zk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestZooKeeper(t *testing.T) {
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("zookeeper"))[0]
	serverstest.Lifecycle(t, l, n, func(url string) error {
		_, err := zookeeperClient(t, url).Create("/k", nil, 0, zk.WorldACL(zk.PermAll))
		if err == zk.ErrNodeExists {
			return nil
		}
		return err
	}, func(url string) (bool, error) {
		has, _, err := zookeeperClient(t, url).Exists("/k")
		return has, err
	}, true)
}

// A proxy accepts a connection and closes it if the leader does not listen yet. If that happens to both followers,
// they elect another leader, and the first one must not wait for them until the start times out.
func TestALeaderWithoutFollowersJoinsTheNextOne(t *testing.T) {
	closing, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer closing.Close()
	go func() {
		for c, err := closing.Accept(); err == nil; c, err = closing.Accept() {
			c.Close()
		}
	}()
	var asked sync.Map
	l := serverstest.NewLocalWith(t, servers.Options{Peer: func(server, addr string, peers []string) (string, error) {
		// The highest number wins the first election. Its port for data is asked for first.
		if _, again := asked.LoadOrStore(server+peers[0], true); server == "zookeeper-3" && !again {
			return closing.Addr().String(), nil
		}
		return addr, nil
	}})
	nodes := serverstest.Start(t, l, backends.Cluster("zookeeper", 3, map[string]string{"tickTime": "600"}))
	serverstest.Role(t, nodes[2], servers.Replica)
}

func TestHomebrewBringsItsOwnJava(t *testing.T) {
	prefix := t.TempDir()
	home, script := filepath.Join(prefix, "opt/openjdk"), filepath.Join(prefix, "bin/zkServer")
	for path, text := range map[string]string{
		filepath.Join(home, "bin/java"): "echo 'Apache ZooKeeper, version 3.9.2'",
		script:                          `export JAVA_HOME="${JAVA_HOME:-` + home + `}"; exec "$JAVA_HOME/bin/java"`,
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("#!/bin/sh\n"+text+"\n"), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", t.TempDir())
	t.Setenv("JAVA_HOME", "")
	bin, err := servers.Find(t.Context(), "zookeeper", script)
	if err != nil {
		t.Fatal(err)
	}
	for chosen, want := range map[string]string{"": home + "/bin/java", "/chosen": "/chosen/bin/java"} {
		t.Setenv("JAVA_HOME", chosen)
		if cmd, err := (&zookeeper{bin: bin}).Command(); err != nil || cmd.Path != want {
			t.Errorf("with JAVA_HOME=%s it runs %v (%v), want %s", chosen, cmd, err, want)
		}
	}
}
