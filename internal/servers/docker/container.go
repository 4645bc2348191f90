package docker

import (
	"context"
	"fmt"
	"os"
	"sync"
	"syscall"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/keeper"
)

// serverContainer implements [servers.ServerContainer]. The server's data folder is a volume.
type serverContainer struct {
	servers.ContainerSpec
	image  *softwareImage
	id     string // "" until compose has created the container
	handle Container

	listener *keeper.Listener // for the keeper; nil if the container has none
	mu       sync.Mutex
	keeper   *keeper.Keeper // nil until the container has run; guarded by mu
}

// Create implements [servers.Containers].
func (c *Containers) Create(ctx context.Context, dir string, specs []servers.ContainerSpec) (created []servers.ServerContainer, _ error) {
	var all []*serverContainer
	for _, spec := range specs {
		image, err := c.contain(spec.Software)
		if err != nil {
			return created, err
		}
		x := &serverContainer{ContainerSpec: spec, image: image}
		x.handle = Container{run: c, name: x.name(), alias: spec.Name, server: x}
		if err := x.listen(); err != nil {
			return created, fmt.Errorf("set up %s: %w", spec.Name, err)
		}
		all, created = append(all, x), append(created, x)
	}
	return created, c.make(ctx, dir, all)
}

func (c *serverContainer) name() string { return c.image.project + "-" + c.Name }

func (c *serverContainer) engine() *Engine { return c.image.engine }

func (c *serverContainer) Handle() servers.Container { return &c.handle }

func (c *serverContainer) Push(ctx context.Context) error { return c.image.push(ctx, c.id, c.Dir) }

// Launch starts the server through the keeper. Without a keeper it starts the container itself.
func (c *serverContainer) Launch(ctx context.Context) (wait func() error, _ error) {
	log, err := os.OpenFile(c.Log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if c.listener != nil {
		defer log.Close()
		return c.launchThroughKeeper(ctx, log)
	}
	before, err := c.engine().Inspect(ctx, c.id)
	if err == nil {
		err = c.engine().Start(ctx, c.id)
	}
	if err != nil {
		log.Close()
		return nil, err
	}
	return func() error {
		defer log.Close()
		// Logs and Wait need no deadline: they return when the container ends, at the
		// latest when Close removes it. The log file already contains the output from
		// before this start.
		ctx := context.Background()
		_ = c.engine().Logs(ctx, c.id, before.State.FinishedAt, log)
		status, err := c.engine().Wait(ctx, c.id)
		switch {
		case err == nil && status > 128: // 128 + signal, as in a shell
			err = fmt.Errorf("signal: %v (exit status %d)", syscall.Signal(status-128), status)
		case err == nil:
			err = fmt.Errorf("exit status %d", status)
		}
		return err
	}, nil
}

func (c *serverContainer) Kill(ctx context.Context) error {
	if c.listener != nil {
		return c.killThroughKeeper(ctx)
	}
	return c.engine().Kill(ctx, c.id)
}

func (c *serverContainer) PIDs() ([]int, error) {
	if c.listener != nil {
		return c.childPIDs()
	}
	return c.handle.PIDs()
}

func (c *serverContainer) Remake(ctx context.Context) error {
	if c.listener != nil {
		if err := c.endKeeper(); err != nil {
			return err
		}
	}
	d, err := c.engine().Inspect(ctx, c.id)
	if err != nil {
		return err
	}
	ends := map[string]*network.EndpointSettings{}
	for name, end := range d.NetworkSettings.Networks {
		ends[name] = &network.EndpointSettings{IPAMConfig: end.IPAMConfig, Aliases: []string{c.Name}}
	}
	if err := c.engine().Remove(ctx, c.id); err != nil {
		return err
	}
	first := c.image.Network(servers.ClientsNetwork)
	created, err := c.engine().ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: c.name(), Config: d.Config, HostConfig: d.HostConfig,
		// Older engines accept only one network when they create a container.
		NetworkingConfig: &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{first: ends[first]}},
	})
	if err != nil {
		return err
	}
	c.id = created.ID
	delete(ends, first)
	for name, end := range ends {
		if _, err := c.engine().NetworkConnect(ctx, name, client.NetworkConnectOptions{Container: c.id, EndpointConfig: end}); err != nil {
			return err
		}
	}
	return nil
}
