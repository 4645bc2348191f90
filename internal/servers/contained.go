package servers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
)

// contained is a server in a container. Its data folder is prepared on this
// machine and copied into the container, at the same path.
type contained struct {
	program Program
	image   SiteImage
	box     ServerContainer // nil until the container is created
	dir     string
	stale   bool // the prepared files have changed since they were copied
	ran     bool // the server has run and has data
	lives
}

func (c *contained) url() string { return c.program.URL() }

// start copies the server's files into the container, if necessary, and starts it.
func (c *contained) start(ctx context.Context) error {
	name := c.node.Name()
	if _, err := os.Stat(c.dir); errors.Is(err, os.ErrNotExist) {
		if c.ran {
			if err := c.box.Remake(ctx); err != nil {
				return fmt.Errorf("replace the container of %s: %w", name, err)
			}
		}
		if err := c.program.Prepare(ctx, c.ran); err != nil {
			return errors.Join(fmt.Errorf("prepare %s: %w", name, err), c.wipe())
		}
		c.stale = true
	}
	if c.stale {
		if err := c.box.Push(ctx); err != nil {
			return fmt.Errorf("prepare %s: %w", name, err)
		}
		c.stale = false
	}
	c.ran = true
	wait, err := c.box.Launch(ctx)
	if err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	l := c.begin(nil)
	go func() { c.end(l, wait()) }()
	err = c.serve(ctx, l, func(ctx context.Context) error { return c.program.Ready(ctx, 0) })
	if err != nil && !errors.Is(err, errDied) {
		err = errors.Join(err, c.kill(context.WithoutCancel(ctx)))
	}
	return err
}

func (c *contained) kill(ctx context.Context) error {
	return c.lives.kill(ctx, func(*life) error { return c.box.Kill(ctx) })
}

// wipe removes the prepared files. The next start creates a new container with an
// empty volume.
func (c *contained) wipe() error { return os.RemoveAll(c.dir) }

// pids returns the processes of the container on this machine.
func (c *contained) pids() ([]int, error) {
	if !c.runs() {
		return nil, nil
	}
	return c.box.PIDs()
}

// Image returns the image that the server runs from and its digest, or "" if the
// server does not run in a container.
func (n *Node) Image(ctx context.Context) (string, error) {
	if n.container == nil {
		return "", nil
	}
	digest, err := n.container.image.Digest(ctx)
	return n.container.image.Name() + " " + digest, err
}

// Container returns the server's container, or nil if it has none.
func (n *Node) Container() Container {
	if n.container == nil {
		return nil
	}
	return n.container.box.Handle()
}

// free releases what this machine holds for the server's container, if it has one.
func (n *Node) free() error {
	if n.container == nil || n.container.box == nil {
		return nil
	}
	return n.container.box.Close()
}

// placeInContainers completes a site whose servers are containers.
func (l *Local) placeInContainers(ctx context.Context, sw Software, s *Site) error {
	installed := sw.Installed()
	image, err := l.options.Containers.Image(ctx, sw.Name)
	if err != nil {
		return fmt.Errorf("set up %s: %w", s.Servers[0].Name, err)
	}
	s.Image, s.Host = image, image.Host
	for _, server := range s.Servers {
		if _, err := image.Host(server.Name); err != nil { // assigns the addresses, in order
			return err
		}
	}
	if !image.Published() {
		next := 0
		s.Port = func() (int, error) {
			next++
			return sw.Ports[(next-1)%len(sw.Ports)], nil
		}
	}
	where := installed.Program + " in " + image.Name()
	s.Bin, err = Cached(l.cache, where, func() (Binary, error) {
		out, err := image.Run(ctx, exec.Command(installed.Program, installed.versionArgument()), "")
		if err != nil {
			return Binary{}, err
		}
		v, err := installed.versionIn(out, where)
		return Binary{Path: installed.Program, Version: v}, err
	})
	return err
}

// layOut sets up all groups, starting with those that others need, and creates
// their containers.
func (l *Local) layOut(ctx context.Context, groups [][]*Node) error {
	if err := l.checkOrder(groups); err != nil {
		return err
	}
	waiting := groups
	for len(waiting) > 0 {
		var later [][]*Node
		for _, g := range waiting {
			if l.blocked(g) {
				later = append(later, g)
				continue
			}
			if err := l.setUp(ctx, g); err != nil {
				return err
			}
		}
		if len(later) == len(waiting) {
			return fmt.Errorf("%s cannot be set up, because a server that it needs is not set up", waiting[0][0].Name())
		}
		waiting = later
	}
	return l.createContainers(ctx, slices.Concat(groups...))
}

// blocked reports whether a server of the group needs one that is not set up yet.
func (l *Local) blocked(group []*Node) bool {
	for _, n := range group {
		for _, name := range n.needs() {
			if needed, err := l.node(name); err != nil || needed.instance == nil {
				return true
			}
		}
	}
	return false
}

// createContainers creates the containers of those nodes that run in one.
func (l *Local) createContainers(ctx context.Context, nodes []*Node) error {
	nodes = slices.DeleteFunc(nodes, func(n *Node) bool { return n.container == nil })
	if len(nodes) == 0 {
		return nil
	}
	specs := make([]ContainerSpec, len(nodes))
	for i, n := range nodes {
		specs[i] = ContainerSpec{
			Name: n.Name(), Software: n.Software(), Program: n.program, Dir: n.container.dir, Log: n.log,
			Runs: n.container.runs, Patches: l.options.Patches,
		}
	}
	boxes, err := l.options.Containers.Create(ctx, l.options.Dir, specs)
	for i, box := range boxes {
		nodes[i].container.box = box
	}
	return err
}

// removeContainers removes all containers, and releases what this machine holds for them.
func (l *Local) removeContainers(ctx context.Context) error {
	if l.options.Containers == nil {
		return nil
	}
	err := l.options.Containers.Close(ctx)
	for _, n := range l.nodes {
		err = errors.Join(err, n.free())
	}
	return err
}
