package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/present/summary"
	containers "github.com/lockcheck/lockcheck/internal/servers/docker"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/home"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// outpostRole is the role of the lockcheck that tests a compose file on the side of a foreign engine.
const outpostRole = "outpost"

func init() { selfexec.Register(outpostRole, runOutpost) }

// errand is a command that an outpost runs for the lockcheck on the user's machine.
type errand struct {
	Args    []string
	Config  *program.Config // complete and checked
	Out     string          // the folder for the results
	Read    string          // a further file or folder that the command reads, or ""
	Written string          // a further file that it writes, or ""
	Name    string          // by which the user starts lockcheck
	Version string
}

// moveToEngine runs a command in an outpost, if it tests a compose file on a foreign engine. If it has tried that, moved is
// true, and err ends the command.
func (a *app) moveToEngine(ctx context.Context, e errand) (moved bool, err error) {
	if home.Away() || e.Config == nil || !e.Config.Contained() {
		return false, nil
	}
	engine, err := containers.Connect(ctx)
	if err != nil {
		return false, nil // the test reports it, also in its files for continuous integration
	}
	defer engine.Close()
	sign, err := engine.Foreign(ctx)
	if sign == "" || err != nil {
		return false, nil
	}
	a.remark("The engine at %s %s, so lockcheck runs there.", engine.Address, sign)
	status, err := a.serveOutpost(ctx, e, engine.Arch)
	a.ciOpened = status != exitOK // the outpost has reported why
	if err != nil && ctx.Err() != nil {
		return true, exitError{exitInterrupted, fmt.Errorf("interrupted: %w", err)}
	} else if err != nil {
		return true, finally(status, environment(err))
	}
	return true, ended(status)
}

func (a *app) remark(format string, args ...any) {
	if !a.quiet {
		fmt.Fprintf(a.stderr, format+"\n", args...)
	}
}

func (a *app) serveOutpost(ctx context.Context, e errand, arch string) (status int, err error) {
	if e.Name, e.Version = os.Args[0], programVersion()+commit(); onPath("lockcheck") {
		e.Name = "lockcheck"
	}
	host := home.Host{Stdout: a.stdout, Stderr: a.stderr, Columns: terminal}
	if e.Config.Browse {
		host.Stdin = os.Stdin
	}
	if host.Task, err = json.Marshal(e); err != nil {
		return 0, err
	}
	dir, err := guard.TempDir()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, guard.RemoveDir(dir)) }()
	build, err := containers.LinuxBuild(ctx, arch, dir, func() { a.remark("Compiling lockcheck for linux/%s; the first time takes minutes.", arch) })
	if err != nil {
		return 0, err
	}
	outpost, err := containers.OpenOutpost(ctx, build, outpostRole, a.stderr)
	if err != nil {
		return 0, err
	}
	status, err = host.Serve(ctx, outpost.Link)
	return status, errors.Join(err, outpost.Close())
}

func onPath(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// runOutpost is the main function of an outpost.
func runOutpost([]string) int {
	link := struct {
		io.Reader
		io.WriteCloser
	}{os.Stdin, os.Stdout}
	os.Stdout = os.Stderr // nothing else may write to the link
	guest, err := home.Join(link)
	var e errand
	if err == nil {
		err = json.Unmarshal(guest.Task, &e)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "lockcheck:", err)
		return exitEnvironment
	}
	go func() { guest.Leave(e.run(guest)) }()
	<-guest.Lost
	// If the user's lockcheck was killed, this container and its volume stay until the next cleanup. The user's files must not.
	for _, path := range append(e.files(), os.TempDir()) {
		if whole, err := filepath.Abs(path); err == nil {
			_ = os.RemoveAll(whole) // nobody is left to read an error
		}
	}
	return exitOK
}

// files returns the paths that an outpost has of the user's machine.
func (e errand) files() []string {
	return slices.DeleteFunc([]string{e.Out, e.Read, e.Written}, func(path string) bool { return path == "" })
}

// run runs the command in an outpost, and returns its exit status.
func (e errand) run(guest *home.Guest) int {
	fail := func(status int, err error) int {
		fmt.Fprintln(guest.Stderr, "lockcheck:", printableLines(err.Error()))
		return exitStatus(finally(status, environment(err)))
	}
	if own := programVersion() + commit(); own != e.Version {
		return fail(exitOK, fmt.Errorf("this is version %s, but its build for the engine is version %s: install lockcheck again, with its files lockcheck-linux-*", e.Version, own))
	}
	ctx := context.Background()
	err := errors.Join(home.Mirror(ctx, filepath.Join(e.Out, summary.PageFile)), os.MkdirAll(filepath.Dir(e.Written), 0o700))
	if e.Read != "" {
		err = errors.Join(err, home.Mirror(ctx, e.Read))
	}
	if err != nil {
		return fail(exitOK, err)
	}
	os.Args[0] = e.Name
	a := &app{stdout: guest.Stdout, stderr: guest.Stderr, described: e.Config}
	status := a.execute(guest.Interrupted, e.Args)
	if err := errors.Join(home.Deliver(e.Out), home.Deliver(e.Written)); err != nil {
		return fail(status, err)
	}
	return status
}
