package keeper

import (
	"errors"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// addAddress gives an address to the interface that leads to it, unless the namespace has it already.
func addAddress(ip netip.Addr) error {
	routes, err := netlink.RouteGet(ip.AsSlice())
	if err != nil || routes[0].Type == unix.RTN_LOCAL {
		return err
	}
	link, err := netlink.LinkByIndex(routes[0].LinkIndex)
	if err != nil {
		return err
	}
	return netlink.AddrAdd(link, &netlink.Addr{IPNet: netlink.NewIPNet(ip.AsSlice())})
}

// confine implements Holder.Confine with policy routing; see ip-rule(8).
func confine(unused netip.Addr) error {
	const deadEnd = 100 // a routing table
	var rules []*netlink.Rule
	lookUp := func(table int) *netlink.Rule {
		r := netlink.NewRule()
		r.Table, r.Priority, rules = table, len(rules)+1, append(rules, r)
		return r
	}
	lookUp(unix.RT_TABLE_MAIN).SuppressPrefixlen = 0 // all routes but the default one
	for _, port := range OpenPorts {
		lookUp(unix.RT_TABLE_MAIN).Dport = netlink.NewRulePortRange(port, port)
	}
	lookUp(deadEnd)
	err := netlink.RouteAdd(&netlink.Route{Table: deadEnd, Gw: unused.AsSlice()})
	for _, r := range rules {
		err = errors.Join(err, netlink.RuleAdd(r))
	}
	return err
}
