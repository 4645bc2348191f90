package nats

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	natsgo "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

// natsClient returns a client of the servers at urls, which are separated by commas.
func natsClient(t *testing.T, urls string) jetstream.JetStream {
	t.Helper()
	conn, err := natsgo.Connect(urls, natsgo.Timeout(10*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	js, err := jetstream.New(conn)
	if err != nil {
		t.Fatal(err)
	}
	return js
}

// natsBucket returns a bucket whose keys end after ttl; 0 means never.
func natsBucket(t *testing.T, url string, ttl time.Duration) jetstream.KeyValue {
	t.Helper()
	b, err := natsClient(t, url).CreateKeyValue(t.Context(), jetstream.KeyValueConfig{Bucket: "b", TTL: ttl})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func natsHas(ctx context.Context, b jetstream.KeyValue) (bool, error) {
	_, err := b.Get(ctx, "k")
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		return false, nil
	}
	return err == nil, err
}

func TestNATS(t *testing.T) {
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("nats", syncInterval, "always"))[0]
	serverstest.Lifecycle(t, l, n, func(url string) error {
		_, err := natsBucket(t, url, 0).Put(t.Context(), "k", nil)
		return err
	}, func(url string) (bool, error) {
		return natsHas(t.Context(), natsBucket(t, url, 0))
	}, true)
}

// A revision is a fencing token only if a server that restarts goes on counting, even if
// all keys have ended.
func TestNATSCountsOnAfterRestart(t *testing.T) {
	n := serverstest.Start(t, serverstest.NewLocal(t, nil), serverstest.One("nats", syncInterval, "always"))[0]
	create := func() uint64 {
		t.Helper()
		b := natsBucket(t, n.Endpoint().URL, 100*time.Millisecond)
		revision, err := b.Create(t.Context(), "k", nil)
		for has := true; has && err == nil; {
			has, err = natsHas(t.Context(), b)
		}
		if err != nil {
			t.Fatal(err)
		}
		return revision
	}
	first := create()
	if err := n.Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	if second := create(); second <= first {
		t.Errorf("revision %d after %d", second, first)
	}
}

func TestNATSElectsAnotherLeader(t *testing.T) {
	nodes := serverstest.Start(t, serverstest.NewLocal(t, nil), backends.Cluster("nats", 3, nil))
	js := natsClient(t, nodes[0].Endpoint().URL)
	serverstest.Eventually(t, "a key with three replicas", func() bool { // the servers must get to know each other
		b, err := js.CreateKeyValue(t.Context(), jetstream.KeyValueConfig{Bucket: "b", Replicas: 3})
		if err == nil {
			_, err = b.Put(t.Context(), "k", nil)
		}
		return err == nil
	})
	leader := func() (found *servers.Node) {
		for _, n := range nodes {
			if role, err := n.Role(t.Context()); err == nil && role == servers.Primary {
				found = n
			}
		}
		return found
	}
	serverstest.Eventually(t, "a leader", func() bool { return leader() != nil })
	old := leader()
	if err := old.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	serverstest.Eventually(t, "another leader", func() bool { return leader() != nil })
	var urls []string
	for _, n := range nodes {
		if n != old {
			urls = append(urls, n.Endpoint().URL)
		}
	}
	js = natsClient(t, strings.Join(urls, ","))
	serverstest.Eventually(t, "the key at the new leader", func() bool {
		b, err := js.KeyValue(t.Context(), "b")
		if err != nil {
			return false
		}
		has, err := natsHas(t.Context(), b)
		return has && err == nil
	})
}
