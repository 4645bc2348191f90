// Package endpoints turns the URLs of servers that the user runs into the servers of a backend.
package endpoints

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
)

// Rejoin undoes the split of a list of URLs at the commas inside a URL, in its password or between
// its hosts.
func Rejoin(parts []string) (urls []string) {
	for _, part := range parts {
		if len(urls) == 0 || address.IsURL(strings.TrimSpace(part)) {
			urls = append(urls, strings.TrimSpace(part))
		} else if part != "" {
			urls[len(urls)-1] += "," + part
		}
	}
	return urls
}

// Find returns the servers that clients reach with some URLs. It may connect to them, and may learn
// of more servers. It calls admit for each host on another machine, before it connects there.
func Find(ctx context.Context, urls []string, admit func(host string) error) ([]backends.Endpoint, error) {
	var all []backends.Endpoint
	admitted := map[string]bool{}
	check := func(text string) (*address.URL, error) {
		u, err := address.Parse(text)
		for i := 0; err == nil && i < len(u.Hosts); i++ {
			if h := u.Hosts[i]; !h.IsLocal() && !admitted[h.Target()] {
				admitted[h.Target()], err = true, admit(h.Target())
			}
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", backends.RedactURL(text), err)
		}
		return u, nil
	}
	for _, text := range urls {
		if strings.Contains(text, backends.Redaction) {
			return nil, fmt.Errorf("%s: replace %s, which hides the password in commands and reports, with the password; or use lockcheck replay RUNDIR, which knows it", backends.RedactURL(text), backends.Redaction)
		}
		u, err := check(text)
		if err != nil {
			return nil, err
		}
		e := backends.Endpoint{Software: custom.Name, URL: u.Scheme + text[len(u.Scheme):]}
		if s, ok := servers.ForScheme(u.Scheme); ok {
			e.Software = s.Name
		}
		all = append(all, e)
	}
	all, err := inspect(ctx, all)
	for i := 0; err == nil && i < len(all); i++ {
		_, err = check(all[i].URL)
		all[i].Name = fmt.Sprintf("%s-%d", all[i].Software, i+1)
	}
	return all, err
}

// inspect calls Software.Inspect, if all servers have the same software and it has that function.
func inspect(ctx context.Context, all []backends.Endpoint) ([]backends.Endpoint, error) {
	s, err := servers.Lookup(all[0].Software)
	if err != nil || s.Inspect == nil || len(kinds(softwareOf(all))) > 1 {
		return all, err
	}
	return s.Inspect(ctx, all)
}

func softwareOf(all []backends.Endpoint) (names []string) {
	for _, e := range all {
		names = append(names, e.Software)
	}
	return names
}

// kinds returns the names of software without their consecutive repeats.
func kinds(names []string) []string { return slices.Compact(slices.Clone(names)) }

// Name gives the endpoints the names of the backend's servers, in order, so that scenarios can
// refer to them. It returns an error if they do not match the servers that the backend needs.
func Name(b backends.Backend, given []backends.Endpoint) ([]backends.Endpoint, error) {
	if b.Name == custom.Name {
		return rename(given, custom.Nodes(len(given), nil)), nil
	}
	if b.Servers == nil {
		return nil, fmt.Errorf("backend %s has no servers", b.Name)
	}
	if err := checkEncryption(given); err != nil {
		return nil, err
	}
	wanted := visible(b, 0)
	if len(b.Nodes) > 0 || len(given) < len(wanted) && software(wanted[0].Software).Fronts == "" {
		given = oneForEachHost(given)
	}
	if slices.Contains(b.Nodes, len(given)) {
		wanted = visible(b, len(given))
	}
	var needs []string
	for _, w := range wanted {
		needs = append(needs, w.Software)
	}
	has := softwareOf(given)
	onlyPooler := len(has) == 1 && software(needs[0]).Fronts == has[0] // clients do not need the server behind it
	withSentinels := len(b.Nodes) == 0 && software(needs[len(needs)-1]).Promotes
	switch {
	case slices.EqualFunc(needs, has, speaks), onlyPooler:
		return rename(given, wanted), nil
	case withSentinels && slices.Equal(kinds(needs), kinds(has)): // there may be any number of each kind
		return given, nil
	}
	if slices.Contains(has, custom.Name) {
		return nil, fmt.Errorf("want a URL of a %s server for the backend %s; to test another kind of server, leave out --backend and give your own --client", needs[0], b.Name)
	}
	return nil, fmt.Errorf("backend %s needs the servers %s, in this order; got %s", b.Name, strings.Join(needs, ", "), strings.Join(has, ", "))
}

// visible returns the servers of a backend that clients use.
func visible(b backends.Backend, nodes int) []backends.Server {
	return slices.DeleteFunc(slices.Clone(b.Servers(backends.Options{Nodes: nodes})), func(s backends.Server) bool { return s.Hidden })
}

func software(name string) servers.Software {
	s, _ := servers.Lookup(name) // unknown software has no relatives
	return s
}

// speaks reports whether the needed software uses the same URLs as the other.
func speaks(needed, other string) bool {
	s := software(needed)
	return slices.Contains([]string{needed, s.Fronts, s.StandbyOf}, other) || len(s.Schemes) > 0 && slices.Contains(software(other).Schemes, s.Schemes[0])
}

func rename(given []backends.Endpoint, as []backends.Server) []backends.Endpoint {
	named := slices.Clone(given)
	for i := range named {
		named[i].Name, named[i].Software = as[i].Name, as[i].Software
	}
	return named
}

// oneForEachHost splits the endpoints whose URLs have several hosts.
func oneForEachHost(given []backends.Endpoint) (all []backends.Endpoint) {
	for _, e := range given {
		urls := []string{e.URL}
		if u, err := address.Parse(e.URL); err == nil && len(u.Hosts) > 1 {
			urls = u.Each()
		}
		for _, e.URL = range urls {
			all = append(all, e)
		}
	}
	return all
}

// checkEncryption returns an error if only some URLs ask for TLS. Client libraries apply the
// settings of one URL to all servers.
func checkEncryption(given []backends.Endpoint) error {
	asks := map[bool]bool{}
	for _, e := range given {
		u, err := address.Parse(e.URL)
		asks[err == nil && u.AsksForTLS()] = true
	}
	if len(asks) > 1 {
		return errors.New("only some of the URLs ask for TLS: ask for it in all of them, or in none")
	}
	return nil
}
