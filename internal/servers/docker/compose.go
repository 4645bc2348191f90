package docker

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/client"

	"go.yaml.in/yaml/v3"
	"golang.org/x/sync/errgroup"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/keeper"
)

// composeFile is the part of compose's format that a run needs.
type composeFile struct {
	Name     string                    `yaml:"name"`
	Services map[string]composeService `yaml:"services"`
	Networks map[string]composeNetwork `yaml:"networks"`
}

type composeService struct {
	Image         string                    `yaml:"image"`
	ContainerName string                    `yaml:"container_name"`
	Hostname      string                    `yaml:"hostname"`
	User          string                    `yaml:"user,omitempty"`
	Entrypoint    []string                  `yaml:"entrypoint,flow"`
	Command       []string                  `yaml:"command,flow"`
	Environment   []string                  `yaml:"environment,omitempty,flow"`
	Volumes       []composeVolume           `yaml:"volumes"`
	SecurityOpt   []string                  `yaml:"security_opt,omitempty,flow"`
	Ports         []string                  `yaml:"ports,omitempty,flow"`
	Networks      map[string]composeAddress `yaml:"networks"`
	Labels        map[string]string         `yaml:"labels"`
}

// composeVolume is a file or folder of this machine. Without a source it is an
// anonymous volume, which is removed with the container.
type composeVolume struct {
	Type     string `yaml:"type"`
	Source   string `yaml:"source,omitempty"`
	Target   string `yaml:"target"`
	ReadOnly bool   `yaml:"read_only,omitempty"`
}

type composeAddress struct {
	Address string `yaml:"ipv4_address"`
}

type composeNetwork struct {
	Labels map[string]string `yaml:"labels"`
	IPAM   struct {
		Config []composePool `yaml:"config"`
	} `yaml:"ipam"`
}

type composePool struct {
	Subnet  string `yaml:"subnet"`
	Range   string `yaml:"ip_range,omitempty"`
	Gateway string `yaml:"gateway"`
}

// newProject returns a unique name for a run.
func newProject() string {
	b := make([]byte, 4)
	_, _ = rand.Read(b) // never fails
	return "lockcheck-" + hex.EncodeToString(b)
}

// freePrefix picks a network that does not overlap with any in used. The choice is
// random, so that concurrent runs are unlikely to pick the same network.
func freePrefix(used []netip.Prefix) (netip.Prefix, bool) {
	all := netip.MustParsePrefix("198.18.0.0/15")
	count := 1 << (prefixBits - all.Bits())
	first := mathrand.IntN(count)
	base := all.Addr().As4()
	start := uint32(base[0])<<24 | uint32(base[1])<<16
	for i := range count {
		at := start + uint32((first+i)%count)<<(32-prefixBits)
		p := netip.PrefixFrom(netip.AddrFrom4([4]byte{byte(at >> 24), byte(at >> 16), byte(at >> 8), byte(at)}), prefixBits)
		free := true
		for _, u := range used {
			// A default route overlaps with everything.
			free = free && (u.Bits() == 0 || !u.Overlaps(p))
		}
		if free {
			return p, true
		}
	}
	return netip.Prefix{}, false
}

// network chooses the networks of the run before the first servers are set up.
func (c *Containers) network(ctx context.Context) error {
	if c.nets[0].IsValid() {
		return nil
	}
	return c.choosePrefixes(ctx)
}

// describe returns the input for compose.
func (c *Containers) describe(all []*serverContainer) (composeFile, error) {
	f := composeFile{Name: c.project, Services: map[string]composeService{}, Networks: map[string]composeNetwork{}}
	for _, which := range []string{servers.ClientsNetwork, servers.PeersNetwork} {
		p := c.prefix(which)
		n := composeNetwork{Labels: c.Labels()}
		upper := p.Addr().As4()
		upper[3] += 1 << (31 - prefixBits)
		pool := composePool{Subnet: p.String(), Gateway: c.Gateway(which)}
		if !c.engine.Podman { // Podman never assigns an address outside the range
			pool.Range = netip.PrefixFrom(netip.AddrFrom4(upper), prefixBits+1).String()
		}
		n.IPAM.Config = []composePool{pool}
		f.Networks[which] = n
	}
	for _, x := range all {
		cmd, err := x.Program.Command()
		if err != nil {
			return f, err
		}
		argv := append([]string{x.image.software.Program}, cmd.Args[1:]...)
		s := composeService{
			Image: x.image.ref, ContainerName: x.name(), Hostname: x.Name, User: x.image.software.Image.User,
			Entrypoint: escape(argv[:1]), Command: escape(argv[1:]), Environment: escape(cmd.Env),
			Volumes: []composeVolume{{Type: "volume", Target: x.Dir}},
			Networks: map[string]composeAddress{
				servers.ClientsNetwork: {c.Address(x.Name, servers.ClientsNetwork)},
				servers.PeersNetwork:   {c.Address(x.Name, servers.PeersNetwork)},
			},
			Labels: maps.Clone(c.Labels()),
		}
		if k := c.keepers; k != nil {
			s.Entrypoint, s.Command = escape(append(slices.Clone(k.argv), keeper.Role, keeperSocket)), escape(argv)
			s.Volumes = append(s.Volumes, composeVolume{Type: "bind", Source: escape([]string{x.socket()})[0], Target: keeperSocket})
			for _, at := range slices.Sorted(maps.Keys(k.mounts)) {
				s.Volumes = append(s.Volumes, composeVolume{Type: "bind", Source: escape([]string{k.mounts[at]})[0], Target: at, ReadOnly: true})
			}
			s.SecurityOpt = []string{"label=disable"} // files labelled by SELinux would be inaccessible
		}
		if c.Published() {
			for _, port := range x.Program.Listens() {
				s.Ports = append(s.Ports, fmt.Sprintf("%d:%d", port, port))
			}
		}
		f.Services[x.Name] = s
	}
	return f, nil
}

