package run

import (
	"net/url"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/verdict"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// watchesTraffic reports whether the user's clients reach the servers through proxies even if
// no fault needs that. Their traffic is the proof that they use these servers. A proxy changes
// the host in a URL, so it is left out where that can matter, as for a certificate.
func watchesTraffic(spec Spec) bool {
	return spec.ExternalClient() && !serverless(spec) && !slices.ContainsFunc(spec.Servers, func(s backends.Endpoint) bool {
		u, err := url.Parse(s.URL)
		if err != nil || u.Port() == "" || isRemote(s) {
			return true
		}
		encrypted := slices.Contains([]string{"rediss", "https", "tls"}, u.Scheme) || u.Query().Has("tls") || u.Query().Get("sslmode") == "verify-full"
		return encrypted && u.Hostname() != "127.0.0.1"
	})
}

// watchTraffic starts to count what each client sends to the lock's servers. The returned
// function records the result.
func (r *record) watchTraffic() (report func()) {
	switch {
	case len(r.servers) == 0 || serverless(r.options.Spec):
		return func() {}
	case r.powers.mesh == nil && !r.options.ExternalClient():
		return func() {} // the backend's own client knows no other servers
	case r.powers.mesh == nil:
		remark(r.events, "the traffic passes no proxy, so nothing shows that the clients use these servers")
		return func() {}
	}
	// What clients send while they connect does not count. But one of several servers may then tell
	// them the direct addresses of the others, which does no harm unless faults need the proxies.
	var before map[string]int64
	if len(r.servers) == 1 || !r.powers.onlyWatches {
		before = r.sent()
	}
	return func() {
		sent := r.sent()
		for name, n := range before {
			sent[name] -= n
		}
		note(r.events, history.Event{F: verdict.TrafficEvent, Value: encode(sent)})
	}
}

// sent returns how many bytes each client has sent to the lock's servers.
func (r *record) sent() map[string]int64 {
	sent := map[string]int64{}
	for _, name := range r.scenario.Clients {
		for _, server := range r.servers {
			stats, _ := r.powers.mesh.Stats(proxy.Link{Source: name, Target: server}) // a missing link carried nothing
			sent[name] += stats.Up.Passed
		}
	}
	return sent
}
