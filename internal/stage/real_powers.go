package stage

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/clock"
	"github.com/lockcheck/lockcheck/nemesis/disk"
	_ "github.com/lockcheck/lockcheck/nemesis/network" // registers its faults
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// powers are the means by which faults reach clients and servers, besides signals to their
// processes. A run sets up only the powers that its faults need.
type powers struct {
	network
	containers       servers.Containers // nil unless servers run in containers
	clientsContained bool               // clients run in containers too
	ownClocks        bool               // processes have their own clocks
	ownDisks         bool               // servers have their own disks
	interceptWrites  bool               // the disks intercept writes too, for faults that fill them
	losesPower       bool               // servers may lose power, so their disks record unsynced writes
	nodes            []string           // names of all client nodes and servers
	owners           *owners
	dataDir          string // has the data folder of each server, under its name

	mu     sync.Mutex
	clocks map[string]*clock.Control // by name of the node, as are the disks
	disks  map[string]*disk.Control
}

// newPowers sets up the powers that the scenario's faults need.
func newPowers(ctx context.Context, c Config, o *Real) (_ *powers, err error) {
	p := &powers{
		clocks: map[string]*clock.Control{}, disks: map[string]*disk.Control{}, nodes: c.nodeNames(),
		owners: newOwners(),
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.close())
		}
	}()
	needs, fills := neededPowers(c)
	p.clientsContained = o.ClientImage != ""
	examines := len(c.Scenario.Messages) > 0 || (c.Scenario.SingleFaults || len(c.Scenario.Moves) > 0) && o.Network != NetnsNetwork && !c.Serverless
	if examines || p.clientsContained { // containers reach the resource only through a proxy
		needs = append(needs, nemesis.Links)
	}
	// Containers have namespaces of their own.
	if o.Network == NetnsNetwork || o.Network == "" && !o.Containers && slices.Contains(needs, nemesis.Namespaces) {
		if p.namespaces, err = newNamespaces(); err != nil {
			return nil, err
		}
	}
	p.onlyWatches = !slices.Contains(needs, nemesis.Links) && p.namespaces == nil && c.watchesTraffic()
	if slices.Contains(needs, nemesis.Links) || p.onlyWatches {
		if p.mesh, err = proxy.NewMesh(); err != nil {
			return nil, err
		}
	}
	p.ownClocks = slices.Contains(needs, nemesis.Clock)
	p.ownDisks = slices.Contains(needs, nemesis.Disk)
	p.losesPower = slices.Contains(needs, nemesis.Power)
	p.interceptWrites = fills || p.losesPower
	if p.namespaces != nil && (p.mesh != nil || p.ownClocks || p.ownDisks) {
		return nil, record.Inconclusive(errors.New("clients and servers in network namespaces have no proxies, clocks or disks of their own, which some of these faults need: use --network proxy, or only faults on packets and processes"))
	}
	if !o.Containers {
		return p, nil
	}
	if p.containers, err = servers.NewContainers(ctx, servers.ContainerOptions{Versions: o.Versions}); err != nil {
		return nil, err
	}
	return p, p.contain()
}

// neededPowers returns the powers that a scenario's faults and triggers need, and whether a
// fault fills a disk. It ignores faults that are unavailable on this machine: their
// injection reports the error.
func neededPowers(c Config) (needs []string, fills bool) {
	for _, f := range c.Faults {
		fills = fills || f.With["full"] != ""
		if k, err := nemesis.Find(f.Fault); err == nil && (k.Available == nil || k.Available() == nil) {
			needs = append(needs, k.Needs...)
		}
	}
	for _, i := range c.Scenario.Nemesis {
		if i.Answers > 0 {
			needs = append(needs, nemesis.Links)
		}
	}
	return needs, fills
}

// start starts a process with its node's clock and disk.
func (p *powers) start(name string, cmd *exec.Cmd, server bool) error {
	if p.namespaces != nil {
		if err := p.namespaces.enter(name, cmd); err != nil {
			return err
		}
	}
	portable, err := p.patches(name, server)
	if err != nil {
		return err
	}
	patches := make([]execstop.Patch, len(portable))
	for i, patch := range portable {
		patches[i] = patch
	}
	return p.owners.start(name, cmd, func() error { return execstop.Start(cmd, execstop.Options{}, patches...) })
}

// patches returns the patches for the clock and the disk of a node, as needed. A restarted
// node keeps them.
func (p *powers) patches(name string, server bool) (patches []execstop.Portable, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ownClocks {
		c := p.clocks[name]
		if c == nil {
			if c, err = clock.New(); err != nil {
				return nil, err
			}
			p.clocks[name] = c
		}
		patches = append(patches, c)
	}
	if p.ownDisks && server {
		d := p.disks[name]
		if d == nil {
			o := disk.Options{Writes: p.interceptWrites}
			if p.losesPower && p.containers == nil {
				o.Data = filepath.Join(p.dataDir, name)
			}
			if d, err = disk.New(o); err != nil {
				return nil, err
			}
			p.disks[name] = d
		}
		patches = append(patches, d)
	}
	return patches, nil
}

// writeBack makes durable what the servers have written so far. Real servers have run for so long
// that the kernel has written their setup to the disk.
func (p *powers) writeBack() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, d := range p.disks {
		d.WriteBack()
	}
}

// serverOptions adds the hooks that the powers need.
func (p *powers) serverOptions(o servers.Options) servers.Options {
	if p.mesh != nil && !p.onlyWatches {
		o.Peer = p.peer
	}
	if p.mesh != nil {
		o.Announce = p.announce
	}
	o.LosesPower = p.losesPower
	if p.namespaces != nil {
		o.Host, o.Dial = p.namespaces.host, p.namespaces.dial
	}
	if p.mesh != nil || p.namespaces != nil || p.ownClocks || p.ownDisks {
		o.Start = func(name string, cmd *exec.Cmd) error { return p.start(name, cmd, true) }
	}
	if p.ownClocks || p.ownDisks {
		o.Patches = func(name string) ([]execstop.Portable, error) { return p.patches(name, true) }
	}
	return o
}

// endpoint returns the address at which this process reaches a server.
func (p *powers) endpoint(n *servers.Node) (backends.Endpoint, error) {
	e := n.Endpoint()
	if p.namespaces == nil {
		return e, nil
	}
	u, err := url.Parse(e.URL)
	if err != nil {
		return e, err
	}
	if a, err := netip.ParseAddr(u.Hostname()); err != nil || a.IsLoopback() {
		return e, nil // the server runs in this process
	}
	u.Host, err = p.namespaces.addressOutside(u.Host)
	e.URL = u.String()
	return e, err
}

// close releases the powers. All processes of the run must have ended.
func (p *powers) close() error {
	errs := []error{p.network.close()}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.clocks {
		errs = append(errs, c.Close())
	}
	for _, d := range p.disks {
		errs = append(errs, d.Close())
	}
	return errors.Join(errs...)
}

func (p *powers) clock(name string) *clock.Control {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.clocks[name]
}

func (p *powers) disk(name string) *disk.Control {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.disks[name]
}
