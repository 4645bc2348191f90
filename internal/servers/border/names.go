package border

import (
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// ownServer is the address of the border's name server.
var ownServer = netip.MustParseAddrPort("127.0.0.153:53")

// redirect returns a text like /etc/resolv.conf with the border as its only name server, and the first server that it had.
func (b *Border) redirect(text string) (changed string, server netip.Addr) {
	for line := range strings.Lines(text) {
		switch words := append(strings.Fields(line), "", ""); words[0] {
		case "nameserver":
			if !server.IsValid() {
				server, _ = netip.ParseAddr(words[1]) // the next line may have a better one
			}
			continue
		case "search", "domain":
			b.search = append(b.search, strings.Fields(line)[1:]...)
		}
		changed += line
	}
	return "nameserver " + ownServer.Addr().String() + "\n" + changed, server
}

// resolve returns the answer to a DNS query, or nil if there is none. It calls ask to forward a query to the engine's name server.
func (b *Border) resolve(query []byte, ask func([]byte) []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 || m.Questions[0].Type != dnsmessage.TypeA && m.Questions[0].Type != dnsmessage.TypeAAAA {
		return ask(query)
	}
	host := strings.ToLower(strings.TrimSuffix(m.Questions[0].Name.String(), "."))
	switch {
	case slices.ContainsFunc(b.Replaced, func(pattern string) bool { return Matches(pattern, host) }):
		return answerWith(m, b.StandIn)
	case b.Closed && b.isForeign(host) && !slices.ContainsFunc(b.Allowed, func(p Passage) bool { return Matches(p.Host, host) }):
		return answerWith(m, b.decoy(host))
	}
	answer, wantsIPv4 := ask(query), m.Questions[0].Type == dnsmessage.TypeA
	if m.Unpack(answer) != nil || m.RCode != dnsmessage.RCodeSuccess && m.RCode != dnsmessage.RCodeNameError {
		if wantsIPv4 && b.isForeign(host) {
			b.note(Call{Host: host, Blocked: true})
		}
		return answer
	}
	for _, record := range m.Answers {
		if a, ok := record.Body.(*dnsmessage.AResource); ok {
			_ = b.learn(host, netip.AddrFrom4(a.A)) // a passage that stays closed shows as a blocked call
		}
	}
	return answer
}

// isForeign reports whether a name cannot be meant for a container. Clients try the name of a service that has not
// started yet with each search domain.
func (b *Border) isForeign(host string) bool {
	isOwn := func(name string) bool { return Matches(name, host) }
	isTried := func(domain string) bool { return Matches("*."+strings.Trim(domain, "."), host) }
	return strings.Contains(host, ".") && !isOwn("*.localhost") && !slices.ContainsFunc(b.Services, isOwn) && !slices.ContainsFunc(b.search, isTried)
}

// decoy returns an address that stands for a blocked host. So a call shows the name even if there is no name server,
// and a passage to another host at the same real address is of no use to it. No network has these reserved addresses.
func (b *Border) decoy(host string) netip.Addr {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n := len(b.decoys) + 1; !b.decoys[host].IsValid() {
		b.decoys[host] = netip.AddrFrom4([4]byte{240, 0, byte(n >> 8), byte(n)})
	}
	b.names[b.decoys[host]] = host
	return b.decoys[host]
}

// answerWith returns the answer for a host that has only one address, of IPv4.
func answerWith(query dnsmessage.Message, ip netip.Addr) []byte {
	m := dnsmessage.Message{Header: query.Header, Questions: query.Questions}
	m.Response, m.Authoritative, m.RecursionAvailable = true, true, true
	if q := m.Questions[0]; q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: 60}, Body: &dnsmessage.AResource{A: ip.As4()}}}
	}
	answer, _ := m.Pack() // the question was unpacked before
	return answer
}
