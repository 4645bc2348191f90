package memnet_test

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/nettest"

	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
)

// connect returns the two ends of a new connection.
func connect(t *testing.T) (near, far net.Conn) {
	t.Helper()
	n := memnet.New()
	l, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if near, err = n.Dial(t.Context(), "tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if far, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	return near, far
}

func TestConn(t *testing.T) {
	nettest.TestConn(t, func() (c1, c2 net.Conn, stop func(), err error) {
		c1, c2 = connect(t)
		return c1, c2, func() { c1.Close(); c2.Close() }, nil
	})
}

func TestRefused(t *testing.T) {
	n := memnet.New()
	_, err := n.Dial(t.Context(), "tcp", "127.0.0.1:1")
	if !errors.Is(err, syscall.ECONNREFUSED) {
		t.Error(err)
	}
	l, err := n.Listen("127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	waits, err := n.Dial(t.Context(), "tcp", "127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	if _, err := waits.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("a connection that was never accepted: %v", err)
	}
	if _, err := n.Dial(t.Context(), "tcp", "127.0.0.1:1"); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("after the listener was closed: %v", err)
	}
}

// What was written arrives even if the writer has closed the connection since.
// Lost messages come from faults, never from the network itself.
func TestCloseLosesNothing(t *testing.T) {
	near, far := connect(t)
	io.WriteString(near, "late request")
	near.Close()
	if got, err := io.ReadAll(far); string(got) != "late request" || err != nil {
		t.Errorf("read %q, %v", got, err)
	}
	io.WriteString(far, "nobody reads this")
	if _, err := far.Write([]byte("nor this")); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("a write after the connection was closed: %v", err)
	}
}

// Client libraries use this to replace idle connections that have ended.
func TestIdleConnIsChecked(t *testing.T) {
	near, far := connect(t)
	check := func() error {
		raw, err := near.(syscall.Conn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		return raw.Read(nil)
	}
	if err := check(); err != nil {
		t.Error(err)
	}
	far.Close()
	if err := check(); err != io.EOF {
		t.Errorf("after the other end has closed the connection: %v", err)
	}
}

func TestReset(t *testing.T) {
	near, far := connect(t)
	near.(*memnet.Conn).SetLinger(0)
	near.Close()
	if _, err := far.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Error(err)
	}
}

// A read that waits lets virtual time go on.
func TestVirtualTime(t *testing.T) {
	start := time.Now()
	synctest.Test(t, func(t *testing.T) {
		near, far := connect(t)
		defer near.Close()
		defer far.Close()
		far.SetReadDeadline(time.Now().Add(time.Hour))
		if _, err := far.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error(err)
		}
	})
	if took := time.Since(start); took > time.Minute {
		t.Errorf("an hour took %v", took)
	}
}

func TestFreeze(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		l, err := n.Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		h := n.NewHost()
		near, err := h.Dial(t.Context(), "tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		far, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer far.Close()
		start := time.Now()
		h.Freeze()
		time.AfterFunc(time.Minute, h.Thaw)
		go io.WriteString(near, "x")
		io.WriteString(far, "y")
		if _, err := far.Read(make([]byte, 1)); err != nil || time.Since(start) != time.Minute {
			t.Errorf("written by a frozen host: %v after %v", err, time.Since(start))
		}
		h.Freeze()
		time.AfterFunc(time.Minute, h.Thaw)
		if _, err := near.Read(make([]byte, 1)); err != nil || time.Since(start) != 2*time.Minute {
			t.Errorf("read by a frozen host: %v after %v", err, time.Since(start))
		}
		h.Freeze()
		h.Kill()
		if _, err := far.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("after the host was killed: %v", err)
		}
		if _, err := near.Write([]byte("x")); !errors.Is(err, net.ErrClosed) {
			t.Errorf("a killed host wrote: %v", err)
		}
	})
}
