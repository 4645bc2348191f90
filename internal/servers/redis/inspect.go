package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/address"
)

// MasterParameter is the parameter of a Sentinel's URL that names the primary.
const MasterParameter = "master_name"

// inspectLimit is how long a server of the user's may take to say what it is.
const inspectLimit = 3 * time.Second

// inspect refuses a Redis Cluster, and adds the servers that Sentinels watch. If a server does not
// answer or refuses the login, inspect returns it unchanged, and the clients report the error.
func inspect(ctx context.Context, given []backends.Endpoint) ([]backends.Endpoint, error) {
	var data []backends.Endpoint
	var sentinels []*address.URL
	for _, e := range given {
		u, err := address.Parse(e.URL)
		if err != nil {
			return nil, err
		}
		switch modeOf(ctx, u) {
		case "cluster":
			return nil, fmt.Errorf("%s belongs to a Redis Cluster. A running cluster cannot be tested, because it sends clients around lockcheck's proxies: leave out --endpoints, and let --backend %s start one", backends.RedactURL(e.URL), ClusterSoftware)
		case "sentinel":
			sentinels = append(sentinels, u)
		default:
			if rest, ok := strings.CutPrefix(e.URL, "valkey"); ok {
				e.URL = "redis" + rest // clients of Redis know only this scheme
			}
			data = append(data, e)
		}
	}
	if len(sentinels) == 0 {
		return data, nil
	}
	all, err := watchedBy(ctx, sentinels, data)
	if err != nil {
		return nil, fmt.Errorf("%s is a Sentinel: %w", sentinels[0].Hosts[0], err)
	}
	return all, nil
}

// modeOf returns "standalone", "cluster" or "sentinel", or "" if the server does not tell.
func modeOf(ctx context.Context, u *address.URL) (mode string) {
	if strings.Contains(u.Scheme, "sentinel") || u.Query.Has(MasterParameter) {
		return "sentinel"
	}
	_ = withAny(ctx, []*address.URL{u}, func(c conn) error { // after an error, mode is ""
		info, _ := c.fields("INFO", "server")
		if mode = cmp.Or(info["redis_mode"], info["server_mode"]); mode != "" {
			return nil
		}
		// INFO may be forbidden or renamed. Every user may send HELLO, but only Redis 6 and later have it.
		hello, err := ask[[]any](c, "HELLO", "2")
		mode = byName(hello)["mode"]
		return err
	})
	return mode
}

// withAny tries the hosts of the URLs in order. It connects to each and calls f, until f succeeds.
func withAny(ctx context.Context, urls []*address.URL, f func(conn) error) error {
	var errs []error
	for _, u := range urls {
		dial := new(net.Dialer).DialContext
		if u.AsksForTLS() {
			dial = (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: u.Query.Get("skip_verify") == "true"}}).DialContext
		}
		for _, h := range u.Hosts {
			ctx, cancel := context.WithTimeout(ctx, inspectLimit)
			err := withDialer(ctx, dial, h.Target(), func(c conn) error {
				if password, ok := u.User.Password(); ok {
					_ = c.do("AUTH", cmp.Or(u.User.Username(), "default"), password) // a Sentinel may need none
				}
				return f(c)
			})
			cancel()
			if err == nil {
				return nil
			}
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// watchedBy returns the primary, its replicas and the Sentinels. The primary and the replicas get
// the addresses that the Sentinels report. If data has a URL, they get its login.
func watchedBy(ctx context.Context, sentinels []*address.URL, data []backends.Endpoint) (all []backends.Endpoint, err error) {
	first := sentinels[0]
	var name string
	var hosts []string
	err = withAny(ctx, sentinels, func(c conn) (err error) {
		name, hosts, err = c.watched(cmp.Or(first.Query.Get(MasterParameter), first.Fragment()))
		return err
	})
	if err != nil {
		return nil, err
	}
	like := plainURL(first)
	like.Path = first.Path()
	if password := first.Query.Get("password"); password != "" {
		like.User = url.UserPassword(first.Query.Get("username"), password)
	}
	if len(data) > 0 {
		if like, err = url.Parse(data[0].URL); err != nil {
			return nil, errors.New("give each of its Redis servers a URL of its own, or leave them out")
		}
	}
	for _, like.Host = range hosts {
		all = append(all, backends.Endpoint{Software: "redis", URL: like.String()})
	}
	for _, u := range sentinels {
		one := plainURL(u)
		one.RawQuery = url.Values{MasterParameter: {name}}.Encode()
		for _, one.Host = range u.Addresses() {
			all = append(all, backends.Endpoint{Software: SentinelSoftware, URL: one.String(), Group: name})
		}
	}
	return all, nil
}

// plainURL returns a URL that every client knows, with only the login and the encryption of u.
func plainURL(u *address.URL) *url.URL {
	if u.AsksForTLS() {
		return &url.URL{Scheme: "rediss", User: u.User}
	}
	return &url.URL{Scheme: "redis", User: u.User}
}

// watched asks a Sentinel for the addresses of a primary and of its replicas that are up. wanted
// may be "" if it watches only one primary.
func (c conn) watched(wanted string) (name string, hosts []string, err error) {
	primaries, err := ask[[]any](c, "SENTINEL", "MASTERS")
	if err != nil {
		return "", nil, err
	}
	var names []string
	for _, p := range primaries {
		names = append(names, byName(p)["name"])
	}
	i := slices.Index(names, wanted)
	if wanted == "" && len(names) == 1 {
		i = 0
	} else if i < 0 {
		return "", nil, fmt.Errorf("it watches the primaries %q: choose one with ?%s=NAME", names, MasterParameter)
	}
	replicas, err := ask[[]any](c, "SENTINEL", "REPLICAS", names[i])
	for _, server := range append([]any{primaries[i]}, replicas...) {
		if s := byName(server); hosts == nil || !strings.Contains(s["flags"], "s_down") {
			hosts = append(hosts, net.JoinHostPort(s["ip"], s["port"]))
		}
	}
	return names[i], hosts, err
}
