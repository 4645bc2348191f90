package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
)

func (a *app) doctorCommand() *cobra.Command {
	var asJSON bool
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Check which servers and faults are available on this machine",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			checks := servers.Doctor(c.Context())
			if asJSON {
				enc := json.NewEncoder(a.stdout)
				enc.SetIndent("", "  ")
				return enc.Encode(checks)
			}
			names, locks := backends.Names(), 0
			for _, name := range names {
				if b, err := backends.Find(name); err == nil && testable(b) == nil {
					locks++
				}
			}
			fmt.Fprintf(a.stdout, "%d of %d locks can be tested on this machine (lockcheck list backends).\n\n", locks, len(names))
			for _, check := range checks {
				a.diagnosis(check)
			}
			return nil
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return c
}

// testable returns an error if the lock cannot be tested on this machine. It builds no client.
func testable(b backends.Backend) error {
	if b.Obtainable != nil {
		if err := b.Obtainable(); err != nil {
			return err
		}
		b.Command = nil
	}
	return run.Spec{Backend: b}.Available()
}

// withInstallation adds how to install the missing server of one of these backends, if err says
// that a program is missing.
func withInstallation(err error, names ...string) error {
	if !errors.Is(err, exec.ErrNotFound) {
		return err
	}
	for _, name := range names {
		b, unknown := backends.Find(name)
		if unknown != nil || b.Servers == nil {
			continue
		}
		for _, s := range b.Servers(backends.Options{}) {
			_, missing := servers.Find(context.Background(), s.Software, "")
			if how := servers.HowToInstall(s.Software); missing != nil && how != "" {
				return fmt.Errorf("%w\ninstall it: %s", err, how)
			}
		}
	}
	return err
}

// diagnosis prints the result of one check.
func (a *app) diagnosis(c servers.Check) {
	if c.Found {
		fmt.Fprintf(a.stdout, "found    %-18s %s\n", c.Name, join(c.Version, c.Path))
		return
	}
	fmt.Fprintf(a.stdout, "missing  %-18s %s\n", c.Name, c.Problem)
	if c.Disables != "" {
		fmt.Fprintf(a.stdout, "           without it: %s\n", c.Disables)
	}
	if c.Install != "" {
		fmt.Fprintf(a.stdout, "           install it: %s\n", c.Install)
	}
}

func join(version, path string) string {
	switch {
	case version == "":
		return path
	case path == "":
		return version
	}
	return version + "  " + path
}
