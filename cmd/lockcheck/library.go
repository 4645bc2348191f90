package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/dependencies"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/runtimeenv"
)

// addLibrary adds --library to a command that has --client.
func addLibrary(c *cobra.Command, to *string) {
	c.Flags().StringVar(to, settings.LibraryField, "", "published library to install and test, as NAME[@VERSION]. 'lockcheck list libraries' shows the names")
	_ = c.RegisterFlagCompletionFunc(settings.LibraryField, cobra.FixedCompletions(library.Names(), cobra.ShellCompDirectiveNoFileComp))
}

// useLibrary installs the library of --library, if there is one, and sets the flags that were not given from its manifest.
func (a *app) useLibrary(c *cobra.Command) error {
	flag := c.Flag(settings.LibraryField)
	if !flag.Changed {
		return nil
	}
	if namesClient(c) {
		return usagef("--library brings its own client: leave out --client and --client-image, or --library")
	}
	l, err := library.Find(flag.Value.String())
	if err != nil {
		return usagef("--library: %w", err)
	}
	for _, name := range chosenBackends(c) {
		if err := l.CheckBackend(name); err != nil {
			return usagef("--backend: %w", err)
		}
	}
	client, err := a.install(c.Context(), l)
	if err != nil {
		return err
	}
	offerVariants(c, l.Variants)
	values := leaseFlags(l.TTL, l.Lease)
	values["client"] = asArray(client)
	values[settings.HooksField] = strings.Join(l.Hooks, ",")
	switch {
	case c.Flags().Changed(custom.Field), endpointsSuffice(c, l.Server != ""):
	case l.Server != "":
		values[custom.Field] = l.Server
	default:
		values["backend"] = l.Backends[0]
	}
	return errors.Join(flag.Value.Set(l.String()), setUnlessGiven(c, values))
}

// install returns the command of a library's adapter, and prepares the environment for that command.
// Even with --quiet, it says what it installs.
func (a *app) install(ctx context.Context, l library.Lock) ([]string, error) {
	client, err := a.installWithDrivers(ctx, l)
	switch {
	case ctx.Err() != nil:
		return nil, exitError{exitInterrupted, errors.New("interrupted")}
	case err != nil:
		return nil, environment(fmt.Errorf("library %v: %s", l, printableLines(err.Error())))
	}
	if err := runtimeenv.Apply(); err != nil { // only now, because the tools of the installation may need all options
		return nil, environment(err)
	}
	return client, nil
}

// installWithDrivers installs a library beside the drivers that the project in the working folder has for it.
// If the adapter does not work with those, it gets the drivers of its manifest.
func (a *app) installWithDrivers(ctx context.Context, l library.Lock) ([]string, error) {
	if len(l.With) == 0 {
		return l.Install(ctx, a.stderr)
	}
	packages, _ := dependencies.Read(".") // init reports the files that cannot be read
	own, drivers := packages.WithDrivers(l)
	if drivers == nil {
		return l.Install(ctx, a.stderr)
	}
	for _, d := range drivers {
		fmt.Fprintln(a.stderr, printableLines(fmt.Sprintf("using %s %s, as in %s", d.Package, d.Version, d.File)))
	}
	client, err := own.Install(ctx, a.stderr)
	if err == nil || ctx.Err() != nil {
		return client, err
	}
	fmt.Fprintf(a.stderr, "That failed, so lockcheck uses %s instead: %s\n", strings.Join(l.With, ", "), printableLines(err.Error()))
	return l.Install(ctx, a.stderr)
}

// reinstall gives a stored run of a library the adapter in this machine's cache.
func (a *app) reinstall(ctx context.Context, spec *run.Spec) error {
	if spec.Library == "" {
		return nil
	}
	l, err := library.Find(spec.Library)
	if err != nil {
		return usage(err)
	}
	client, err := a.install(ctx, l)
	_, ofVariant := spec.SplitClient()
	spec.Client = slices.Concat(client, ofVariant)
	return err
}
