package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/project"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

func namesServers(c *cobra.Command) bool {
	return slices.ContainsFunc([]string{"backend", custom.Field, "endpoints"}, c.Flags().Changed)
}

func namesClient(c *cobra.Command) bool {
	return c.Flags().Changed("client") || c.Flags().Changed("client-image")
}

// useLockIn is useLockHere, unless one of the arguments names a lockcheck.yaml. It returns the others.
func (a *app) useLockIn(c *cobra.Command, args []string, builtIn bool) ([]string, error) {
	i := slices.IndexFunc(args, namesTest)
	if i < 0 {
		return args, a.useLockHere(c, builtIn)
	}
	file, err := describedTest(args[i:])
	if err != nil {
		return nil, err
	} else if file.Program {
		return nil, usagef("%s describes a whole program: test it with lockcheck run %s", file.Path, shell.Quote(file.Path))
	}
	return slices.Concat(args[:i], args[i+1:]), a.useLock(c, file.Lock)
}

// namesTest reports whether an argument names a lockcheck.yaml. A built-in scenario goes before a
// folder of the same name.
func namesTest(arg string) bool {
	return project.Names(arg) && !isScenario(arg)
}

// useLockHere completes the flags of a command that also works without a lockcheck.yaml. Flags
// that name a whole lock mean the same in every folder: a library, servers with a client, or, if
// builtIn is true, a backend alone.
func (a *app) useLockHere(c *cobra.Command, builtIn bool) error {
	file, err := project.Here()
	switch {
	case namesOtherLibrary(c, file.Lock):
		return a.useLibrary(c)
	case c.Flags().Changed(settings.LibraryField):
		return a.useLock(c, file.Lock)
	case namesServers(c) && namesClient(c):
		client, _ := splitCommand(c.Flag("client").Value.String()) // the command reports a mistake
		return a.buildIfOf(c.Context(), file.Lock, client)
	case builtIn && c.Flags().Changed("backend"):
		if file.Lock != nil {
			fmt.Fprintf(a.stderr, "This tests lockcheck's own lock. To test the one in %s, leave out --backend.\n", file.Path)
		}
		return nil
	case err != nil:
		return usage(err)
	case file.Lock != nil:
		return a.useLock(c, file.Lock)
	case file.Program && builtIn && !namesClient(c):
		fmt.Fprintf(a.stderr, "This tests lockcheck's own lock. To test the program in %s, use lockcheck run without arguments.\n", file.Path)
	}
	return nil
}

// useLock builds or installs the client of a lock, and sets the flags that were not given from its file.
func (a *app) useLock(c *cobra.Command, l *project.Lock) error {
	if namesOtherLibrary(c, l) {
		return a.useLibrary(c)
	}
	values := leaseFlags(l.TTL, l.ProductionTTL)
	same := sameServers(c, l)
	if same && l.Nodes > 0 && !c.Flags().Changed("endpoints") {
		values["nodes"] = strconv.Itoa(l.Nodes)
	}
	switch {
	case !same, endpointsSuffice(c, l.Server != nil):
		// The flags say all that is needed about the servers.
	case l.Server != nil:
		values[custom.Field] = l.Path()
	case l.Backend != "":
		values["backend"] = l.Backend
	}
	if l.Library.Name != "" && !namesClient(c) {
		values[settings.LibraryField] = l.Library.String()
	} else {
		client, err := a.clientOf(c, l, same)
		if err != nil {
			return err
		}
		if client != nil {
			values["client"] = asArray(client)
		}
	}
	if variants, listed := l.Variants(); listed && !namesClient(c) { // their arguments are for the file's client
		offerVariants(c, variants)
	}
	if names, listed := l.Hooks(); listed && !namesClient(c) {
		values[settings.HooksField] = strings.Join(names, ",")
	}
	if err := setUnlessGiven(c, values); err != nil {
		return err
	}
	return a.useLibrary(c)
}

// namesOtherLibrary reports whether --library names a library that the lockcheck.yaml l does not. l may be nil.
// Versions are not compared, so the file's settings apply to any version of its library.
func namesOtherLibrary(c *cobra.Command, l *project.Lock) bool {
	flag := c.Flag(settings.LibraryField)
	if !flag.Changed {
		return false
	}
	named, err := library.Find(flag.Value.String())
	return err != nil || l == nil || named.Name != l.Library.Name
}

