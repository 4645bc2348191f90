package zookeeper

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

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
