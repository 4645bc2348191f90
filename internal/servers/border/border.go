// Package border keeps a network namespace inside its own networks, and notes each call that would leave them.
// It runs in the namespace, and needs CAP_NET_ADMIN and CAP_NET_RAW.
package border

import (
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
)

// Rules say what may leave the namespace.
type Rules struct {
	Inside []netip.Prefix // the namespace's networks; the first address of each is its gateway, which is outside
	Unused netip.Addr     // an address in one of them that stands for the engine's machine, and is always blocked
	// Closed blocks the web too. Otherwise any host can be reached on [WebPorts].
	Closed  bool
	Allowed []Passage
	// Resolves puts a name server in front of the engine's. Without it, calls are known only by their addresses.
	Resolves bool
	Services []string // the host names inside
	// Replaced has the patterns of the host names that lead to StandIn.
	Replaced []string
	StandIn  netip.Addr
}

// Passage lets calls go out to one port of the hosts that match a pattern. The pattern may be an IP address.
type Passage struct {
	Host string
	Port uint16
}

// WebPorts are the ports of HTTP and HTTPS.
var WebPorts = []uint16{80, 443}

const dnsPort = 53

// Matches reports whether a pattern stands for a host name. A star in it matches any text, and case does not count.
func Matches(pattern, host string) bool {
	matches, _ := path.Match(strings.ToLower(pattern), strings.ToLower(host)) // a malformed pattern matches nothing
	return matches
}

// Call is an attempt to reach a host outside.
type Call struct {
	Host    string     `json:",omitempty"` // "" if the caller has not looked it up
	Address netip.Addr `json:",omitzero"`  // the first that was called; the zero value if no name server could be reached
	Port    uint16     `json:",omitempty"`
	Blocked bool       `json:",omitempty"`
	Allowed bool       `json:",omitempty"` // it has a passage, which is of no use without a route
}

// Border is the state of a namespace. Its methods may be called concurrently.
type Border struct {
	Rules
	search []string                      // the domains that clients append to a name
	open   func(to netip.AddrPort) error // lets the calls to an address go out

	mu     sync.Mutex
	names  map[netip.Addr]string // the latest name that has led to each address
	decoys map[string]netip.Addr
	calls  []Call
}

func newBorder(r Rules, open func(netip.AddrPort) error) *Border {
	return &Border{Rules: r, open: open, names: map[netip.Addr]string{}, decoys: map[string]netip.Addr{}}
}

// Calls returns the calls so far, one for each host and port. It keeps only the first hundred.
func (b *Border) Calls() []Call {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.calls)
}

func (b *Border) isOutside(ip netip.Addr) bool {
	isContainer := func(network netip.Prefix) bool { return network.Contains(ip) && ip != network.Addr().Next() }
	return ip == b.Unused || !ip.IsLoopback() && !slices.ContainsFunc(b.Inside, isContainer)
}

// note keeps a call, under the name that has led to its address.
func (b *Border) note(c Call) {
	const most = 100 // they must fit into one message to the harness
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.Host == "" {
		c.Host = b.names[c.Address]
	}
	c.Allowed = slices.ContainsFunc(b.Allowed, func(p Passage) bool {
		return (c.Port == p.Port || c.Port == 0) && (Matches(p.Host, c.Host) || p.Host == c.Address.String())
	})
	isSame := func(old Call) bool {
		return old.Host == c.Host && old.Port == c.Port && old.Blocked == c.Blocked && (c.Host != "" || old.Address == c.Address)
	}
	if len(b.calls) < most && !slices.ContainsFunc(b.calls, isSame) {
		b.calls = append(b.calls, c)
	}
}

// learn notes that a name leads to an address, and opens the passages of that name.
func (b *Border) learn(host string, ip netip.Addr) error {
	if !ip.Is4() || !b.isOutside(ip) {
		return nil
	}
	b.mu.Lock()
	b.names[ip] = host
	b.mu.Unlock()
	for _, p := range b.Allowed {
		if Matches(p.Host, host) {
			if err := b.open(netip.AddrPortFrom(ip, p.Port)); err != nil {
				return err
			}
		}
	}
	return nil
}

// learnHosts learns the entries in a text like /etc/hosts.
func (b *Border) learnHosts(text string) error {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 {
			ip, _ := netip.ParseAddr(words[0]) // a comment gives the zero address
			if err := b.learn(words[1], ip); err != nil {
				return err
			}
		}
	}
	return nil
}
