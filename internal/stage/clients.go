package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers/address"
)

const (
	openTimeout  = 15 * time.Second // for a client to start and to connect, without its waits for a processor
	closeTimeout = time.Second      // for a client to finish its operation and to close
)

var errNoAnswer = fmt.Errorf(`did not answer "open" within %v: does it read its standard input, and write a line for each request at once? (lockcheck protocol-check tells more)`, openTimeout)

// Client is what holds locks, whether it runs as a process or as a goroutine.
type Client struct {
	*client.Conversation
	// Warm means that the client has used a lock. The story sets it. It becomes false again when the
	// client or the servers restart.
	Warm bool
	// Renewed means that the client's library has renewed a lock in the background. The story sets it.
	Renewed bool

	hello    client.Hello
	resource resource.At // the resource's address for this client
	faults   *faults
	cost     time.Duration // see StartCost
}

// Can reports whether the client declared the capability.
func (a *Client) Can(capability string) bool { return a.hello.Can(capability) }

// Permits returns how many clients may hold a semaphore, or 0 for another kind of lock.
func (a *Client) Permits() int { return a.hello.Permits }

// ProductionTTL returns the lease with which the lock is deployed, or 0 if the client has not stated it.
func (a *Client) ProductionTTL() time.Duration { return a.hello.ProductionTTL }

// StartCost returns roughly how much processor time the client's process needed to start. It is 0
// for a quick client, and for one whose processes cannot be seen.
func (a *Client) StartCost() time.Duration { return a.cost }

// Invoke starts an operation. Reads and writes go to the run's resource.
func (a *Client) Invoke(ctx context.Context, r client.Request) (*client.Pending, error) {
	switch r.F {
	case history.Write:
		r.URL = a.resource.WriteURL(a.Name(), r.Key, r.Value)
	case history.Read:
		r.URL = a.resource.ReadURL(a.Name(), r.Key)
	}
	return a.Conversation.Invoke(ctx, r)
}

// Ended reports whether err only means that the client is gone. The history shows that, and
// the verdict decides whether it is a crash. A killed client may also leave half a line behind.
func (a *Client) Ended(err error) bool {
	return errors.Is(err, client.ErrEnded) || err != nil && a.Err() != nil && a.faults.mayBeKilled(a.Name())
}

// Clients returns the clients of the scenario, in its order.
func (s *Stage) Clients() []*Client { return s.clients }

// NodeOf returns the name of a client's node. It returns any other name as it is.
func (c Config) NodeOf(name string) string { return cmp.Or(c.Nodes[name], name) }

// clientsOf returns the names of the clients in a node.
func (s *Stage) clientsOf(node string) []string {
	return slices.DeleteFunc(slices.Clone(s.Scenario.Clients), func(who string) bool { return s.NodeOf(who) != node })
}

// startClients starts and connects the scenario's clients.
func (s *Stage) startClients(ctx context.Context) error {
	names := s.Scenario.Clients
	started, errs := make([][]*Client, len(names)), make([]error, len(names))
	var starting sync.WaitGroup
	for i, name := range names {
		if name != s.clientsOf(s.NodeOf(name))[0] {
			continue
		}
		n := s.newClientNode(s.NodeOf(name))
		starting.Go(func() {
			started[i], errs[i] = s.startNode(ctx, n)
			if errors.Is(errs[i], errNoAnswer) {
				s.abort(errs[i]) // each client that waits for its turn would time out too
			}
		})
		if !s.platform.realTime() {
			starting.Wait() // so that a seed gives the same order of messages
		}
	}
	starting.Wait()
	s.clients = slices.Concat(started...)
	slices.SortFunc(s.clients, func(a, b *Client) int { return slices.Index(names, a.Name()) - slices.Index(names, b.Name()) })
	for _, a := range s.clients {
		s.report.Versions[verdict.ClientVersion+a.hello.Name] = a.hello.Version
	}
	err := cmp.Or(errs...) // all clients run the same program, so one reason is enough
	s.report.NoClients = err != nil && !slices.ContainsFunc(s.clients, func(a *Client) bool { return a.hello.Protocol > 0 })
	return err
}

func (s *Stage) newClientNode(name string) clientNode {
	n := s.platform.newClientNode(s.member(name))
	s.nodes[name] = n
	return n
}

// startNode starts the clients of a node. They share the first one's program if it allows that.
// startNode may return clients along with an error; the clients must then be closed.
func (s *Stage) startNode(ctx context.Context, n clientNode) (started []*Client, err error) {
	for _, name := range s.clientsOf(n.Name()) {
		if len(started) > 0 && started[0].Can(client.CanActors) {
			a := *started[0]
			a.Conversation = a.Actor(name)
			started = append(started, &a)
			continue
		}
		a, err := s.startClient(ctx, n, name)
		if a != nil {
			started = append(started, a)
		}
		if err != nil {
			return started, err
		}
	}
	return started, nil
}

