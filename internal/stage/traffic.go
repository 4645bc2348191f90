package stage

import (
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// watchesTraffic reports whether the user's clients reach the servers through proxies even if
// no fault needs that. Their traffic is the proof that they use these servers. A proxy is left out
// if it would change the host in a URL where that can matter, as for a certificate.
func (c Config) watchesTraffic() bool {
	return c.ExternalClient && !c.Serverless && !slices.ContainsFunc(c.Given, func(s backends.Endpoint) bool {
		u, err := address.Parse(s.URL)
		return err != nil || !u.IsLocal() || u.AsksForTLS() && slices.ContainsFunc(u.Hosts, func(h address.Host) bool {
			_, keepsName := h.Loopback()
			return !keepsName
		})
	})
}

// watchTraffic starts to count what each client sends to the lock's servers. The returned
// function records the result.
func (s *Stage) watchTraffic() (report func()) {
	switch {
	case len(s.endpoints) == 0 || s.Serverless:
		return func() {}
	case s.net.mesh == nil && !s.ExternalClient:
		return func() {} // the backend's own client knows no other servers
	case s.net.mesh == nil:
		record.Remark(s.Events, "the traffic passes no proxy, so nothing shows that the clients use these servers")
		return func() {}
	}
	// What clients send while they connect does not count. But one of several servers may then tell
	// them the direct addresses of the others, which does no harm unless faults need the proxies.
	var before map[string]int64
	if len(s.endpoints) == 1 || !s.net.onlyWatches {
		before = s.sent()
	}
	return func() {
		sent := s.sent()
		for name, n := range before {
			sent[name] -= n
		}
		record.Note(s.Events, history.Event{F: record.TrafficEvent, Value: record.Encode(sent)})
	}
}

// sent returns how many bytes each client's node has sent to the lock's servers.
func (s *Stage) sent() map[string]int64 {
	sent := map[string]int64{}
	for _, name := range s.Scenario.Clients {
		for _, server := range s.endpoints {
			stats, _ := s.net.mesh.Stats(proxy.Link{Source: s.NodeOf(name), Target: server.Name}) // a missing link carried nothing
			sent[name] += stats.Up.Passed
		}
	}
	return sent
}

// CountAnswers counts how many servers have answered a client's request. It holds back the
// answer that completes the wanted number, and all later ones.
func (s *Stage) CountAnswers(who string, wanted int) (*proxy.Tally, error) {
	if s.net.mesh == nil {
		return nil, errors.New("responses are counted by proxies: use the network proxy")
	}
	var asked []string
	for _, l := range s.net.mesh.Links() {
		if l.Source == s.NodeOf(who) && slices.Contains(s.Servers(), l.Target) {
			asked = append(asked, l.Target)
		}
	}
	tally, err := s.net.mesh.Tally(s.NodeOf(who), asked, wanted)
	if err != nil {
		return nil, errors.Join(err, tally.End())
	}
	return tally, nil
}