// leaseFlags returns the flags for the leases that are not 0.
func leaseFlags(requested, production time.Duration) map[string]string {
	values := map[string]string{}
	if requested > 0 {
		values["ttl"] = requested.String()
	}
	if production > 0 {
		values[settings.ProductionTTLField] = production.String()
	}
	return values
}

// setUnlessGiven sets flags to values. It skips a flag that is already set, or that the command lacks.
func setUnlessGiven(c *cobra.Command, values map[string]string) (err error) {
	for name, value := range values {
		if flag := c.Flag(name); flag != nil && !flag.Changed {
			err = errors.Join(err, c.Flags().Set(name, value))
		}
	}
	return err
}

// endpointsSuffice reports whether --endpoints alone chooses the servers, so that no default backend may be added.
func endpointsSuffice(c *cobra.Command, ownServer bool) bool {
	return c.Flags().Changed("endpoints") && (ownServer || c.Name() == "protocol-check")
}

// chosenBackends returns the values of --backend, or nil if the flag was not given.
func chosenBackends(c *cobra.Command) []string {
	if !c.Flags().Changed("backend") {
		return nil
	}
	value := c.Flag("backend").Value
	if list, ok := value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{value.String()}
}

// sameServers reports whether the flags choose no other kind of servers than the file does.
func sameServers(c *cobra.Command, l *project.Lock) bool {
	if c.Flags().Changed(custom.Field) {
		return l.Server != nil
	}
	chosen := chosenBackends(c)
	return chosen == nil || slices.Equal(chosen, []string{l.Backend})
}

// clientOf builds the file's client and returns its command, or nil if a flag names a client.
func (a *app) clientOf(c *cobra.Command, l *project.Lock, sameServers bool) ([]string, error) {
	if namesClient(c) {
		client, _ := splitCommand(c.Flag("client").Value.String()) // the command reports a mistake
		return nil, a.buildIfOf(c.Context(), l, client)
	}
	if !sameServers {
		client := run.JoinCommand(l.Secrets().HideArgs(l.Written()))
		return nil, usagef("the client in %s is meant for other servers than the flags name: change the file, or add --client %s", l.Path(), shell.Quote(client))
	}
	if err := a.build(c.Context(), l.Build); err != nil {
		return nil, err
	}
	client, err := l.Client(c.Context())
	if err != nil {
		return nil, environment(err)
	}
	return client, nil
}

// buildIfOf builds the client of a lock, which may be nil, if that is the given client. So a
// command that repeats a run tests the present source.
func (a *app) buildIfOf(ctx context.Context, l *project.Lock, client []string) error {
	if l == nil || !l.Builds(ctx, client) {
		return nil
	}
	return a.build(ctx, l.Build)
}

// buildProgram builds a program, which may be nil. An outpost leaves that to the user's machine.
func (a *app) buildProgram(ctx context.Context, c *program.Config) error {
	if c == nil || a.described != nil {
		return nil
	}
	return a.build(ctx, c.RunBuild)
}

// build runs the field build of a lock or a program, and gives its failure an exit status.
func (a *app) build(ctx context.Context, run func(ctx context.Context, progress, output io.Writer) error) error {
	progress := a.stderr
	if a.quiet {
		progress = io.Discard
	}
	switch err := run(ctx, progress, a.stderr); {
	case ctx.Err() != nil:
		return exitError{exitInterrupted, errors.New("interrupted")}
	case err != nil:
		return environment(err)
	}
	return nil
}

// asArray returns a command as a value of --client.
func asArray(command []string) string {
	text, _ := json.Marshal(command) // strings can always be encoded
	return string(text)
}

// describedTest returns the file that run uses if it has no scenario: the one in args, or that
// of the working folder. It describes a lock or a program.
func describedTest(args []string) (file project.File, err error) {
	if len(args) == 0 {
		file, err = project.Here()
	} else {
		file, err = project.Read(args[0])
	}
	switch {
	case err != nil:
		return file, usage(err)
	case file.Path == "":
		return file, usagef("which scenario? Try: lockcheck run gc-pause --backend redis (lockcheck list scenarios shows all). To test your own application or lock, begin with lockcheck init, which writes %s", settings.FileName)
	case file.Lock == nil && !file.Program:
		return file, usagef("%s does not say what to test: add the field %s, %s or %s, or name a scenario, as in lockcheck run ci", file.Path, settings.LibraryField, settings.ClientField, settings.ProgramField)
	}
	return file, nil
}
