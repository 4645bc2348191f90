package run

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/guard"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/verdict"
)

const (
	openTimeout  = 15 * time.Second // for a client to start and to connect
	closeTimeout = time.Second      // for a client to finish its operation and to close
)

// clientVersion is the prefix of the names of client programs in reports.Run.Versions.
const clientVersion = "client "

// clientVariable is an environment variable that marks the clients of a run and all
// processes that they start. Its value is the run's id.
const clientVariable = "LOCKCHECK_CLIENT_OF"

// participant is a client of the lock, whether it runs as a process or as a goroutine.
type participant struct {
	*client.Conversation
	hello    client.Hello
	resource resource.At // the resource's address for this client
	faults   *faults
}

// Can reports whether the client declared the capability.
func (p *participant) Can(capability string) bool { return p.hello.Can(capability) }

// Invoke starts an operation. Reads and writes go to the run's resource.
func (p *participant) Invoke(ctx context.Context, r client.Request) (*client.Pending, error) {
	switch r.F {
	case history.Write:
		r.URL = p.resource.WriteURL(p.Name(), r.Key, r.Value)
	case history.Read:
		r.URL = p.resource.ReadURL(p.Name(), r.Key)
	}
	return p.Conversation.Invoke(ctx, r)
}

// ended reports whether err only means that the client is gone. The history shows that, and
// the verdict decides whether it is a crash. A killed client may also leave half a line behind.
func (p *participant) ended(err error) bool {
	return errors.Is(err, client.ErrEnded) || err != nil && p.Err() != nil && p.faults.mayBeKilled(p.Name())
}

// lockClient is a client of the lock that runs in its own process. It is also a target of
// faults.
type lockClient struct {
	participant
	connected
	process   *client.Proc
	container servers.Container // nil unless it runs from Spec.ClientImage
}

// startClients starts and connects the scenario's clients concurrently.
func (e *environment) startClients(ctx context.Context, endpoints []backends.Endpoint) error {
	clients, errs := make([]*lockClient, len(e.scenario.Clients)), make([]error, len(e.scenario.Clients))
	var starting sync.WaitGroup
	for i, name := range e.scenario.Clients {
		starting.Go(func() { clients[i], errs[i] = e.startClient(ctx, name, endpoints) })
	}
	starting.Wait()
	for _, c := range clients {
		if c != nil {
			e.processes[c.Name()] = c
			e.clients = append(e.clients, &c.participant)
			e.summary.Versions[clientVersion+c.hello.Name] = c.hello.Version
		}
	}
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(errs) > 0 {
		// All clients run the same program, so one reason is enough.
		// If others disturb clients, one that could start may do so again.
		e.summary.Unusable = e.options.ExternalClient() && len(errs) == len(e.scenario.Clients) && !(e.options.Outsiders && e.options.Repeat > 1)
		return errs[0]
	}
	e.noteCapabilities()
	return nil
}

// clientCommand returns the command that runs a client, and its container if it gets one.
func (e *environment) clientCommand(ctx context.Context, name string) (command []string, _ servers.Container, err error) {
	for _, arg := range e.options.Client {
		command = append(command, strings.ReplaceAll(arg, "{client}", strings.ToLower(name)))
	}
	backend := e.options.Backend
	switch other := e.scenario.As[name]; {
	case other != "":
		if backend, err = backends.Find(other); err != nil {
			return nil, nil, err
		}
	case e.options.ClientImage != "" && e.powers.containers != nil:
		return e.powers.containers.Client(ctx, name, e.options.ClientImage, backend.Name, command)
	case len(command) > 0:
		return command, nil, nil
	}
	command, err = client.Command(backend)
	return command, nil, err
}

