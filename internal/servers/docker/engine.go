package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// Engine is a connection to a container engine: Docker, or one with the same API,
// such as Podman. It adds to Docker's client one call where that needs several, the same
// behaviour on Podman, and advice in errors. Its methods may be called concurrently.
type Engine struct {
	*client.Client
	endpoint
	Version string // "20.10.24"
	OS      string // operating system of its containers: "linux"
	Arch    string // their processor, as Go names it
	Podman  bool
	host    string // name or address of its machine; "" if it is this one
}

// ErrNone means that no engine answers.
var ErrNone = errors.New("no container engine answers")

// Connect connects to the engine that the docker command uses: the one at DOCKER_HOST, or else that of the current context.
// The error wraps [ErrNone] if the engine does not answer. The caller must close the engine.
func Connect(ctx context.Context) (*Engine, error) {
	chosen, err := findEndpoint(ctx, struct{}{})
	if err != nil {
		return nil, err
	}
	at := chosen.Address
	if _, err := client.ParseHostURL(at); err != nil {
		return nil, fmt.Errorf("DOCKER_HOST: %w", err)
	}
	c, err := chosen.client()
	if err != nil {
		return nil, fmt.Errorf("connect to the engine at %s: %w", at, err)
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	v, err := c.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w at %s (start one, or set DOCKER_HOST to its address): %w", ErrNone, at, err), c.Close())
	}
	e := &Engine{Client: c, endpoint: chosen, Version: v.Version, OS: v.Os, Arch: v.Arch}
	for _, component := range v.Components {
		e.Podman = e.Podman || strings.HasPrefix(component.Name, "Podman")
	}
	if !home.Away() {
		e.host = machineOf(at)
	}
	return e, nil
}

// machineOf returns the host in an engine's address, or "" for this machine. ssh to this machine may lead into a virtual one.
func machineOf(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "unix" || u.Scheme != "ssh" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()) {
		return ""
	}
	return u.Hostname()
}

// Host returns the name of the engine's machine, or "" if it is this one.
func (e *Engine) Host() string { return e.host }

// Here reports whether containers run on this machine's kernel, so that their
// addresses are reachable and their processes visible. It is false for an
// engine in a virtual machine, as on macOS, even though its socket is here.
func (e *Engine) Here() bool { return e.host == "" && runtime.GOOS == "linux" }

// Labelled returns the filter for objects with a label, "name" or "name=value".
func Labelled(label string) client.Filters { return client.Filters{}.Add("label", label) }

// Inspect returns the details of a container, given by name or id.
func (e *Engine) Inspect(ctx context.Context, id string) (container.InspectResponse, error) {
	found, err := e.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err == nil && found.Container.State == nil {
		err = fmt.Errorf("the engine does not report the state of container %s", id)
	}
	return found.Container, err
}

// ErrPortTaken means that a port to be published for a container is taken on the
// engine's machine.
var ErrPortTaken = errors.New("a port that a container needs is taken on the engine's machine")

// Start starts a container. The error wraps [ErrPortTaken] if a port is taken.
func (e *Engine) Start(ctx context.Context, id string) error {
	_, err := e.ContainerStart(ctx, id, client.ContainerStartOptions{})
	if err != nil && (strings.Contains(err.Error(), "port is already allocated") || strings.Contains(err.Error(), "address already in use")) {
		return fmt.Errorf("%w (run again to use other ports): %w", ErrPortTaken, err)
	}
	return err
}

// Kill kills all processes of a container with SIGKILL, even if paused, and
// returns when they are gone. It does nothing if the container is not running.
func (e *Engine) Kill(ctx context.Context, id string) error {
	c, err := e.Inspect(ctx, id)
	if err != nil {
		return err
	}
	if c.State.Paused {
		// Podman does not kill frozen processes. If this fails, so does the kill.
		_, _ = e.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	}
	if _, err := e.ContainerKill(ctx, id, client.ContainerKillOptions{}); err != nil && !errdefs.IsConflict(err) {
		return err
	}
	_, err = e.Wait(ctx, id)
	return err
}

// Wait waits until a container has stopped, and returns its exit status.
func (e *Engine) Wait(ctx context.Context, id string) (int, error) {
	wait := e.ContainerWait(ctx, id, client.ContainerWaitOptions{})
	select {
	case end := <-wait.Result:
		if end.Error != nil && end.Error.Message != "" {
			return 0, errors.New(end.Error.Message)
		}
		return int(end.StatusCode), nil
	case err := <-wait.Error:
		return 0, err
	}
}

// removalPoll is the interval for checking whether a container is gone.
const removalPoll = 10 * time.Millisecond

// Remove kills and removes a container with its anonymous volumes, and returns when it is
// gone. It returns nil if the container does not exist.
func (e *Engine) Remove(ctx context.Context, id string) error {
	_, err := e.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	// If another client is already removing the container, wait until it is gone: its
	// networks stay in use until then.
	for err != nil && strings.Contains(err.Error(), "already in progress") {
		select {
		case <-time.After(removalPoll):
		case <-ctx.Done():
			return fmt.Errorf("container %s is still being removed: %w", id, context.Cause(ctx))
		}
		if _, gone := e.Inspect(ctx, id); gone != nil {
			err = gone
		}
	}
	return Existing(err)
}

// Existing returns err, or nil if err says that the object does not exist.
func Existing(err error) error {
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}

// Logs copies a container's standard output and error to w until the container ends. It
// starts with the output written at the time since, which is in the engine's format.
func (e *Engine) Logs(ctx context.Context, id, since string, w io.Writer) error {
	if strings.HasPrefix(since, "0001-") {
		since = "" // how the engine says "never"
	}
	log, err := e.ContainerLogs(ctx, id, client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Follow: true, Since: since})
	if err != nil {
		return err
	}
	defer log.Close()
	_, err = stdcopy.StdCopy(w, w, log)
	return err
}

// PIDs returns the ids of a container's processes on the engine's machine, or none if the
// container is not running.
func (e *Engine) PIDs(ctx context.Context, id string) ([]int, error) {
	top, err := e.ContainerTop(ctx, id, client.ContainerTopOptions{})
	if err != nil {
		// If the container is not running, the error depends on the engine. So look at
		// the state.
		if c, inspectErr := e.Inspect(ctx, id); inspectErr == nil && !c.State.Running {
			return nil, nil
		}
		return nil, err
	}
	column := slices.Index(top.Titles, "PID")
	var pids []int
	for _, p := range top.Processes {
		if column < 0 || column >= len(p) {
			return nil, fmt.Errorf("the engine lists processes without their ids: %v", top.Titles)
		}
		pid, err := strconv.Atoi(p[column])
		if err != nil {
			return nil, fmt.Errorf("the engine lists a process with the id %q", p[column])
		}
		pids = append(pids, pid)
	}
	return pids, nil
}

// Obtain pulls an image unless the engine has it.
func (e *Engine) Obtain(ctx context.Context, name string) error {
	if _, err := e.ImageInspect(ctx, name); !errdefs.IsNotFound(err) {
		return err
	}
	answer, err := e.ImagePull(ctx, name, client.ImagePullOptions{})
	if err == nil {
		err = answer.Wait(ctx)
	}
	if err != nil {
		return fmt.Errorf("the engine does not have the image %s and cannot pull it (load it with docker load, choose another, or use --runtime local): %w", name, err)
	}
	return nil
}
