// Package announce rewrites the addresses that Redis servers and Sentinels tell their clients, so that each
// client finds its own proxies there.
//
// A reply has an address wherever a server's port stands beside its host: within a text, as in MOVED and
// +switch-master, or as values of a list, as in CLUSTER SLOTS and SENTINEL MASTERS. A number alone never changes.
package announce

import (
	"bytes"
	"net"
	"regexp"
	"slices"
	"strings"
)

// Routes maps the addresses of servers to those at which one client reaches them.
type Routes struct {
	lookup func(address string) (string, bool)
	hosts  []string
	inText *regexp.Regexp
}

// NewRoutes returns the routes to servers on some hosts. lookup takes and returns HOST:PORT, and reports false
// for an address that must stay.
func NewRoutes(hosts []string, lookup func(address string) (string, bool)) *Routes {
	var quoted []string
	for _, host := range hosts {
		quoted = append(quoted, regexp.QuoteMeta(host))
	}
	inText := regexp.MustCompile(`\b(` + strings.Join(quoted, "|") + `)(:| |,port=|\r\nmaster_port:)(\d+)\b`)
	return &Routes{lookup: lookup, hosts: hosts, inText: inText}
}

// portDistances say where a list has the port, seen from its host: next to it, or in a neighbouring field.
var portDistances = []int{1, 2, -2}

// rewrite replaces the addresses among the tokens of one reply.
func (r *Routes) rewrite(tokens []token) {
	for i := range tokens {
		t := &tokens[i]
		if !r.hasHost(t.text) {
			continue
		}
		t.replace(r.inText.ReplaceAllFunc(t.text, r.rewriteMatch))
		for _, distance := range portDistances {
			at := i + distance
			if at < 0 || at >= len(tokens) {
				continue
			}
			if host, port, ok := r.route(t.text, tokens[at].text); ok {
				t.replace([]byte(host))
				tokens[at].replace([]byte(port))
				replaceEndpoint(tokens[i+1:], host)
				break
			}
		}
	}
}

// replaceEndpoint takes the tokens after a rewritten host. In CLUSTER SHARDS, the next field names the
// server again, by its address or by its host name, and clients connect there.
func replaceEndpoint(after []token, host string) {
	if len(after) >= 2 && string(after[0].text) == "endpoint" && len(after[1].text) > 0 {
		after[1].replace([]byte(host))
	}
}

func (r *Routes) hasHost(text []byte) bool {
	return slices.ContainsFunc(r.hosts, func(host string) bool { return bytes.Contains(text, []byte(host)) })
}

func (r *Routes) rewriteMatch(match []byte) []byte {
	parts := r.inText.FindSubmatch(match)
	if parts == nil { // a host such as ::1 has its word boundary outside the match
		return match
	}
	host, port, ok := r.route(parts[1], parts[3])
	if !ok {
		return match
	}
	return []byte(host + string(parts[2]) + port)
}

func (r *Routes) route(host, port []byte) (newHost, newPort string, ok bool) {
	address, ok := r.lookup(net.JoinHostPort(string(host), string(port)))
	if !ok {
		return "", "", false
	}
	newHost, newPort, err := net.SplitHostPort(address)
	return newHost, newPort, err == nil
}
