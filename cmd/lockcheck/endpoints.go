package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/endpoints"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
)

// endpointFlags are the flags that name servers that the user runs.
type endpointFlags struct {
	urls        []string
	allowRemote bool
	warnings    func() io.Writer
}

func (e *endpointFlags) add(c *cobra.Command, usage string) {
	c.Flags().StringSliceVar(&e.urls, "endpoints", nil, usage)
	c.Flags().BoolVar(&e.allowRemote, "allow-remote", false, "allow URLs in --endpoints that point to other machines")
	e.warnings = c.ErrOrStderr
}

func (f *runFlags) addEndpoints(c *cobra.Command) {
	f.endpoints.add(c, "URLs of running servers to test on, so that lockcheck starts none. lockcheck may pause clients and disturb their connections, but it never stops or changes these servers. If lockcheck has no backend for your kind of server, give --client and leave out --backend")
	for _, other := range []string{"bin", "nodes", "runtime", "versions", custom.Field, custom.URLFlag} {
		c.MarkFlagsMutuallyExclusive("endpoints", other)
	}
}

// resolveEndpoints parses the URLs as the servers of the only chosen backend, or of the user's client.
func (f *runFlags) resolveEndpoints() error {
	if len(f.endpoints.urls) == 0 {
		return nil
	}
	if len(f.Backends) == 0 && f.client != "" {
		f.Backends = []string{custom.Name}
	}
	if len(f.Backends) != 1 || f.Backends[0] == scenario.All {
		return usagef("--endpoints needs exactly one --backend: the lock system that these servers belong to. If lockcheck has no backend for them, leave out --backend and give --client")
	}
	b, err := backends.Find(f.Backends[0])
	if err != nil {
		return usage(err)
	}
	given, err := f.endpoints.find()
	if err != nil {
		return err
	}
	if f.Servers, err = endpoints.Name(b, given); err != nil {
		return usagef("--endpoints: %w", err)
	}
	return nil
}

// find returns the servers behind the URLs. It warns of what happens to servers on other machines.
func (e *endpointFlags) find() ([]backends.Endpoint, error) {
	all, err := endpoints.Find(context.Background(), endpoints.Rejoin(e.urls), func(host string) error {
		if !e.allowRemote {
			return fmt.Errorf("%s is on another machine: add --allow-remote if its locks may be tested", host)
		}
		fmt.Fprintf(e.warnings(), "%s is on another machine. lockcheck uses only locks and tables whose names begin with \"lockcheck\" there.\n", host)
		return nil
	})
	if err != nil {
		return nil, usagef("--endpoints %w", err)
	}
	return all, nil
}
