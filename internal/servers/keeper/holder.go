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

	"github.com/lockcheck/lockcheck/internal/servers/border"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// HolderRole is the role of a process that holds a container and its network namespace open until it is
// killed. Its argument is the path of the socket.
const HolderRole = "holder"

func init() { selfexec.Register(HolderRole, hold) }

// networkOrder is a message to a holder. One of its fields is set; see the methods of [Holder].
type networkOrder struct {
	Listen  netip.AddrPort `json:"listen,omitzero"`
	Confine *border.Rules  `json:"confine,omitempty"`
	Calls   bool           `json:"calls,omitempty"`
	Root    bool           `json:"root,omitempty"`
}

// holding is the state of a holder.
type holding struct {
	harness *net.UnixConn
	border  *border.Border // nil until the namespace is confined
}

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
	for h := (&holding{harness: conn}); ; {
		var o networkOrder
		if _, err := receive(conn, &o); err != nil {
			// If all holders ended with the harness, they would leave their networks at once, which Docker can miscount.
			time.Sleep(math.MaxInt64)
		}
		if err := h.carryOut(o); err != nil {
			_ = send(conn, report{Failed: err.Error()}) // the next receive notices if the harness is gone
		}
	}
}

// carryOut carries out an order, and reports its success to the harness.
func (h *holding) carryOut(o networkOrder) (err error) {
	var f *os.File
	switch {
	case o.Confine != nil:
		if h.border, err = border.Guard(*o.Confine); err != nil {
			return err
		}
		return send(h.harness, report{})
	case o.Calls && h.border == nil:
		return send(h.harness, report{})
	case o.Calls:
		return send(h.harness, report{Calls: h.border.Calls()})
	case o.Root:
		f, err = os.Open("/")
	default:
		f, err = listenAt(o.Listen)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return send(h.harness, report{}, f)
}

func listenAt(at netip.AddrPort) (*os.File, error) {
	if err := addAddress(at.Addr()); err != nil {
		return nil, err
	}
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at))
	if err != nil {
		return nil, err
	}
	defer l.Close()
	return l.File()
}

// Holder lets the harness use the network namespace of a holder, which needs CAP_NET_ADMIN and CAP_NET_RAW
// for that. Its methods may be called concurrently.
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

func (h *Holder) order(o networkOrder) (r report, files []*os.File, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := send(h.conn, o); err != nil {
		return r, nil, err
	}
	if files, err = receive(h.conn, &r); r.Failed != "" {
		err = errors.New(r.Failed)
	}
	return r, files, err
}

// Listen returns a listener inside the namespace. The address must be the holder's, or a free one in one of its networks.
func (h *Holder) Listen(at netip.AddrPort) (net.Listener, error) {
	_, files, err := h.order(networkOrder{Listen: at})
	if err != nil || len(files) != 1 {
		return nil, fmt.Errorf("listen at %v in a container: %v", at, err)
	}
	defer files[0].Close()
	return net.FileListener(files[0])
}

// Root returns the root folder of the holder's container. The caller must close it.
func (h *Holder) Root() (*os.File, error) {
	_, files, err := h.order(networkOrder{Root: true})
	if err != nil || len(files) != 1 {
		return nil, fmt.Errorf("open the files of a container: %v", err)
	}
	return files[0], nil
}

// Confine applies some rules to the namespace; see [border.Guard].
func (h *Holder) Confine(rules border.Rules) error {
	if _, _, err := h.order(networkOrder{Confine: &rules}); err != nil {
		return fmt.Errorf("keep a container inside its networks: %w", err)
	}
	return nil
}

// Calls returns the calls that have left the namespace's networks since Confine, or have tried to.
func (h *Holder) Calls() ([]border.Call, error) {
	r, _, err := h.order(networkOrder{Calls: true})
	return r.Calls, err
}

// Close closes the connection. The holder stays until its container is removed.
func (h *Holder) Close() error { return h.conn.Close() }
