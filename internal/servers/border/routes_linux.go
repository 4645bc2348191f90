package border

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// nobody is the hardware address of the interface that takes the blocked packets. They can be seen there, and its peer
// drops them. On a real network they would not be safe, because the engine's bridge redirects packets to published ports.
var nobody = net.HardwareAddr{2, 0, 0, 0, 0, 1}

// deadEnd is the routing table that leads to that interface.
const deadEnd = 100

// The priorities of the routing rules; see ip-rule(8).
const passages, gateways, networks, openPorts, allElse = 1, 2, 3, 4, 5

// Guard applies some rules to the namespace of this process, until the process ends. It must be called before
// the programs in the namespace start, and only once.
func Guard(r Rules) (*Border, error) {
	b := newBorder(r, func(to netip.AddrPort) error { return addRule(passages, unix.RT_TABLE_MAIN, to) })
	hosts, err := os.ReadFile("/etc/hosts")
	if err = errors.Join(err, b.confine(), b.learnHosts(string(hosts)), b.watch()); err != nil || !r.Resolves {
		return b, err
	}
	const settings = "/etc/resolv.conf" // the containers in the namespace share this file
	text, err := os.ReadFile(settings)
	changed, upstream := b.redirect(string(text))
	if !upstream.IsValid() {
		return nil, errors.Join(fmt.Errorf("%s has no name server", settings), err)
	}
	return b, errors.Join(b.serveNames(ownServer.String(), netip.AddrPortFrom(upstream, dnsPort).String()), os.WriteFile(settings, []byte(changed), 0o644))
}

// confine sends the IPv4 packets that must not leave to the dead end.
func (b *Border) confine() error {
	sink := &netlink.Veth{LinkAttrs: netlink.NewLinkAttrs(), PeerName: "lockcheck1"}
	sink.Name, sink.HardwareAddr = "lockcheck0", nobody
	if err := netlink.LinkAdd(sink); err != nil {
		return fmt.Errorf("add an interface: %w", err)
	}
	peer, err := netlink.LinkByName(sink.PeerName)
	if err != nil {
		return err
	}
	inside := netlink.NewRule()
	inside.Priority, inside.Table, inside.SuppressPrefixlen = networks, unix.RT_TABLE_MAIN, 0 // all routes but the default one
	err = errors.Join(
		netlink.LinkSetARPOff(sink), netlink.LinkSetUp(peer), netlink.LinkSetUp(sink),
		netlink.RouteAdd(&netlink.Route{Table: deadEnd, LinkIndex: sink.Index, Dst: &net.IPNet{IP: net.IPv4zero, Mask: net.CIDRMask(0, 32)}}),
		addRule(gateways, deadEnd, netip.AddrPortFrom(b.Unused, 0)),
		netlink.RuleAdd(inside),
		addRule(openPorts, unix.RT_TABLE_MAIN, netip.AddrPortFrom(netip.Addr{}, dnsPort)),
		addRule(allElse, deadEnd, netip.AddrPort{}),
	)
	for _, port := range WebPorts {
		if !b.Closed {
			err = errors.Join(err, addRule(openPorts, unix.RT_TABLE_MAIN, netip.AddrPortFrom(netip.Addr{}, port)))
			continue
		}
		for _, network := range b.Inside { // other ports of a gateway must stay open for the answers to the harness
			err = errors.Join(err, addRule(gateways, deadEnd, netip.AddrPortFrom(network.Addr().Next(), port)))
		}
	}
	for _, p := range b.Allowed {
		if ip, notIP := netip.ParseAddr(p.Host); notIP == nil {
			err = errors.Join(err, b.open(netip.AddrPortFrom(ip, p.Port)))
		}
	}
	return err
}

// addRule routes the packets for a destination by a table. The zero address and the port 0 stand for all.
func addRule(priority, table int, to netip.AddrPort) error {
	r := netlink.NewRule()
	if r.Priority, r.Table = priority, table; to.Addr().IsValid() {
		r.Dst = netlink.NewIPNet(to.Addr().AsSlice())
	}
	if to.Port() != 0 {
		r.Dport = netlink.NewRulePortRange(to.Port(), to.Port())
	}
	if err := netlink.RuleAdd(r); !errors.Is(err, unix.EEXIST) {
		return err
	}
	return nil
}
