package zookeeper

import (
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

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
