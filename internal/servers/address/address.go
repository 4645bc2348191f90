// Package address finds out where the URL of a server really leads, and makes it lead elsewhere.
package address

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// URL is the address of a server, or of several servers with the same login and parameters.
type URL struct {
	Scheme string        // in lower case
	User   *url.Userinfo // nil for none
	Hosts  []Host        // never empty
	Query  url.Values

	login, path, fragment string   // as written, with their separators
	parameters            []string // as written, without those that name hosts
	inParameters          int      // how many of the last hosts the parameter addr names
}

// Host is one server of a URL.
type Host struct {
	Name string // host name or IP address, as the URL has it; for a Unix socket, its folder
	Port string
	IP   string // to connect to instead of the name, or ""
}

// String returns the name with the port.
func (h Host) String() string { return net.JoinHostPort(h.Name, h.Port) }

// Target returns what a client connects to: a host with its port, or the path of a Unix socket.
func (h Host) Target() string {
	if h.IsSocket() {
		return filepath.Join(h.Name, ".s.PGSQL."+h.Port)
	}
	return net.JoinHostPort(cmp.Or(h.IP, h.Name), h.Port)
}

// IsSocket reports whether the host is a Unix socket.
func (h Host) IsSocket() bool { return filepath.IsAbs(h.Name) }

// defaultPorts has the port that clients use if a URL names none.
var defaultPorts = map[string]string{
	"http": "80", "https": "443", "ws": "80", "wss": "443",
	"redis": "6379", "rediss": "6379", "valkey": "6379", "valkeys": "6379",
	"redis-sentinel": "26379", "redis+sentinel": "26379",
	"postgres": "5432", "postgresql": "5432", "mysql": "3306", "mariadb": "3306",
	"nats": "4222", "tls": "4222", "zookeeper": "2181", "kubernetes": "8001", "mongodb": "27017",
}

// parts matches the scheme, the login, the hosts, the path, the query and the fragment. Package url
// does not accept a list of hosts.
var parts = regexp.MustCompile(`(?s)^([A-Za-z][A-Za-z0-9+.-]*)://([^/?#]*@)?([^/?#]*)([^?#]*)(?:\?([^#]*))?(#.*)?$`)

// IsURL reports whether a text begins with a scheme.
func IsURL(text string) bool { return parts.MatchString(text) }

var errEscape = errors.New("it is not a valid URL: in a password, write characters such as / ? # % as %2F %3F %23 %25")

// Parse parses a URL as the clients of its scheme do. Its errors contain no part of a login.
func Parse(text string) (*URL, error) {
	m := parts.FindStringSubmatch(text)
	if m == nil {
		return nil, errors.New("want a URL such as redis://127.0.0.1:6379, postgres://user@127.0.0.1/db or tcp://127.0.0.1:8080")
	}
	u := &URL{Scheme: strings.ToLower(m[1]), login: m[2], path: m[4], fragment: m[6]}
	rest, err := url.Parse("x://" + u.login + "host" + u.path + "?" + m[5])
	if err != nil || strings.Contains(u.path+u.fragment, "@") && u.login == "" {
		return nil, errEscape
	}
	u.User, u.Query = rest.User, rest.Query()
	if m[5] != "" {
		u.parameters = strings.Split(m[5], "&")
	}
	for host := range strings.SplitSeq(m[3], ",") {
		u.Hosts = append(u.Hosts, splitHost(host))
	}
	switch u.Scheme {
	case "postgres", "postgresql":
		err = u.readPostgresHosts()
	case "redis", "rediss":
		for _, host := range u.take("addr") {
			u.Hosts = append(u.Hosts, splitHost(host))
			u.inParameters++
		}
	}
	for i := 0; err == nil && i < len(u.Hosts); i++ {
		err = u.Hosts[i].complete(u.Scheme)
	}
	if err != nil {
		return nil, err
	}
	return u, nil
}

func splitHost(text string) Host {
	name, port, err := net.SplitHostPort(text)
	if err != nil {
		name = strings.Trim(text, "[]")
	}
	if unescaped, err := url.PathUnescape(name); err == nil {
		name = unescaped
	}
	return Host{Name: name, Port: port}
}

var hostName = regexp.MustCompile(`^(?:[\pL\d_.-]+|[[:xdigit:].]*:[[:xdigit:]:.]+(?:%[\w.-]+)?)$`)

