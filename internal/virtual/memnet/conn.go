package memnet

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// bufferSize is how many unread bytes a connection can hold. If it is full, the writer
// waits.
const bufferSize = 1 << 18

// wire is what the two ends of a connection share.
type wire struct {
	mu      sync.Mutex
	changed sync.Cond // signals that a field of either end has changed, or that a deadline has passed
}

// Conn is one end of a connection, with the methods of a [net.TCPConn] that fault
// injection needs. It is safe for concurrent use.
type Conn struct {
	*wire
	local, remote *net.TCPAddr
	peer          *Conn

	received []byte // not read yet
	ended    bool   // the other end writes no more
	reset    bool   // the other end has reset the connection
	finished bool   // CloseWrite was called
	closed   bool
	abrupt   bool // Close resets the connection
	read     deadline
	write    deadline
}

func newPair(a, b *net.TCPAddr) (*Conn, *Conn) {
	w := &wire{}
	w.changed.L = &w.mu
	near, far := &Conn{wire: w, local: a, remote: b}, &Conn{wire: w, local: b, remote: a}
	near.peer, far.peer = far, near
	return near, far
}

// Read implements net.Conn.
func (c *Conn) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, c.failure("read", net.ErrClosed)
		case c.read.passed():
			return 0, c.failure("read", os.ErrDeadlineExceeded)
		case len(b) == 0:
			return 0, nil
		case len(c.received) > 0:
			n := copy(b, c.received)
			if c.received = c.received[n:]; len(c.received) == 0 {
				c.received = nil
			}
			c.changed.Broadcast()
			return n, nil
		case c.reset:
			return 0, c.failure("read", errReset("read"))
		case c.ended:
			return 0, io.EOF
		}
		c.changed.Wait()
	}
}

// Write implements net.Conn. If the other end is already closed, the data is lost and the
// connection is reset.
func (c *Conn) Write(b []byte) (written int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		switch {
		case c.closed:
			return written, c.failure("write", net.ErrClosed)
		case c.write.passed():
			return written, c.failure("write", os.ErrDeadlineExceeded)
		case c.reset, c.finished:
			return written, c.failure("write", errPipe)
		case c.peer.closed:
			c.reset = true
			c.changed.Broadcast()
			return written + len(b), nil
		}
		if n := min(len(b), bufferSize-len(c.peer.received)); n > 0 {
			c.peer.received = append(c.peer.received, b[:n]...)
			written, b = written+n, b[n:]
			c.changed.Broadcast()
		}
		if len(b) == 0 {
			return written, nil
		}
		c.changed.Wait()
	}
}

func (c *Conn) failure(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}

// CloseWrite ends the stream to the other end, which can still write.
func (c *Conn) CloseWrite() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.failure("close", net.ErrClosed)
	}
	c.finished, c.peer.ended = true, true
	c.changed.Broadcast()
	return nil
}

// SetLinger makes Close reset the connection if sec is 0.
func (c *Conn) SetLinger(sec int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.abrupt = sec == 0
	return nil
}

// Close implements net.Conn. What was written still arrives. If something was not
// read, the other end learns that the connection was reset, as with TCP.
func (c *Conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.failure("close", net.ErrClosed)
	}
	c.closed, c.peer.ended = true, true
	c.peer.reset = c.peer.reset || c.abrupt || len(c.received) > 0
	c.received = nil
	c.read.stop()
	c.write.stop()
	c.changed.Broadcast()
	return nil
}

// SyscallConn implements syscall.Conn for client libraries that read from an idle connection
// to find out whether it still works.
func (c *Conn) SyscallConn() (syscall.RawConn, error) { return rawConn{c}, nil }

// rawConn is a connection without a file descriptor.
type rawConn struct{ *Conn }

// Read returns an error if the other end has closed the connection. It never calls f.
func (c rawConn) Read(f func(fd uintptr) bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		return c.failure("read", net.ErrClosed)
	case c.reset:
		return c.failure("read", errReset("read"))
	case c.ended:
		return io.EOF
	}
	return nil
}

// Write and Control implement syscall.RawConn.
func (rawConn) Write(func(fd uintptr) bool) error { return errors.ErrUnsupported }
func (rawConn) Control(func(fd uintptr)) error    { return errors.ErrUnsupported }

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error { return c.setDeadlines(t, &c.read, &c.write) }

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error { return c.setDeadlines(t, &c.read) }

// SetWriteDeadline implements net.Conn.
func (c *Conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(t, &c.write) }

func (c *Conn) setDeadlines(t time.Time, all ...*deadline) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.failure("set", net.ErrClosed)
	}
	for _, d := range all {
		d.set(t, c.wire)
	}
	c.changed.Broadcast()
	return nil
}

// deadline is the time after which calls fail. The zero value means never.
type deadline struct {
	time.Time
	timer *time.Timer
}

func (d *deadline) passed() bool { return !d.IsZero() && !time.Now().Before(d.Time) }

// set arms a timer that wakes the waiting calls at the deadline.
func (d *deadline) set(t time.Time, w *wire) {
	d.stop()
	d.Time = t
	if t.IsZero() {
		return
	}
	wait := max(0, time.Until(t))
	if d.timer == nil {
		d.timer = time.AfterFunc(wait, func() {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.changed.Broadcast()
		})
		return
	}
	d.timer.Reset(wait)
}

func (d *deadline) stop() {
	if d.timer != nil {
		d.timer.Stop()
	}
}
