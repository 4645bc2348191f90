package address

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
)

// hostsFile resolves only the names in /etc/hosts. Asking DNS can take many seconds, and its
// next answer may differ.
var hostsFile = net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}}

// loopbacks returns the addresses of a host if all of them are loopback addresses, and otherwise nil.
func loopbacks(host string) []netip.Addr {
	all, _ := hostsFile.LookupNetIP(context.Background(), "ip", host) // other names are not local
	if len(all) == 0 && strings.EqualFold(host, "localhost") {
		return []netip.Addr{netip.MustParseAddr("127.0.0.1")}
	}
	if slices.ContainsFunc(all, func(ip netip.Addr) bool { return !ip.Unmap().IsLoopback() }) {
		return nil
	}
	return all
}

// IsLocal reports whether the host is certainly this machine, for clients that connect to its name
// and for those that connect to its IP.
func (h Host) IsLocal() bool {
	return (h.IsSocket() || len(loopbacks(h.Name)) > 0) && len(loopbacks(cmp.Or(h.IP, "localhost"))) > 0
}

// Loopback returns an IPv4 loopback address to which the host's name leads, if there is one.
func (h Host) Loopback() (netip.Addr, bool) {
	for _, ip := range loopbacks(h.Name) {
		if ip.Unmap().Is4() {
			return ip.Unmap(), true
		}
	}
	return netip.Addr{}, false
}

// IsLocal reports whether all hosts are certainly this machine.
func (u *URL) IsLocal() bool {
	return !slices.ContainsFunc(u.Hosts, func(h Host) bool { return !h.IsLocal() })
}

// IsRemote reports whether a URL may lead to another machine.
func IsRemote(text string) bool {
	u, err := Parse(text)
	return err == nil && !u.IsLocal()
}
