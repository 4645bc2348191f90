package border

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

var address = netip.MustParseAddr

// lookUp returns the address of a host as a client gets it. The engine knows the names with "example", and that of db.
func lookUp(b *Border, host string) (ip netip.Addr) {
	m := dnsmessage.Message{Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName(host + "."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}}}
	query, _ := m.Pack()
	answer := b.resolve(query, func([]byte) []byte {
		switch {
		case strings.Contains(host, "example"):
			return answerWith(m, address("192.0.2.7"))
		case strings.HasPrefix(host, "db.") && !strings.HasSuffix(host, ".lan"):
			return answerWith(m, address("10.0.0.5"))
		}
		return nil
	})
	if m.Unpack(answer) == nil && len(m.Answers) > 0 {
		ip = netip.AddrFrom4(m.Answers[0].Body.(*dnsmessage.AResource).A)
	}
	return ip
}

func TestNamesAndPassages(t *testing.T) {
	for _, c := range []struct {
		closed     bool
		host, want string // the address, the opened passages, and the calls after one to that address
	}{
		{false, "pay.example.com", "192.0.2.7 [] [{pay.example.com 192.0.2.7 443 false false}]"},
		{false, "pay.offline.com", "invalid IP [] [{pay.offline.com invalid IP 0 true false}]"},
		{false, "Files.Stripe.com", "10.0.0.3 [] []"},
		{true, "pay.example.com", "240.0.0.1 [] [{pay.example.com 240.0.0.1 443 false false}]"},
		{true, "pay.offline.com", "240.0.0.1 [] [{pay.offline.com 240.0.0.1 443 false false}]"},
		{true, "eu.rates.example.com", "192.0.2.7 [192.0.2.7:443] [{eu.rates.example.com 192.0.2.7 443 false true}]"},
		{true, "db.internal", "10.0.0.5 [] []"},
		{true, "db.office.lan", "invalid IP [] []"},
		{true, "late", "invalid IP [] []"},
	} {
		var opened []netip.AddrPort
		b := newBorder(Rules{
			Inside: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")}, Closed: c.closed, Allowed: []Passage{{"*.rates.example.com", 443}},
			Services: []string{"db.internal"}, Replaced: []string{"*.stripe.com"}, StandIn: address("10.0.0.3"),
		}, func(to netip.AddrPort) error { opened = append(opened, to); return nil })
		const settings = "search office.lan\nnameserver 127.0.0.11\noptions ndots:0\n"
		if text, engine := b.redirect(settings); text != "nameserver 127.0.0.153\nsearch office.lan\noptions ndots:0\n" || engine != address("127.0.0.11") {
			t.Fatalf("got the settings %q before %v", text, engine)
		}
		ip := lookUp(b, c.host)
		for i := 0; i < 2 && ip.IsValid() && b.isOutside(ip); i++ {
			b.note(Call{Address: ip, Port: 443})
		}
		if got := fmt.Sprint(ip, opened, b.Calls()); got != c.want {
			t.Errorf("%s, closed %v: got %s, want %s", c.host, c.closed, got, c.want)
		}
	}
}