// startClient may return both a client and an error; the client must then be closed.
func (e *environment) startClient(ctx context.Context, name string, endpoints []backends.Endpoint) (_ *lockClient, err error) {
	command, container, err := e.clientCommand(ctx, name)
	if err != nil {
		return nil, err
	}
	o := client.OpenOptions{TTL: e.options.TTL}
	if o.Servers, err = e.powers.routeAll(name, endpoints); err != nil {
		return nil, err
	}
	if o.ResourceDSN, err = e.powers.route(name, resourceNode, e.resource.DSN()); err != nil {
		return nil, err
	}
	address, err := e.powers.route(name, resourceNode, string(e.resource.At))
	if err != nil {
		return nil, err
	}
	c := &lockClient{participant: participant{faults: &e.faults, resource: resource.At(address)}, connected: connected{e.powers}, container: container}
	c.process, err = client.Start(client.Options{
		Name:     name,
		Command:  command,
		Stderr:   filepath.Join(e.summary.Dir, "client-"+name+".log"),
		Recorder: e.events,
		Secrets:  e.secrets,
		Space:    e.lockPrefix(),
		Env:      []string{clientVariable + "=" + e.id},
		Start:    func(cmd *exec.Cmd) error { return e.powers.start(name, cmd, false) },
		Via:      e.throughHarness(o, address),
	})
	if err != nil {
		return nil, err
	}
	c.Conversation = c.process.Conversation
	opening, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	c.hello, err = c.Open(opening, o)
	if err != nil && opening.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("client %s did not answer \"open\" within %v: does it read its standard input, and write a line for each request at once? (lockcheck protocol-check tells more)", name, openTimeout)
	}
	return c, err
}

// throughHarness returns the hosts and ports that only this process is sure to reach. A client
// on another machine reaches them through its agent. It connects directly to servers that were
// given with another address than this machine's.
func (e *environment) throughHarness(o client.OpenOptions, resource string) []string {
	all := []string{resource, o.ResourceDSN}
	for _, s := range o.Servers {
		all = append(all, s.URL)
	}
	var hosts []string
	for _, s := range all {
		direct := slices.ContainsFunc(e.options.Servers, func(g backends.Endpoint) bool { return g.URL == s && isRemote(g) })
		if u, err := url.Parse(s); err == nil && u.Host != "" && !direct {
			hosts = append(hosts, u.Host)
		}
	}
	return hosts
}

// noteCapabilities records the clients' capabilities and their consequences: the properties
// that do not count, the operations that are left out, and the clients that renew their grants
// by themselves.
func (r *record) noteCapabilities() {
	var common []string
	for _, capability := range client.Capabilities() {
		if !slices.ContainsFunc(r.clients, func(p *participant) bool { return !p.Can(capability) }) {
			common = append(common, capability)
		}
	}
	can := map[string][]string{}
	for _, p := range r.clients {
		can[p.Name()] = slices.DeleteFunc(client.Capabilities(), func(c string) bool { return !p.Can(c) })
	}
	note(r.events, history.Event{F: verdict.ClientsEvent, Value: encode(can)})
	for _, e := range r.scenario.ExcusesFor(common) {
		for _, property := range e.Properties {
			note(r.events, history.Event{F: verdict.ExcusedEvent, Key: property, Error: e.Why, Value: encode(verdict.Excuse{Unnoticeable: e.Unnoticeable, Leased: e.Leased})})
		}
	}
	for _, operation := range []string{client.CanRenew, client.CanCheck} {
		if r.scenario.AsksFor(operation) && !slices.Contains(common, operation) {
			note(r.events, history.Event{F: verdict.UntestedEvent, Error: operation + " (the client does not declare it)"})
		}
	}
	var renewing []string
	for _, p := range r.clients {
		if p.Can(client.CanKeep) {
			renewing = append(renewing, p.Name())
		}
	}
	if len(renewing) > 0 {
		slices.Sort(renewing)
		note(r.events, history.Event{F: history.Keep, Value: encode(map[string]any{"on": renewing})})
	}
}

// closeClients closes clients, and kills those that do not close within patience.
func (r *record) closeClients(ctx context.Context, patience time.Duration) error {
	if len(r.clients) == 0 {
		return nil
	}
	var names []string
	for _, p := range r.clients {
		names = append(names, p.Name())
	}
	slices.Sort(names)
	note(r.events, history.Event{F: history.Close, Value: encode(map[string]any{"on": names})})
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	closed := make(chan error)
	for _, p := range r.clients {
		go func() {
			err := p.Close(ctx)
			if p.ended(err) || patience == 0 || r.summary.Unusable {
				err = nil // the history already says why the client ended, or never started
			}
			closed <- err
		}()
	}
	var errs []error
	for range r.clients {
		errs = append(errs, <-closed)
	}
	return errors.Join(errs...)
}

// endClients ends all clients and everything that they started.
func (e *environment) endClients(ctx context.Context) error {
	patience := closeTimeout
	if e.dead.Load() {
		patience = 0 // the clients may be waiting for the dead server
	}
	err := e.closeClients(ctx, patience)
	if len(e.options.Client) > 0 {
		// An external client may have started processes outside its process group.
		guard.EndStrays(clientVariable + "=" + e.id)
	}
	return err
}
