package docker

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/keeper"
	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Paths in a container that the keeper needs. All are mounted read-only.
const (
	keeperDir     = "/lockcheck"
	keeperProgram = keeperDir + "/program"
	keeperSocket  = keeperDir + "/socket"
	keeperLoader  = keeperDir + "/loader"
	keeperLibs    = keeperDir + "/lib"
)

// keeperSetup describes how this program runs as the first process of containers.
type keeperSetup struct {
	argv   []string          // arguments before the socket
	mounts map[string]string // by path in the container
}

// findKeeper returns an error if containers cannot have a keeper.
func findKeeper(ctx context.Context, here bool) (*keeperSetup, error) {
	if !here {
		return nil, errors.New("the engine is on another machine, so this program cannot be mounted into its containers")
	}
	if err := execstop.Available(); err != nil {
		return nil, err
	}
	return findSelf(ctx)
}

// findSelf finds the files with which this program runs in any image.
func findSelf(ctx context.Context) (*keeperSetup, error) {
	exe, err := ownFile()
	if err != nil {
		return nil, err
	}
	k := &keeperSetup{argv: []string{keeperProgram}, mounts: map[string]string{keeperProgram: exe}}
	libraries, err := librariesOf(ctx, exe)
	if err != nil || libraries == nil {
		return k, err
	}
	// This program is dynamically linked, and images may lack its libraries. So
	// containers get this machine's libraries and dynamic linker.
	k.argv = []string{keeperLoader, "--library-path", keeperLibs, keeperProgram}
	for i, library := range libraries {
		at := path.Join(keeperLibs, path.Base(library))
		if i == 0 {
			at = keeperLoader
		}
		if k.mounts[at], err = filepath.EvalSymlinks(library); err != nil {
			return nil, fmt.Errorf("find the libraries of this program: %w", err)
		}
	}
	return k, nil
}

// ownFile returns the path of this program, without links.
func ownFile() (string, error) {
	exe, err := os.Executable()
	if err == nil {
		exe, err = filepath.EvalSymlinks(exe)
	}
	if err != nil {
		return "", fmt.Errorf("find this program, to run it in containers: %w", err)
	}
	return exe, nil
}

// librariesOf returns the paths of a program's dynamic linker and then of its libraries, or nil for a static program.
func librariesOf(ctx context.Context, program string) ([]string, error) {
	loader, err := interpreter(program)
	if err != nil || loader == "" {
		return nil, err
	}
	list, err := servers.Output(ctx, exec.Command(loader, "--list", program))
	if err != nil {
		return nil, fmt.Errorf("find the libraries of this program, to mount them into containers: %w", err)
	}
	all := []string{loader}
	for line := range strings.Lines(list) {
		// libc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f0000000000)
		if f := strings.Fields(line); len(f) >= 3 && f[1] == "=>" && filepath.IsAbs(f[2]) {
			all = append(all, f[2])
		}
	}
	return all, nil
}

// interpreter returns the dynamic linker of a program, or "" if it has none.
func interpreter(program string) (string, error) {
	f, err := elf.Open(program)
	if err != nil {
		return "", fmt.Errorf("find out how this program is linked: %w", err)
	}
	defer f.Close()
	for _, p := range f.Progs {
		if p.Type != elf.PT_INTERP {
			continue
		}
		b, err := io.ReadAll(p.Open())
		if err != nil {
			return "", fmt.Errorf("find out how this program is linked: %w", err)
		}
		return strings.TrimRight(string(b), "\x00"), nil
	}
	return "", nil
}

// listen creates the socket that the container's keeper connects to.
func (c *serverContainer) listen() error {
	if c.image.keepers == nil {
		return nil
	}
	var err error
	c.listener, err = keeper.Listen(c.socket())
	return err
}

func (c *serverContainer) socket() string { return c.Dir + ".socket" }

// keeperLimit limits the wait for the keeper after its container has started.
const keeperLimit = 30 * time.Second

// meetKeeper returns the keeper, and starts the container if necessary.
func (c *serverContainer) meetKeeper(ctx context.Context) (*keeper.Keeper, error) {
	if k := c.keeper; k != nil {
		select {
		case <-k.Gone():
		default:
			return k, nil
		}
	}
	before, err := c.engine().Inspect(ctx, c.id)
	if err == nil {
		err = c.engine().Start(ctx, c.id)
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, keeperLimit, errors.New("it took too long"))
	defer cancel()
	living, ended := context.WithCancelCause(ctx)
	go func() {
		if status, err := c.engine().Wait(living, c.id); err == nil {
			var said strings.Builder
			_ = c.engine().Logs(ctx, c.id, before.State.FinishedAt, &said) // only needed for the message
			ended(fmt.Errorf("the container has ended with status %d: %s", status, strings.TrimSpace(said.String())))
		}
	}()
	k, err := c.listener.Accept(living)
	ended(nil)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	c.keeper = k
	c.mu.Unlock()
	return k, nil
}

// launchThroughKeeper starts the server in its container, as a child of the keeper.
func (c *serverContainer) launchThroughKeeper(ctx context.Context, log *os.File) (wait func() error, _ error) {
	k, err := c.meetKeeper(ctx)
	if err != nil {
		return nil, err
	}
	var patches []execstop.Portable
	if c.Patches != nil {
		if patches, err = c.Patches(c.Name); err != nil {
			return nil, err
		}
	}
	ended, err := k.Start(ctx, log, patches)
	if err != nil {
		return nil, err
	}
	return func() error { return <-ended }, nil
}

// killThroughKeeper ends the server, but not the container. It also resumes a paused
// container.
func (c *serverContainer) killThroughKeeper(ctx context.Context) error {
	d, err := c.engine().Inspect(ctx, c.id)
	if err != nil {
		return err
	}
	if d.State.Paused {
		// Kill the server before it can resume. If this user may not kill it, the keeper
		// does so below, after the container has resumed.
		pids, _ := c.childPIDs()
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
	k := c.keeper
	if err := k.Kill(); err != nil {
		select {
		case <-k.Gone(): // and so is everything in the container
		default:
			return err
		}
	}
	if d.State.Paused {
		_, err := c.engine().ContainerUnpause(ctx, c.id, client.ContainerUnpauseOptions{})
		return err
	}
	return nil
}

// childPIDs returns the server's processes: those of the container except the keeper.
func (c *serverContainer) childPIDs() ([]int, error) {
	c.mu.Lock()
	k := c.keeper
	c.mu.Unlock()
	if k == nil {
		return nil, nil
	}
	all, err := guard.Tree(k.PID())
	var pids []int
	for _, pid := range all {
		if pid != k.PID() {
			pids = append(pids, pid)
		}
	}
	return pids, err
}

// Close ends the keeper, if there is one, and removes its socket.
func (c *serverContainer) Close() error {
	if c.listener == nil {
		return nil
	}
	return errors.Join(c.endKeeper(), c.listener.Close())
}

// endKeeper ends the keeper and thus its container.
func (c *serverContainer) endKeeper() error {
	c.mu.Lock()
	k := c.keeper
	c.keeper = nil
	c.mu.Unlock()
	if k == nil {
		return nil
	}
	return k.Close()
}
