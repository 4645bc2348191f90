// Package stage starts and stops the servers and nodes of a run, on a real or a virtual platform.
//
// A node is what a fault hits: a server, the resource, or the place where clients run. A client
// is what holds locks. The clients of a node share its connections' proxies, its clock and its fate.
package stage

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/scenarios"
)

// teardownTimeout limits the end of a run: healing, closing clients, stopping
// servers. An interrupt does not shorten it, so that nothing is left behind.
const teardownTimeout = 20 * time.Second

// ResourceServer is the name of a server that only the resource uses.
const ResourceServer = "resource-db"

// Config says what takes part in a run, on any platform.
type Config struct {
	Scenario *scenarios.Scenario
	Faults   []scenarios.FaultUse // those that the story may inject
	Backend  backends.Backend
	Needed   []backends.Server   // servers to start
	Given    []backends.Endpoint // servers that are already running
	Resource string              // kind of the resource
	Lease    time.Duration
	Bound    time.Duration // how long a free lock without a lease may be refused; 0 means for ever
	Seed     int64
	Dir      string // for the logs of a player
	// Nodes names the node of each client that shares one. Any other client has a node with its own name.
	Nodes map[string]string

	ExternalClient bool // the clients run the user's program
	Serverless     bool // that program uses none of the servers
	Outsiders      bool // others may disturb nodes at any time

	// Program says that the clients are copies of a whole program, which play starts and ends. The
	// stage then has no clients and no resource.
	Program bool

	Kept bool // play calls Scene for each of many stories

	MessageLimit int // how many messages the history lists

	Events  *history.Recorder
	Secrets secret.Set // to hide in everything that the stage records
}

// Report is what a stage knows about its run, besides the history.
type Report struct {
	Versions   map[string]string // as in reports.Run
	NoClients  bool              // all clients failed to start
	NoServers  bool              // the servers failed to start
	AtMessages []string          // the scenario's faults at messages, with the names of the messages that they hit
}

// Stage is the world of one run: the servers, the resource, the clients, and the network
// between them. Its methods may be called concurrently, unless they say otherwise.
type Stage struct {
	Config
	platform Platform
	id       string // unique to the run
	report   Report
	suffix   string   // see client.OpenOptions
	assumed  []string // see Assume

	net         *network
	started     []server            // the servers that this run started
	endpoints   []backends.Endpoint // the lock's servers, as this process reaches them
	resource    *resource.Resource
	nodes       map[string]node // by name
	clients     []*Client       // those that have started
	faults      faults
	replication Replication
	calmed      atomic.Bool    // see calmMonitors
	messages    *messageFaults // nil if no traffic passes proxies

	abort context.CancelCauseFunc // ends the run at once
	dead  atomic.Bool             // a server died by itself
}

// Run starts everything, calls play, and ends everything, even if ctx has ended. The context of
// play also ends when a server dies by itself. In that case, its cause says how the server died.
// The report is valid even after an error.
func Run(ctx context.Context, on Platform, c Config, play func(context.Context, *Stage) error) (Report, error) {
	running, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	s := &Stage{Config: c, platform: on, id: rand.Text(), nodes: map[string]node{}, abort: abort}
	s.report.Versions, s.faults.outsiders, s.assumed = map[string]string{}, c.Outsiders, c.Scenario.Assume
	if len(c.Scenario.Messages) > 0 {
		s.faults.probing = make(chan struct{}, 1)
	}
	err := s.start(running)
	switch {
	case err != nil:
		err = cmp.Or(context.Cause(running), err) // err may be only a consequence of the cause
	case c.Kept, c.Program:
		err = play(running, s)
	default:
		noteTraffic := s.watchTraffic()
		err = play(running, s)
		noteTraffic()
	}
	err = errors.Join(err, s.messages.end(err == nil), s.end(ctx))
	return s.report, err
}

// start starts the servers, the resource and the clients. Even after an error, the caller must
// call end.
func (s *Stage) start(ctx context.Context) (err error) {
	if s.net, err = s.platform.open(ctx, s); err != nil {
		return err
	}
	if err := s.startServers(ctx); err != nil {
		return err
	}
	if s.net.mesh != nil {
		s.messages = s.watchMessages(ctx)
		s.rewriteAnnouncements()
	}
	if s.Program {
		return s.platform.watch(ctx)
	}
	s.nodes[resourceNode] = s.member(resourceNode)
	if err := s.openResource(ctx); err != nil {
		return err
	}
	if err := s.startClients(ctx); err != nil || s.Kept {
		return err
	}
	s.noteCapabilities()
	return s.platform.watch(ctx)
}

// end heals the remaining faults, ends the clients, and then ends everything that they use.
func (s *Stage) end(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), teardownTimeout)
	defer cancel()
	errs := []error{s.healAll(ctx), s.platform.settle(), s.closeClients(ctx)}
	s.platform.endClients(ctx)
	if s.resource != nil {
		errs = append(errs, s.resource.Sync(ctx), s.resource.Close())
	}
	return errors.Join(append(errs, s.platform.close())...)
}