// complete adds the default port, and checks the host.
func (h *Host) complete(scheme string) error {
	h.Port = cmp.Or(h.Port, defaultPorts[scheme])
	switch port, err := strconv.ParseUint(h.Port, 10, 16); {
	case h.Name == "":
		return errors.New("it names no host: add one, such as 127.0.0.1")
	case !h.IsSocket() && !hostName.MatchString(h.Name):
		return errors.New("want a URL whose hosts are names or IP addresses")
	case h.Port == "":
		return fmt.Errorf("lockcheck knows no default port of %s://: write each host as HOST:PORT", scheme)
	case err != nil:
		return errors.New("a port is not a number up to 65535; in a password, write characters such as / ? # as %2F %3F %23")
	case port == 0:
		return errors.New("no server listens on port 0")
	}
	return nil
}

// take returns the values of a parameter, and leaves it out of the URLs that With returns.
func (u *URL) take(name string) []string {
	u.parameters = slices.DeleteFunc(u.parameters, func(p string) bool {
		key, _, _ := strings.Cut(p, "=")
		key, _ = url.QueryUnescape(key)
		return key == name
	})
	return u.Query[name]
}

// readPostgresHosts applies the parameters that take precedence over the hosts of a PostgreSQL URL,
// and the variables that stand in for missing ones.
func (u *URL) readPostgresHosts() error {
	var names, ports []string
	for _, h := range u.Hosts {
		names, ports = append(names, h.Name), append(ports, h.Port)
	}
	setting := func(name string, written []string) []string {
		if values := u.take(name); len(values) > 0 {
			return strings.Split(values[len(values)-1], ",")
		} else if strings.Join(written, "") != "" || name == "hostaddr" {
			return written
		}
		return strings.Split(os.Getenv("PG"+strings.ToUpper(name)), ",")
	}
	names, ports, ips := setting("host", names), setting("port", ports), setting("hostaddr", []string{""})
	if len(ports) != 1 && len(ports) != len(names) || ips[0] != "" && len(ips) != len(names) {
		return errors.New("it has different numbers of hosts and of ports or addresses")
	}
	u.Hosts = nil
	for i, name := range names {
		ip := ips[i%len(ips)]
		u.Hosts = append(u.Hosts, Host{Name: cmp.Or(name, ip), Port: ports[i%len(ports)], IP: ip})
	}
	return nil
}

// With returns the URL with other hosts, given as HOST:PORT, in place of all that it names.
func (u *URL) With(hosts ...string) string {
	parameters := slices.Clone(u.parameters)
	if len(hosts) == len(u.Hosts) {
		first := len(hosts) - u.inParameters
		for _, host := range hosts[first:] {
			parameters = append(parameters, "addr="+host)
		}
		hosts = hosts[:first]
	}
	query := ""
	if len(parameters) > 0 {
		query = "?" + strings.Join(parameters, "&")
	}
	return u.Scheme + "://" + u.login + strings.Join(hosts, ",") + u.path + query + u.fragment
}

// Path returns the path as it is written, with its first slash.
func (u *URL) Path() string { return u.path }

// Fragment returns what follows the #.
func (u *URL) Fragment() string { return strings.TrimPrefix(u.fragment, "#") }

// Addresses returns the hosts as HOST:PORT.
func (u *URL) Addresses() (all []string) {
	for _, h := range u.Hosts {
		all = append(all, h.String())
	}
	return all
}

// Each returns a URL for each of the hosts.
func (u *URL) Each() (all []string) {
	for _, h := range u.Hosts {
		all = append(all, u.With(net.JoinHostPort(cmp.Or(h.IP, h.Name), h.Port)))
	}
	return all
}

// IsTLSParameter reports whether the name of a parameter concerns encryption, such as tls or sslmode.
func IsTLSParameter(name string) bool {
	name = strings.ToLower(name)
	return strings.Contains(name, "tls") || strings.Contains(name, "ssl")
}

// AsksForTLS reports whether the URL demands encryption, by its scheme or by a parameter.
func (u *URL) AsksForTLS() bool {
	optional := []string{"false", "0", "no", "off", "disable", "disabled", "allow", "prefer", "preferred"}
	for name := range u.Query {
		if IsTLSParameter(name) && !slices.Contains(optional, strings.ToLower(u.Query.Get(name))) {
			return true
		}
	}
	return slices.Contains([]string{"https", "wss", "rediss", "valkeys", "tls"}, u.Scheme)
}