// escape escapes text so that compose sees no variables in it.
func escape(all []string) []string {
	escaped := make([]string, len(all))
	for i, s := range all {
		escaped[i] = strings.ReplaceAll(s, "$", "$$")
	}
	return escaped
}

// make creates containers through compose, without starting them.
func (c *Containers) make(ctx context.Context, dir string, all []*serverContainer) error {
	for _, x := range all {
		if err := c.engine.Obtain(ctx, x.image.ref); err != nil {
			return err
		}
	}
	f, err := c.describe(all)
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(f)
	if err != nil {
		return err
	}
	if c.file != "" {
		return errors.New("the containers of this run already exist: start all servers in one call")
	}
	c.file = filepath.Join(dir, "compose.yaml")
	if err := os.WriteFile(c.file, text, 0o600); err != nil {
		return fmt.Errorf("write: %w", err)
	}
	if _, err := servers.Output(ctx, c.compose("create", "--pull", "never")); err != nil {
		return fmt.Errorf("docker compose create (of %s): %w", c.file, err)
	}
	for _, x := range all {
		d, err := c.engine.Inspect(ctx, x.name())
		if err != nil {
			return err
		}
		x.id = d.ID
	}
	return nil
}

func (c *Containers) compose(args ...string) *exec.Cmd {
	return exec.Command("docker", append([]string{"compose", "--project-name", c.project, "--file", c.file}, args...)...)
}

// sweepLimit is how long to retry removals that failed at first.
const (
	sweepLimit    = 30 * time.Second
	sweepInterval = 200 * time.Millisecond // between two attempts
)

// Close implements [servers.Containers].
func (c *Containers) Close(ctx context.Context) error {
	errs := []error{c.remove(ctx), c.engine.Close()}
	for _, claim := range c.claims {
		errs = append(errs, claim.Close())
	}
	c.claims = nil
	return errors.Join(errs...)
}

// remove removes everything that the run has created in the engine. ctx limits the normal
// removal. If that fails, it keeps trying for sweepLimit, since nobody else would
// remove the rest.
func (c *Containers) remove(ctx context.Context) error {
	if c.file == "" {
		return nil
	}
	// Remove the clients first. compose does not know them, and cannot remove a network
	// while they are attached to it.
	err := c.removeClients(ctx)
	if err == nil {
		_, err = servers.Output(ctx, c.compose("down", "--volumes", "--timeout", "0"))
	}
	if err == nil {
		return nil
	}
	if swept := c.sweepOwn(ctx); swept != nil {
		return errors.Join(fmt.Errorf("docker compose down (of %s): %w", c.file, err), swept)
	}
	return nil
}

// sweepOwn removes everything with the labels of the run.
func (c *Containers) sweepOwn(ctx context.Context) error {
	return c.sweepPatiently(ctx, func(labels map[string]string) bool { return labels[runLabel] == c.project })
}

// sweepPatiently is sweep, but keeps trying for sweepLimit, even if ctx has ended.
func (c *Containers) sweepPatiently(ctx context.Context, chosen func(labels map[string]string) bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), sweepLimit)
	defer cancel()
	for {
		_, swept := sweep(ctx, c.engine, chosen)
		if swept == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w (run lockcheck cleanup to remove the rest)", swept)
		case <-time.After(sweepInterval): // a network may keep an endpoint slightly longer than its containers
		}
	}
}

// removeClients removes the containers of the run that compose does not know.
func (c *Containers) removeClients(ctx context.Context) error {
	all, err := c.engine.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: Labelled(runLabel + "=" + c.project)})
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, x := range all.Items {
		if _, ok := x.Labels["com.docker.compose.project"]; !ok {
			g.Go(func() error { return c.engine.Remove(ctx, x.ID) })
		}
	}
	return g.Wait()
}
