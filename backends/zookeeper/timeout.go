package zookeeper

import (
	"encoding/binary"
	"net"
	"sync/atomic"
	"time"
)

// agreedTimeout is the session timeout that the server chose. The library keeps it to itself.
type agreedTimeout struct{ millis atomic.Uint32 }

func (a *agreedTimeout) get() time.Duration { return time.Duration(a.millis.Load()) * time.Millisecond }

// handshake is a connection that takes the timeout from the server's first reply. That reply
// begins with three numbers of four bytes: its length, the protocol's version and the timeout.
type handshake struct {
	net.Conn
	agreed *agreedTimeout
	head   [12]byte
	read   int // bytes in head
}

// Read implements net.Conn.
func (h *handshake) Read(b []byte) (int, error) {
	n, err := h.Conn.Read(b)
	if h.read < len(h.head) {
		if h.read += copy(h.head[h.read:], b[:n]); h.read == len(h.head) {
			h.agreed.millis.Store(binary.BigEndian.Uint32(h.head[8:]))
		}
	}
	return n, err
}
