package confine

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"
)

// This file tells the servers of a test from all others.

// destination is a TCP address, or the path of a Unix socket.
type destination struct {
	address netip.AddrPort
	path    string
}

func (d destination) String() string {
	if d.path != "" {
		return d.path
	}
	return d.address.String()
}

func (d destination) isWeb() bool { return d.address.Port() == 80 || d.address.Port() == 443 }

// server describes what listens at a foreign destination.
type server struct {
	name      string // of its software or its process; "" if not known
	keepsData bool   // it is a database or a cache
}

func (s server) at(to destination) string {
	if s.name == "" {
		return to.String()
	}
	return s.name + " at " + to.String()
}

// stores has the databases and caches, with their usual ports, and the names of their processes and Unix sockets.
var stores = []struct {
	name  string
	ports []uint16
	files *regexp.Regexp
}{
	{"PostgreSQL", []uint16{5432, 6432}, regexp.MustCompile(`^(postgres|postmaster|pgbouncer)$|\.s\.PGSQL\.`)},
	{"MySQL", []uint16{3306}, regexp.MustCompile(`mysql|mariadb`)},
	{"Redis", []uint16{6379, 26379}, regexp.MustCompile(`redis|valkey|keydb|dragonfly`)},
	{"Memcached", []uint16{11211}, regexp.MustCompile(`memcached`)},
	{"MongoDB", []uint16{27017}, regexp.MustCompile(`mongo`)},
	{"etcd", []uint16{2379}, regexp.MustCompile(`^etcd$`)},
	{"ZooKeeper", []uint16{2181}, nil},
	{"SQL Server", []uint16{1433}, nil},
	{"Oracle", []uint16{1521}, nil},
	{"Cassandra", []uint16{9042}, nil},
	{"Elasticsearch", []uint16{9200}, nil},
	{"CockroachDB", []uint16{26257}, nil},
}

// storeNamed returns the store with a usual port, or with a process or a socket of that name. It returns "" if there is none.
func storeNamed(file string, port uint16) string {
	for _, s := range stores {
		if slices.Contains(s.ports, port) || s.files != nil && s.files.MatchString(file) {
			return s.name
		}
	}
	return ""
}

// listener is a TCP socket that accepts connections.
type listener struct {
	address netip.AddrPort
	id      string // tells it from a later socket at that address
}

func (l listener) accepts(to netip.AddrPort) bool {
	anyAddress := l.address.Addr().IsUnspecified() || to.Addr().IsUnspecified()
	return l.address.Port() == to.Port() && (anyAddress || l.address.Addr() == to.Addr())
}

// world is what existed before the test.
type world struct {
	began     time.Time
	listeners []listener
	own       []netip.Addr // the addresses of this machine
	allowed   []string

	admitted sync.Map // the addresses that the names in allowed have had
	programs sync.Map // the results of programOf, by listener
}

func lookAround(allowed []string) *world {
	w := &world{began: time.Now(), listeners: listeners(), allowed: allowed}
	addresses, _ := net.InterfaceAddrs() // without them, only loopback counts as this machine
	for _, a := range addresses {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			w.own = append(w.own, prefix.Addr())
		}
	}
	return w
}

// foreignServer describes the server at a destination, unless it belongs to the test or the user allows it.
func (w *world) foreignServer(to destination) (_ server, isForeign bool) {
	const dns = 53
	if to.path != "" { // other Unix sockets are services of the system
		store := storeNamed(to.path, 0)
		info, err := os.Stat(to.path)
		return server{name: store, keepsData: true}, store != "" && err == nil && info.ModTime().Before(w.began)
	}
	program := ""
	if w.isLocal(to.address.Addr()) {
		earlier, found := w.earlierListener(to.address)
		if !found {
			return server{}, false
		}
		program = w.programBehind(earlier)
	}
	store := storeNamed(program, to.address.Port())
	return server{name: cmp.Or(store, program), keepsData: store != ""}, to.address.Port() != dns && !w.allows(to.address)
}

func (w *world) isLocal(ip netip.Addr) bool {
	return ip.IsLoopback() || ip.IsUnspecified() || slices.Contains(w.own, ip)
}

// earlierListener returns the socket from before the test that accepts a connection, if that socket is still open.
func (w *world) earlierListener(to netip.AddrPort) (_ listener, found bool) {
	for _, l := range w.listeners {
		if l.accepts(to) && (w.allows(to) || slices.Contains(listeners(), l)) {
			return l, true
		}
	}
	return listener{}, false
}

func (w *world) programBehind(l listener) string {
	name, isKnown := w.programs.Load(l)
	if !isKnown {
		name, _ = w.programs.LoadOrStore(l, programOf(l))
	}
	return name.(string)
}

// allows reports whether the user allows an address. It looks the names up again after a miss, because their addresses change.
func (w *world) allows(to netip.AddrPort) bool {
	if _, isAdmitted := w.admitted.Load(to); isAdmitted {
		return true
	}
	for _, entry := range w.allowed {
		host, port, _ := net.SplitHostPort(entry)
		if port == strconv.Itoa(int(to.Port())) && w.resolvesTo(host, to.Addr()) {
			w.admitted.Store(to, true)
			return true
		}
	}
	return false
}

// resolvesTo reports whether a host has an address. All addresses of this machine count as one.
func (w *world) resolvesTo(host string, ip netip.Addr) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // an unknown name allows nothing
	return slices.ContainsFunc(found, func(other netip.Addr) bool {
		return other.Unmap() == ip || w.isLocal(other.Unmap()) && w.isLocal(ip)
	})
}
