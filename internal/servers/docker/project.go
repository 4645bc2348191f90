package docker

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// Project is a compose project that the caller describes. Whatever has its labels is removed by Close, or by
// [Cleanup] if this process is killed.
type Project struct {
	*Engine
	Name   string // unique
	Labels map[string]string
	// Self is the command that runs this program in a container. It needs SelfMounts, which maps paths
	// in the container to host paths.
	Self       []string
	SelfMounts map[string]string

	run *Containers
}

// OpenProject connects to an engine whose containers this process can see and reach. The caller must close the result.
func OpenProject(ctx context.Context) (*Project, error) {
	c, err := open(ctx, servers.ContainerOptions{})
	if err != nil {
		return nil, err
	}
	var self *keeperSetup
	if err = checkNative(ctx, c.engine); err == nil {
		self, err = findSelf(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close(ctx))
	}
	return &Project{c.engine, c.project, c.Labels(), self.argv, self.mounts, c}, nil
}

func checkNative(ctx context.Context, e *Engine) error {
	about, err := e.Info(ctx, client.InfoOptions{})
	if err == nil && (!e.Here() || strings.Contains(about.Info.OperatingSystem, "Desktop") || slices.Contains(about.Info.SecurityOptions, "name=rootless")) {
		return fmt.Errorf("the engine at %s is remote, rootless or in a virtual machine, so lockcheck cannot reach its containers: "+
			"run lockcheck on a Linux machine with Docker Engine, or give it the program's command and --backend", e.DaemonHost())
	}
	return err
}

// Subnet returns a network that nothing else on this machine uses until Close.
func (p *Project) Subnet(ctx context.Context) (netip.Prefix, error) {
	err := p.run.network(ctx)
	return p.run.nets[0], err
}

// Container returns a container as faults see it.
func (p *Project) Container(name string) *Container {
	return &Container{run: p.run, name: name, alias: name}
}

// Close removes everything that has the project's labels.
func (p *Project) Close() error {
	return errors.Join(p.run.sweepOwn(context.Background()), p.run.Close(context.Background()))
}
