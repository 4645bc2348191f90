package nats_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/conformance"
	_ "github.com/lockcheck/lockcheck/backends/nats"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

// After a lost reply, the client does not know the revision of its key. It must still hold
// the lock, and be able to give it up.
func TestLostReply(t *testing.T) {
	open := server(t)
	var n network
	a, b := open("A", n.dial), open("B", nil)
	first, err := a.Acquire(t.Context(), "k", 0)
	if err != nil {
		t.Fatal(err)
	}
	renew := func(ctx context.Context) error {
		again, err := a.(backends.Renewer).Renew(ctx, "k")
		if err == nil && *again.Token != *first.Token {
			t.Errorf("token %d after a renewal, was %d", *again.Token, *first.Token)
		}
		return err
	}
	n.loseReply(t, renew)
	if err := renew(t.Context()); err != nil {
		t.Fatalf("renewal after a lost reply: %v", err)
	}
	n.loseReply(t, func(ctx context.Context) error { return a.Release(ctx, "k") })
	if err := a.Release(t.Context(), "k"); !errors.Is(err, backends.ErrNotHeld) {
		t.Errorf("second release: error %v, want %v", err, backends.ErrNotHeld)
	}
	n.loseReply(t, func(ctx context.Context) error {
		_, err := a.Acquire(ctx, "new", 0)
		return err
	})
	if _, err := b.Acquire(t.Context(), "new", 0); !errors.Is(err, backends.ErrBusy) {
		t.Errorf("the server must have created the key; another client gets %v", err)
	}
}

// A request that the library kept for later could take the lock after the client gave up.
func TestNothingIsSentLater(t *testing.T) {
	open := server(t)
	var n network
	a := open("A", n.dial)
	n.close()
	var err error
	for tries := 0; !backends.IsFailed(err) && tries < 100; tries++ { // the library may not have noticed yet
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		_, err = a.Acquire(ctx, "k", 0)
		cancel()
	}
	if !backends.IsFailed(err) {
		t.Errorf("error %v, want a certain failure: there is no connection", err)
	}
}

// The client must repeat its request for a new bucket if no answer comes.
func TestTheRequestForTheBucketIsRepeated(t *testing.T) {
	open := server(t)
	var dropped atomic.Bool
	a := open("A", func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, address)
		return dropsCreate{c, &dropped}, err
	})
	if _, err := a.Acquire(t.Context(), "k", 0); err != nil {
		t.Errorf("acquire in the new bucket: %v", err)
	}
	if !dropped.Load() {
		t.Error("the connection has dropped no request, so the test proves nothing")
	}
}

// dropsCreate is a connection that loses the first request to create a bucket.
type dropsCreate struct {
	net.Conn
	dropped *atomic.Bool
}

func (d dropsCreate) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte("STREAM.CREATE")) && !d.dropped.Swap(true) {
		return len(b), nil
	}
	return d.Conn.Write(b)
}

// server starts a server, and returns a function that opens a client of it.
func server(t *testing.T) func(name string, dial backends.Dialer) backends.Client {
	t.Helper()
	b, err := backends.Find("nats")
	if err != nil {
		t.Fatal(err)
	}
	servers := conformance.Servers(t, b, backends.Options{})
	return func(name string, dial backends.Dialer) backends.Client {
		t.Helper()
		c, err := b.Open(t.Context(), backends.Config{Process: name, Servers: servers, TTL: time.Hour, Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
}

// network is a client's way to the server.
type network struct {
	conn   net.Conn
	closed atomic.Bool
	lost   atomic.Pointer[context.CancelFunc] // is called instead of delivering the next reply
}

func (n *network) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if n.closed.Load() {
		return nil, errors.New("the network is closed")
	}
	c, err := new(net.Dialer).DialContext(ctx, network, address)
	n.conn = c
	return lossy{c, n}, err
}

func (n *network) close() {
	n.closed.Store(true)
	n.conn.Close()
}

// loseReply runs an operation whose first reply is lost. The outcome must be unknown.
func (n *network) loseReply(t *testing.T, operation func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	n.lost.Store(&cancel)
	if err := operation(ctx); err == nil || backends.IsFailed(err) {
		t.Errorf("error %v, want an unknown outcome", err)
	}
}

type lossy struct {
	net.Conn
	*network
}

func (l lossy) Read(b []byte) (int, error) {
	for {
		n, err := l.Conn.Read(b)
		if err != nil || !bytes.Contains(b[:n], []byte("MSG ")) { // the server also sends PING
			return n, err
		}
		lost := l.lost.Swap(nil)
		if lost == nil {
			return n, nil
		}
		(*lost)()
	}
}