// startClient may return both a client and an error; the client must then be closed.
func (s *Stage) startClient(ctx context.Context, in clientNode, name string) (_ *Client, err error) {
	o := client.OpenOptions{TTL: s.Lease, Suffix: s.suffix}
	if o.Servers, err = s.net.routeAll(in.Name(), s.endpoints); err != nil {
		return nil, err
	}
	if o.ResourceDSN, err = s.net.route(in.Name(), resourceNode, s.resource.DSN()); err != nil {
		return nil, err
	}
	at, err := s.net.route(in.Name(), resourceNode, string(s.resource.At))
	if err != nil {
		return nil, err
	}
	a := &Client{faults: &s.faults, resource: resource.At(at)}
	options := client.Options{Name: name, Recorder: s.Events, Secrets: s.Secrets, Space: s.lockPrefix(), Via: s.throughHarness(o, at)}
	greet := func(ctx context.Context) (err error) {
		a.hello, err = a.Open(ctx, o)
		a.hello.Capabilities = append(a.hello.Capabilities, s.assumed...)
		return err
	}
	if n, ok := in.(*processes); ok {
		return s.startInTurn(ctx, n, a, options, greet)
	}
	if a.Conversation, err = in.startClient(ctx, options); err != nil {
		return nil, err
	}
	opening, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	return a, greet(opening)
}

// startInTurn waits for a turn, and then starts and opens a client process. Turns keep slow starts from overloading the processors.
func (s *Stage) startInTurn(ctx context.Context, in *processes, a *Client, o client.Options, greet func(context.Context) error) (*Client, error) {
	restart := s.Client(o.Name) != nil
	turn, err := starts.await(ctx, in.platform.programOf(o.Name), restart)
	if err != nil {
		return nil, err
	}
	defer turn.end()
	if a.Conversation, err = in.startClient(ctx, o); err != nil {
		return nil, err
	}
	a.cost, err = turn.open(ctx, in.effortOfLast(), greet)
	if errors.Is(err, errNoAnswer) {
		err = fmt.Errorf("client %s %w", o.Name, err)
	}
	return a, err
}

// throughHarness returns the hosts and ports that only this process is sure to reach. A client
// on another machine reaches them through its agent. It connects directly to servers that were
// given with another address than this machine's.
func (s *Stage) throughHarness(o client.OpenOptions, resource string) []string {
	all := []string{resource, o.ResourceDSN}
	for _, e := range o.Servers {
		all = append(all, e.URL)
	}
	var hosts []string
	for _, text := range all {
		direct := slices.ContainsFunc(s.Given, func(g backends.Endpoint) bool { return g.URL == text && address.IsRemote(text) })
		if u, err := address.Parse(text); err == nil && !direct {
			hosts = append(hosts, u.Addresses()...)
		}
	}
	return hosts
}

// Declared returns the client's capabilities, in the order of [client.Capabilities].
func (a *Client) Declared() []string {
	return slices.DeleteFunc(client.Capabilities(), func(c string) bool { return !a.Can(c) })
}

// noteCapabilities records the clients' capabilities and their consequences: the properties
// that do not count, the operations that are left out, and the clients that renew their grants
// by themselves.
func (s *Stage) noteCapabilities() {
	var common []string
	for _, capability := range client.Capabilities() {
		if !slices.ContainsFunc(s.clients, func(a *Client) bool { return !a.Can(capability) }) {
			common = append(common, capability)
		}
	}
	can := map[string][]string{}
	for _, a := range s.clients {
		can[a.Name()] = a.Declared()
	}
	record.Note(s.Events, history.Event{F: record.ClientsEvent, Value: record.Encode(can)})
	if permits := s.clients[0].Permits(); permits > 0 {
		record.Note(s.Events, history.Event{F: record.PermitsEvent, Value: record.Encode(permits)})
	}
	for _, e := range s.Scenario.ExcusesFor(common) {
		for _, property := range e.Properties {
			record.Note(s.Events, history.Event{F: record.ExcusedEvent, Key: property, Error: e.Why, Value: record.Encode(record.Excuse{Unnoticeable: e.Unnoticeable, Leased: e.Leased})})
		}
	}
	for _, operation := range []string{client.CanRenew, client.CanCheck} {
		if len(s.Scenario.Moves) == 0 && s.Scenario.AsksFor(operation) && !slices.Contains(common, operation) {
			record.Note(s.Events, history.Event{F: record.UntestedEvent, Error: operation + " (the client does not declare it)"})
		}
	}
	var renewing []string
	for _, a := range s.clients {
		if a.Can(client.CanKeep) {
			renewing = append(renewing, a.Name())
		}
	}
	if len(renewing) > 0 {
		slices.Sort(renewing)
		s.noteClients(history.Keep, renewing)
	}
}

// closeClients closes the clients, and kills those that do not close in time.
func (s *Stage) closeClients(ctx context.Context) error {
	if len(s.clients) == 0 {
		return nil
	}
	var names []string
	for _, a := range s.clients {
		names = append(names, a.Name())
	}
	slices.Sort(names)
	s.noteClients(history.Close, names)
	patience := closeTimeout
	if s.dead.Load() {
		patience = 0 // the clients may be waiting for the dead server
	}
	collecting, stop := context.WithTimeout(ctx, patience)
	defer stop()
	s.CollectLines(collecting)
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	closed := make(chan error)
	for _, a := range s.clients {
		go func() {
			err := a.Close(ctx)
			if a.Ended(err) || patience == 0 || s.report.NoClients {
				err = nil // the history already says why the client ended, or never started
			}
			closed <- err
		}()
	}
	var errs []error
	for range s.clients {
		errs = append(errs, <-closed)
	}
	return errors.Join(errs...)
}
