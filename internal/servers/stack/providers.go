package stack

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/authority"
	"github.com/lockcheck/lockcheck/internal/servers/border"
	"github.com/lockcheck/lockcheck/internal/servers/entrance"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// apiHost is the name under which containers reach the stand-in for outside APIs.
const apiHost = "lockcheck-api"

// standInValues returns the placeholders of the stand-in, as a container needs them.
func standInValues() program.Values {
	values := program.MailValues(apiHost + ":1025")
	values[program.API] = "http://" + apiHost
	return values
}

// providers is the stand-in under the names of the services and hosts that it replaces.
type providers struct {
	authority *authority.Authority // nil if it replaces none

	reacting  sync.Mutex
	reactions map[caller]entrance.Reaction // the highest of each
}

// caller is a pod with a host that it calls.
type caller struct {
	*pod
	host string
}

// standInHosts returns the entries for the stand-in in /etc/hosts.
func (s *Stack) standInHosts() types.HostsList {
	hosts := types.HostsList{}
	for _, name := range append(s.source.ProviderNames(), apiHost) {
		if !strings.HasPrefix(name, "*") { // the border's name server knows the patterns
			hosts[name] = []string{s.fronts[apiHost].String()}
		}
	}
	return hosts
}

// openStandIn listens for the calls to providers, until a context ends.
func (s *Stack) openStandIn(ctx context.Context) (err error) {
	if s.reactions = map[caller]entrance.Reaction{}; s.source.ProviderNames() != nil {
		if s.authority, err = authority.New(); err != nil {
			return err
		}
	}
	if s.source.Mocks != nil {
		s.options.UseMocks(s.mockFor)
	}
	ports, mayBeMail := s.source.ProviderPorts()
	for _, port := range slices.AppendSeq(ports, maps.Keys(entrance.MailPorts)) {
		protocol, isMail := entrance.MailPorts[port]
		if !isMail && slices.Contains(mayBeMail, port) && !slices.Contains(border.WebPorts, uint16(port)) {
			protocol = entrance.Either
		}
		err = errors.Join(err, s.listen(apiHost, uint16(port), func(from netip.Addr, c *net.TCPConn) error {
			proxy, err := s.options.StandIn(s.copyAt(from))
			if err == nil {
				s.background.Go(func() { s.entranceFor(from).Serve(ctx, c, protocol, proxy) })
			}
			return err
		}))
	}
	return err
}

func (s *Stack) entranceFor(from netip.Addr) entrance.Entrance {
	all := s.allPods()
	i := slices.IndexFunc(all, func(p *pod) bool { return p.address == from })
	if s.authority == nil {
		return entrance.Entrance{}
	}
	p := s.pods[s.source.Subject] // it has the stand-in's own address too
	if i >= 0 {
		p = all[i]
	}
	return entrance.Entrance{
		Certify: func(host string) (*tls.Certificate, error) {
			if host == "" {
				return s.authority.Certify(append(s.source.ProviderNames(), apiHost)...)
			}
			return s.authority.Certify(host)
		},
		Tell: func(host string, r entrance.Reaction) {
			s.reacting.Lock()
			defer s.reacting.Unlock()
			c := caller{p, cmp.Or(host, "{api}")}
			s.reactions[c] = max(s.reactions[c], r)
		},
	}
}

// Refusal returns an error if a copy has refused the certificate of the stand-in, or has hung up on all that it
// has got for a host. It counts the calls of any container that has done so as unseen.
func (s *Stack) Refusal() (err error) {
	s.reacting.Lock()
	defer s.reacting.Unlock()
	for c, reaction := range s.reactions {
		if reaction == entrance.Accepted {
			continue
		}
		const advice = "let its client trust the system's authorities, or the file " + authorityFile + ", or give it an address with http://"
		if s.copyAt(c.address) != "" {
			err = fmt.Errorf("the service %s refuses the certificate with which {api} answers for %s: %s", c.service, c.host, advice)
		}
		s.images.Outside.Add(Unseen{c.service, c.host, "which have failed, because it refuses the certificate of {api}: " + advice, true})
	}
	return err
}

// mockFor returns the address of the mock for a host, or nil. It waits until that mock has opened its port.
func (s *Stack) mockFor(ctx context.Context, host string) (*url.URL, error) {
	for _, fits := range []func(program.Mock) bool{
		func(m program.Mock) bool {
			return slices.ContainsFunc(s.source.NamesOf(m), func(name string) bool { return border.Matches(name, host) })
		},
		func(m program.Mock) bool { return m.For == "" },
	} {
		if i := slices.IndexFunc(s.source.Mocks, fits); i >= 0 {
			return s.locate(ctx, *s.source.Mocks[i].URL)
		}
	}
	return nil, nil
}

func (s *Stack) locate(ctx context.Context, mock url.URL) (*url.URL, error) {
	p, isSecure := s.pods[mock.Hostname()], func(port int) bool { return port == 443 || port == 8443 }
	for more := true; more; more = sleep.For(ctx, poll) {
		open := map[int]netip.AddrPort{}
		for _, at := range reachable(p.pid, p.address) {
			open[int(at.Port())] = at
		}
		port, _ := strconv.Atoi(cmp.Or(mock.Port(), map[string]string{"http": "80", "https": "443"}[mock.Scheme])) // 0 if the user has named none
		if ports := slices.Sorted(maps.Keys(open)); port == 0 && ports != nil {
			only, several := compose.OnlyPort(ports)
			if port = cmp.Or(only, ports[0]); several != nil {
				return nil, fmt.Errorf("%s has the ports %v: choose one, as in --api-mock %s:%d", p.owner, ports, p.service, port)
			}
		}
		if at, ok := open[port]; ok {
			if mock.Host = at.String(); mock.Scheme == "" && isSecure(port) {
				mock.Scheme = "https"
			}
			mock.Scheme = cmp.Or(mock.Scheme, "http")
			return &mock, nil
		}
	}
	return nil, fmt.Errorf("%s has not opened its port", p.owner)
}
