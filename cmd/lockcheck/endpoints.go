package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// endpoints are the flags that name servers that the user runs.
type endpoints struct {
	urls        []string
	allowRemote bool
	warnings    func() io.Writer
}

func (e *endpoints) add(c *cobra.Command, usage string) {
	c.Flags().StringSliceVar(&e.urls, "endpoints", nil, usage)
	c.Flags().BoolVar(&e.allowRemote, "allow-remote", false, "accept --endpoints on other machines")
	e.warnings = c.ErrOrStderr
}

func (f *runFlags) addEndpoints(c *cobra.Command) {
	f.endpoints.add(c, "use these running servers: redis://, postgres://, http:// (etcd) or kubernetes:// (kubectl proxy). lockcheck may freeze clients and cut their connections, but never stops or changes these servers")
	for _, other := range []string{"bin", "nodes", "runtime", "versions"} {
		c.MarkFlagsMutuallyExclusive("endpoints", other)
	}
}

// resolveEndpoints parses the URLs as the servers of the only chosen backend.
func (f *runFlags) resolveEndpoints() error {
	if len(f.endpoints.urls) == 0 {
		return nil
	}
	if len(f.Backends) != 1 || f.Backends[0] == batch.All {
		return usagef("--endpoints needs exactly one --backend: the lock system that these servers belong to")
	}
	given, err := f.endpoints.parse()
	if err != nil {
		return err
	}
	b, err := backends.Find(f.Backends[0])
	if err != nil {
		return usage(err)
	}
	o := backends.Options{}
	if slices.Contains(b.Nodes, len(given)) {
		o.Nodes = len(given)
	}
	if f.Servers, err = run.NameServers(b, o, given); err != nil {
		return usagef("--endpoints: %w", err)
	}
	return nil
}

// parse parses the URLs. It warns of what happens to servers on other machines.
func (e *endpoints) parse() ([]backends.Endpoint, error) {
	var all []backends.Endpoint
	for i, s := range rejoin(e.urls) {
		u, software, err := servers.ParseURL(s)
		if err != nil {
			return nil, usagef("--endpoints %s: %w", backends.RedactURL(s), err)
		}
		if strings.Contains(s, backends.Redaction) {
			return nil, usagef("--endpoints %s: replace %s, which hides the password in commands and reports, with the password; or use lockcheck replay RUNDIR, which knows it", s, backends.Redaction)
		}
		if !stage.IsLoopback(u.Hostname()) {
			if !e.allowRemote {
				return nil, usagef("--endpoints %s is on another machine: add --allow-remote if its locks may be tested", backends.RedactURL(s))
			}
			fmt.Fprintf(e.warnings(), "%s is on another machine. lockcheck uses only locks and tables whose names begin with \"lockcheck\" there.\n", u.Host)
		}
		all = append(all, backends.Endpoint{Name: fmt.Sprintf("%s-%d", software, i+1), Software: software, URL: s})
	}
	return all, nil
}

// rejoin undoes the split of the flag's value at commas inside a password.
func rejoin(parts []string) (urls []string) {
	start := 0 // position of the last URL with a scheme
	for _, part := range parts {
		urls = append(urls, part)
		if strings.Contains(part, "://") {
			start = len(urls) - 1
		} else if strings.Contains(part, "@") {
			urls = append(urls[:start], strings.Join(urls[start:], ","))
		}
	}
	return urls
}
