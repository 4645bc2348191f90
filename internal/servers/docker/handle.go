package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

// Container is the container of a server or a client, as faults see it. Its methods may be
// called concurrently.
type Container struct {
	run    *Containers
	name   string           // in the engine
	alias  string           // on its networks
	server *serverContainer // nil for a client

	mu   sync.Mutex
	left map[string]*network.EndpointSettings // the networks that it has left, by name
}

// Freeze freezes all processes with the cgroup freezer. It checks that the engine
// reports the container as paused and, if possible, that the kernel reports the
// processes as frozen. It returns a sentence that says what was reported.
func (x *Container) Freeze(ctx context.Context) (string, error) {
	if _, err := x.run.engine.ContainerPause(ctx, x.name, client.ContainerPauseOptions{}); err != nil {
		if strings.Contains(err.Error(), "cgroups not configured") {
			err = fmt.Errorf("%w (a rootless engine needs cgroup v2 and systemd for that; otherwise list the other faults with --faults)", err)
		}
		return "", err
	}
	d, err := x.run.engine.Inspect(ctx, x.name)
	if err != nil {
		return "", err
	}
	if !d.State.Paused {
		return "", fmt.Errorf("the engine says that container %s is %s, not paused", x.name, d.State.Status)
	}
	if x.run.Here() {
		state, err := freezer(d.State.Pid)
		if err == nil && state != frozen {
			err = fmt.Errorf("the freezer says that process %d is %s", d.State.Pid, state)
		}
		if err == nil {
			return fmt.Sprintf("container %s is paused: process %d is %s", x.name, d.State.Pid, state), nil
		}
		if !errors.Is(err, errNoFreezer) {
			return "", err
		}
	}
	return fmt.Sprintf("the engine says that container %s is paused", x.name), nil
}

// Thaw undoes Freeze. It does nothing if the container no longer runs.
func (x *Container) Thaw(ctx context.Context) (string, error) {
	d, err := x.run.engine.Inspect(ctx, x.name)
	if errdefs.IsNotFound(err) || err == nil && !d.State.Running {
		return fmt.Sprintf("container %s is gone", x.name), nil
	}
	if err == nil && d.State.Paused {
		_, err = x.run.engine.ContainerUnpause(ctx, x.name, client.ContainerUnpauseOptions{})
	}
	if err == nil {
		d, err = x.run.engine.Inspect(ctx, x.name)
	}
	if err != nil {
		return "", err
	}
	if x.server != nil && !x.server.Runs() {
		return fmt.Sprintf("the server in container %s is gone", x.name), nil
	}
	return fmt.Sprintf("container %s is %s", x.name, d.State.Status), nil
}

// Kill kills the container, as SIGKILL does, and returns when it is gone.
func (x *Container) Kill(ctx context.Context) error {
	return Existing(x.run.engine.Kill(ctx, x.name))
}

// Leave takes the container off ClientsNetwork or PeersNetwork, and checks that the engine
// reports it so.
func (x *Container) Leave(ctx context.Context, which string) (string, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	name := x.run.Network(which)
	end, err := x.endpoint(ctx, name)
	if err != nil || end == nil {
		return "", cmp.Or(err, fmt.Errorf("%s is not on the network %s", x.alias, which))
	}
	if x.left == nil {
		x.left = map[string]*network.EndpointSettings{}
	}
	x.left[name] = &network.EndpointSettings{IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: end.IPAddress}, Aliases: []string{x.alias}}
	if _, err := x.run.engine.NetworkDisconnect(ctx, name, client.NetworkDisconnectOptions{Container: x.name}); err != nil {
		return "", err
	}
	if end, err = x.endpoint(ctx, name); err != nil || end != nil {
		return "", cmp.Or(err, fmt.Errorf("the engine says that %s is still on the network %s", x.alias, which))
	}
	return fmt.Sprintf("container %s is off the network %s", x.name, name), nil
}

// Rejoin puts the container back on all networks that it left, at the same addresses.
func (x *Container) Rejoin(ctx context.Context) (string, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for name, end := range x.left {
		_, err := x.run.engine.NetworkConnect(ctx, name, client.NetworkConnectOptions{Container: x.name, EndpointConfig: end})
		if errdefs.IsNotFound(err) {
			return fmt.Sprintf("container %s is gone", x.name), nil
		}
		if err != nil {
			return "", err
		}
		delete(x.left, name)
	}
	return fmt.Sprintf("container %s is on its networks", x.name), nil
}

// endpoint returns the container's settings on a network, or nil if it is not on it.
func (x *Container) endpoint(ctx context.Context, name string) (*network.EndpointSettings, error) {
	d, err := x.run.engine.Inspect(ctx, x.name)
	if err != nil {
		return nil, err
	}
	return d.NetworkSettings.Networks[name], nil
}

// listLimit is how long the engine may take to list processes.
const listLimit = time.Minute

// PIDs returns the ids of the container's processes on this machine.
func (x *Container) PIDs() ([]int, error) {
	if !x.run.Here() {
		return nil, fmt.Errorf("%s runs on another machine: its processes cannot be seen from here", x.alias)
	}
	ctx, cancel := context.WithTimeout(context.Background(), listLimit)
	defer cancel()
	pids, err := x.run.engine.PIDs(ctx, x.name)
	return pids, Existing(err)
}
