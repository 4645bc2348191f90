// Package stack runs a team's compose file as a project of lockcheck's, which shares nothing with the team's own.
// The copies of one service reach the others under their usual names, but through the caller's proxies.
package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"sync"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/servers/keeper"
)

// Options say how the copies are connected.
type Options struct {
	Copies map[string]string // the service of each, by its name: the one under test, or a companion
	// StandIn returns the address at which a copy reaches the stand-in for outside APIs. from is as for Forward.
	StandIn func(from string) (address string, err error)
	// UseMocks gets a function that returns the address of the mock for a host, or nil. It is called only if there are mocks.
	UseMocks func(func(ctx context.Context, host string) (*url.URL, error))
	// Forward takes over a connection to a service that listens at address. from names a copy, or is "" for
	// another container. After an error, the stack closes the connection.
	Forward func(from, service, address string, c *net.TCPConn) error
}

// Stack is a running project. Its methods may be called concurrently, apart from Complete and Close.
type Stack struct {
	Servers []*Server

	workspace
	options  Options
	images   *Images
	source   *compose.Project
	project  *types.Project         // as Docker Compose gets it
	commands *types.Project         // as the user's shell commands get it
	layers   map[string]fs.FileInfo // the folder below each overlay
	pods     map[string]*pod        // by service
	copies   map[string]*pod
	started  []string
	patterns map[string]*pattern // by service, for those that run as copies

	subnet      netip.Prefix
	lastAddress netip.Addr
	unused      netip.Addr            // nothing answers there
	addresses   map[string]netip.Addr // the real address of each server
	fronts      map[string]netip.Addr // the address to which each service's name resolves in a copy; the relay listens there
	relay
	providers
	escapes

	cleanups   []func() error
	background sync.WaitGroup
}

// Start starts the services that do not depend on the one under test, and waits for those that it needs. The
// caller must close the result unless there is an error, which may have secrets.
func (i *Images) Start(ctx context.Context, o Options) (_ *Stack, err error) {
	s := &Stack{
		options: o, images: i, source: i.source, layers: map[string]fs.FileInfo{}, pods: map[string]*pod{}, copies: map[string]*pod{},
		patterns: map[string]*pattern{}, addresses: map[string]netip.Addr{}, fronts: map[string]netip.Addr{},
	}
	if s.workspace, err = openWorkspace(ctx); err != nil {
		return nil, err
	}
	for _, step := range []func(context.Context) error{s.isolate, s.startPods, s.installAuthority, s.startServers, s.startOthers} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(cmp.Or(s.Escape(), err), s.Close())
		}
	}
	return s, nil
}

func (s *Stack) allPods() []*pod {
	all := slices.Collect(maps.Values(s.pods))
	for _, p := range s.copies {
		if !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all
}

func (s *Stack) startPods(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, engineLimit)
	defer cancel()
	var names []string
	for _, p := range s.allPods() {
		names = append(names, p.name)
	}
	sockets := map[string]*keeper.Listener{}
	for _, name := range append(s.source.With(compose.UnderTest, compose.Companion), names...) {
		l, err := keeper.Listen(s.socketOf(name))
		if err != nil {
			return err
		}
		sockets[name], s.cleanups = l, append(s.cleanups, l.Close)
	}
	if err := s.create(ctx, names); err != nil {
		return err
	}
	for _, p := range s.allPods() {
		if err := s.meet(ctx, p, sockets[p.name]); err != nil {
			return s.withLog(ctx, p.name, fmt.Errorf("set up the network of %s: %w", p.owner, err))
		}
	}
	return errors.Join(s.openRelay(), s.createLayers(ctx, s.pods[s.source.Subject]))
}

// meet starts a pod, connects to its holder, and confines it.
func (s *Stack) meet(ctx context.Context, p *pod, socket *keeper.Listener) error {
	if err := s.engine.Start(ctx, s.containerOf(p.name)); err != nil {
		return err
	}
	c, err := s.engine.Inspect(ctx, s.containerOf(p.name))
	if err != nil || !c.State.Running {
		return cmp.Or(err, errors.New("its container has ended"))
	}
	if p.holder, err = socket.AcceptHolder(ctx); err != nil {
		return err
	}
	p.pid, s.cleanups = c.State.Pid, append(s.cleanups, p.holder.Close)
	var networks []netip.Prefix
	for _, network := range c.NetworkSettings.Networks {
		networks = append(networks, netip.PrefixFrom(network.IPAddress, network.IPPrefixLen).Masked())
	}
	return p.holder.Confine(s.rulesFor(p, networks))
}

// unstarted returns the services that have not been started, and for which a function returns true.
func (s *Stack) unstarted(wanted func(name string) bool) []string {
	return slices.DeleteFunc(s.project.ServiceNames(), func(name string) bool { return slices.Contains(s.started, name) || !wanted(name) })
}

// startServers starts the servers first, and waits for them. A server with an empty volume starts slowly,
// and many compose files do not wait for it.
func (s *Stack) startServers(ctx context.Context) error {
	names := s.unstarted(func(name string) bool {
		return slices.ContainsFunc(s.source.Servers, func(server compose.Server) bool {
			return server.Service == name || s.source.Needs(server.Service, name)
		})
	})
	if err := s.startAndAwait(ctx, names, names); err != nil {
		return err
	}
	for _, described := range s.source.Servers {
		server, err := s.logIn(ctx, described)
		if err != nil {
			return err
		}
		s.Servers = append(s.Servers, server)
	}
	return nil
}

func (s *Stack) startOthers(ctx context.Context) error {
	subject := s.source.Subject
	names := s.unstarted(func(name string) bool { return !s.source.Needs(name, subject) })
	needed := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !s.source.Needs(subject, name) && s.source.Roles[name] != compose.OneShot
	})
	if err := s.startAndAwait(ctx, names, needed); err != nil {
		return err
	}
	companions := s.unstarted(func(name string) bool { return s.source.Roles[name] == compose.Companion })
	if err := s.startAndAwait(ctx, companions, nil); err != nil { // their containers are idle
		return err
	}
	for _, name := range s.source.With(compose.UnderTest, compose.Companion) {
		idle, err := s.engine.Inspect(ctx, s.containerOf(name))
		if err != nil {
			return err
		}
		s.patterns[name] = &pattern{idle, name, s.healthOf(ctx, name)}
	}
	return nil
}

// Complete starts the services that depend on the one under test, and stops the services with the role Background.
// A copy must be ready first. For a job, Complete starts nothing and needs no copy.
func (s *Stack) Complete(ctx context.Context) error {
	names := s.unstarted(func(string) bool { return !s.images.config.Once })
	awaited := s.source.With(compose.Plain, compose.Mock, compose.OneShot)
	err := s.startAndAwait(ctx, names, awaited)
	for _, name := range s.source.With(compose.Background) {
		err = errors.Join(err, s.engine.Remove(ctx, s.containerOf(name)))
	}
	return cmp.Or(s.Escape(), err)
}

// Variables returns the environment with which "docker compose" in a shell command reaches this project.
func (s *Stack) Variables() []string { return s.variables(commandsFile) }

// Close removes the containers, the networks and the volumes. The copies must have been killed.
func (s *Stack) Close() (err error) {
	_, _ = s.collect(true), s.Refusal() // they complete Images.Outside
	for _, cleanup := range slices.Backward(s.cleanups) {
		err = errors.Join(err, cleanup())
	}
	s.background.Wait()
	return errors.Join(err, s.close())
}
