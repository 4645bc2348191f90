package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"

	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/home"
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
	sign, err := e.Foreign(ctx)
	if sign != "" {
		return fmt.Errorf("the engine at %s %s, so this process cannot reach its containers: test the compose file with lockcheck program", e.Address, sign)
	}
	return err
}

// Fetch copies a file or a folder of the user's machine to a path of this process, which must be an outpost's.
// The copy has the owners and the modes that the engine would show in a mount.
func (p *Project) Fetch(ctx context.Context, from, to string) error {
	about, err := p.Info(ctx, client.InfoOptions{})
	if err != nil {
		return err
	}
	user, err := usersID(struct{}{})
	if err != nil {
		return err
	}
	return home.Fetch(ctx, from, to, func(h *tar.Header) {
		if isRootless(about.Info) && h.Uid == user {
			h.Uid, h.Gid = 0, 0
		}
		if isDesktop(about.Info) { // it lets any user in a container use them, but MySQL ignores a file that anybody may write
			if h.Mode |= (h.Mode >> 6 & 0o5) * 0o11; h.Typeflag == tar.TypeDir {
				h.Mode |= 0o777
			}
		}
	})
}

var usersID = home.Func(ownID)

func ownID(struct{}) (int, error) { return os.Getuid(), nil }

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
