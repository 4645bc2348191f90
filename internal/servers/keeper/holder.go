package keeper

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// HolderRole is the role of a process that holds a container and its network namespace open until it is
// killed. Its argument is the path of the socket.
const HolderRole = "holder"

func init() { selfexec.Register(HolderRole, hold) }

// networkOrder is a message to a holder. One of its fields is set; see the methods of [Holder].
type networkOrder struct {
	Listen  netip.AddrPort `json:"listen,omitzero"`
	Confine netip.Addr     `json:"confine,omitzero"`
}

// OpenPorts are the ports that a confined namespace can reach outside its networks: DNS, HTTP and HTTPS.
var OpenPorts = []uint16{53, 80, 443}

func hold(args []string) int {
	if len(args) != 1 {
		fmt.Fprintln(os.Stderr, HolderRole+": want the path of a socket")
		return 2
	}
	conn, err := net.DialUnix(network, nil, &net.UnixAddr{Name: args[0], Net: network})
	if err != nil {
		fmt.Fprintln(os.Stderr, HolderRole+":", err)
		return 1
	}
	for {
		var o networkOrder
		if _, err := receive(conn, &o); err != nil {
			// If all holders ended with the harness, they would leave their networks at once, which Docker can miscount.
			time.Sleep(math.MaxInt64)
		}
		if err := o.carryOut(conn); err != nil {
			_ = send(conn, report{Failed: err.Error()}) // the next receive notices if the harness is gone
		}
	}
}

// carryOut carries out the order, and reports its success to the harness.
func (o networkOrder) carryOut(harness *net.UnixConn) error {
	if o.Confine.IsValid() {
		if err := confine(o.Confine); err != nil {
			return err
		}
		return send(harness, report{})
	}
	if err := addAddress(o.Listen.Addr()); err != nil {
		return err
	}
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(o.Listen))
	if err != nil {
		return err
	}
	defer l.Close()
	f, err := l.File()
	if err != nil {
		return err
	}
	defer f.Close()
	return send(harness, report{}, f)
}

// Holder lets the harness use the network namespace of a holder, which needs CAP_NET_ADMIN for that. Its
// methods may be called concurrently.
type Holder struct {
	mu   sync.Mutex
	conn *net.UnixConn
}

// AcceptHolder waits for a holder until the context ends. The caller must close the result.
func (l *Listener) AcceptHolder(ctx context.Context) (*Holder, error) {
	conn, err := l.accept(ctx)
	if err != nil {
		return nil, fmt.Errorf("wait for lockcheck's process in a container: %w", err)
	}
	return &Holder{conn: conn}, nil
}

func (h *Holder) order(o networkOrder) ([]*os.File, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := send(h.conn, o); err != nil {
		return nil, err
	}
	var r report
	files, err := receive(h.conn, &r)
	if r.Failed != "" {
		err = errors.New(r.Failed)
	}
	return files, err
}

// Listen returns a listener inside the namespace. The address must be the holder's, or a free one in one of its networks.
func (h *Holder) Listen(at netip.AddrPort) (net.Listener, error) {
	files, err := h.order(networkOrder{Listen: at})
	if err != nil || len(files) != 1 {
		return nil, fmt.Errorf("listen at %v in a container: %v", at, err)
	}
	defer files[0].Close()
	return net.FileListener(files[0])
}

// Confine sends all IPv4 packets that would leave the namespace's networks to an unused address in one of them,
// except those for [OpenPorts]. Unlike a refused connection, such an attempt stays in the kernel's table for seconds.
func (h *Holder) Confine(unused netip.Addr) error {
	if _, err := h.order(networkOrder{Confine: unused}); err != nil {
		return fmt.Errorf("keep a container inside its networks: %w", err)
	}
	return nil
}

// Close closes the connection. The holder stays until its container is removed.
func (h *Holder) Close() error { return h.conn.Close() }
