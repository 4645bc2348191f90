package stack

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers/border"
	"github.com/lockcheck/lockcheck/internal/sys/sockets"
)

// escapes keeps the first connection that ends the test, because it leaves the project or goes around the proxies.
type escapes struct{ first atomic.Pointer[error] }

// isClosed reports whether calls to the web are blocked too. Recorded requests may reach any provider, which the user may not expect.
func (s *Stack) isClosed() bool { return s.images.config.Records() }

// confines is isClosed for one pod. A user who names a request does not expect the calls of a worker either.
func (s *Stack) confines(p *pod) bool { return s.isClosed() || s.source.IsWorker(p.service) }

// passages returns the ways out that the user has allowed.
func (s *Stack) passages() (all []border.Passage) {
	for _, text := range s.images.config.Allowed {
		host, _ := program.ParseHost(text) // Config.Check reports the error
		ports := border.WebPorts
		if host.Port != 0 {
			ports = []uint16{uint16(host.Port)}
		}
		for _, port := range ports {
			all = append(all, border.Passage{Host: host.Name, Port: port})
		}
	}
	return all
}

// rulesFor returns the rules for a pod with some networks.
func (s *Stack) rulesFor(p *pod, networks []netip.Prefix) border.Rules {
	r := border.Rules{Inside: networks, Unused: s.unused, Closed: s.confines(p), Allowed: s.passages(), StandIn: s.fronts[apiHost], Resolves: !s.source.ServesNames(p.service)}
	r.Replaced = slices.DeleteFunc(s.source.ProviderNames(), func(name string) bool { return slices.Contains(s.source.HostNames(p.service), name) })
	for _, name := range s.source.ServiceNames() {
		r.Services = append(r.Services, s.source.HostNames(name)...)
	}
	r.Services = append(r.Services, "*."+s.engine.Name+"_*") // the engine also knows each name with that of a network
	return r
}

// Escape collects the calls that have left the project, or have tried to. It returns an inconclusive error if one of
// them may have been meant for a database.
func (s *Stack) Escape() error { return s.collect(false) }

// collect implements Escape. When it is too late to end the test, such a call counts as unseen instead.
func (s *Stack) collect(isLate bool) error {
	for _, p := range s.allPods() {
		if p.holder == nil {
			continue // it has not started
		}
		calls, err := p.holder.Calls()
		if err != nil {
			s.noteEscape("the calls of %s are not known: %v", p.owner, err)
		}
		for _, c := range calls {
			if host, fate := s.fateOf(p, c); fate != "" || isLate {
				s.images.Outside.Add(Unseen{p.service, host, cmp.Or(fate, "which is outside the project and may be a database"), s.source.Roles[p.service] != compose.OneShot})
			} else {
				s.noteEscape("%s connects to %s, which is outside the project and may be a database with real data. "+
					"Point it to a service of the compose file, or to {api}", p.owner, host)
			}
		}
	}
	if err := s.first.Load(); err != nil {
		return *err
	}
	return nil
}

// fateOf names the host of a call, and says what has become of that call. fate is "" if the call ends the test.
func (s *Stack) fateOf(p *pod, c border.Call) (host, fate string) {
	isWeb := c.Port == 0 || slices.Contains(border.WebPorts, c.Port)
	if host = cmp.Or(c.Host, c.Address.String()); !isWeb {
		host = fmt.Sprint(host, ":", c.Port)
	}
	advice := "answer them with --api " + host
	if c.Host == "" {
		advice = "send them to {api} with --env"
	}
	switch {
	case s.confines(p) && c.Blocked && !c.Allowed && !p.hasExit:
		return host, "which are blocked: " + advice
	case s.confines(p) && c.Blocked && !c.Allowed:
		return host, "which are blocked: " + advice + ", or let them out with --allow-host " + host
	case c.Address == s.unused:
		return fmt.Sprintf("port %d of this machine", c.Port), ""
	case !isWeb && !c.Allowed:
		return host, ""
	case c.Blocked || !p.hasExit:
		return host, "which find no way out of the project: " + advice
	}
	return host, "which go out of the project, and may do so in each story: " + advice
}

// Bypass is like Escape, but first looks whether a copy has a connection to a server that passes no proxy.
func (s *Stack) Bypass(name string) error {
	for _, x := range sockets.Of(s.copies[name].pid) {
		for _, server := range s.Servers {
			if _, accepted := s.copies[name].opened.Load(x.Local.Port()); x.Listens {
				s.copies[name].opened.Store(x.Local.Port(), true) // an accepted connection can outlive its listener
			} else if !accepted && slices.Contains(server.addresses, x.Remote.Addr()) {
				s.noteEscape("a replica goes around the proxies: it has got the address of %s from DNS or another server, and not from /etc/hosts", server.Service)
			}
		}
	}
	return s.Escape()
}

func (e *escapes) noteEscape(format string, args ...any) {
	e.first.CompareAndSwap(nil, new(record.Inconclusive(fmt.Errorf(format, args...))))
}
