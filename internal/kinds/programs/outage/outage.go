// Package outage lets the servers of a program fail: it restarts those of the lock, or promotes each replica.
package outage

import (
	"context"
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Outage is the fault on the servers in one story. The stage is of no use for another story afterwards.
type Outage struct {
	Stage  *stage.Stage
	Config *program.Config
	Kind   string // worklog.Restart or worklog.Failover

	lags map[string]*stage.Fault // by primary
}

// Change says what has become of a server.
type Change struct {
	Server  string
	URL     string // where its data is now
	Rewound bool   // it has lost all writes since Prepare
}

// current returns the name of the proxy that leads to whichever server has the place of a primary.
func current(primary string) string { return "current-" + primary }

// Endpoints returns the servers for the user's shell commands. Their addresses stay valid after a failover.
func Endpoints(s *stage.Stage, c *program.Config) (_ []backends.Endpoint, err error) {
	all := slices.Clone(s.Endpoints())
	for _, pair := range c.Pairs() {
		e := &all[slices.Index(s.Servers(), pair.Primary)]
		if e.URL, err = s.Route(proxy.Outsider, current(e.Name), e.URL); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (o *Outage) endpoint(name string) backends.Endpoint {
	return o.Stage.Endpoints()[slices.Index(o.Stage.Servers(), name)]
}

// Prepare lets the replicas catch up before a failover. Asynchronous ones then get nothing more, unless
// waits says that the program would wait for them. Prepare reports whether a replica lags now.
func (o *Outage) Prepare(ctx context.Context, waits bool) (lags bool, err error) {
	if o.lags = map[string]*stage.Fault{}; o.Kind != worklog.Failover {
		return false, nil
	}
	for _, pair := range o.Config.Pairs() {
		if err := o.Stage.AwaitReplica(ctx, pair.Primary); err != nil {
			return false, err
		}
		if pair.Synchronous || waits {
			continue
		}
		if o.lags[pair.Primary], err = o.Stage.Inject(ctx, worklog.Cut, map[string]string{"peers": pair.Replica, "mode": "drop"}, []string{pair.Primary}); err != nil {
			return false, err
		}
	}
	return len(o.lags) > 0, nil
}

// Strike carries out the fault, and returns when the servers work again.
func (o *Outage) Strike(ctx context.Context) (all []Change, err error) {
	if o.Kind == worklog.Restart {
		return o.restart(ctx)
	}
	for _, pair := range o.Config.Pairs() {
		if err := o.failOver(ctx, pair); err != nil {
			return nil, err
		}
		all = append(all, Change{pair.Primary, o.endpoint(pair.Replica).URL, o.lags[pair.Primary] != nil})
	}
	return all, nil
}

// restart kills the lock's servers. They come back with whatever they keep on disk.
func (o *Outage) restart(ctx context.Context) (all []Change, _ error) {
	names := slices.DeleteFunc(o.Stage.Servers(), stage.IsData)
	f, err := o.Stage.Inject(ctx, worklog.Restart, nil, names)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		all = append(all, Change{Server: name, URL: o.endpoint(name).URL})
	}
	return all, o.Stage.Heal(ctx, f)
}

// failOver kills a primary. Unless the servers tell their clients of the new one, the old address leads
// there, as with a managed database.
func (o *Outage) failOver(ctx context.Context, pair program.Pair) error {
	how, proxies := "promote", []string{current(pair.Primary), pair.Primary}
	if pair.Elected {
		how = "elect"
	}
	if pair.Announced {
		proxies = proxies[:1]
	}
	f, err := o.Stage.Inject(ctx, worklog.Failover, map[string]string{"how": how}, []string{pair.Primary, pair.Replica})
	if err != nil {
		return err
	}
	for _, name := range proxies {
		err = errors.Join(err, o.Stage.Reroute(name, o.endpoint(pair.Primary).URL, o.endpoint(pair.Replica).URL))
	}
	if lag := o.lags[pair.Primary]; lag != nil {
		return errors.Join(err, o.Stage.Heal(ctx, lag))
	}
	return errors.Join(err, o.Stage.Heal(ctx, f)) // a program that waits for a replica needs the old primary as one
}
