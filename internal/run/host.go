package run

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Host is a set of servers that lanes share.
type Host struct {
	*stage.Host
	dir string // for the logs
}

// CanShare reports whether runs with these options can share their servers.
func CanShare(sc *scenarios.Scenario, o Options) bool {
	// A client that gets its name from its command would meet a namesake on the servers.
	named := slices.ContainsFunc(o.Client, func(arg string) bool { return strings.Contains(arg, stage.NameVariable) })
	o = describe(sc, o).options
	return !named && o.Runtime == LocalRuntime && o.Network != stage.NetnsNetwork && stage.CanHost(neededServers(sc, o))
}

// OpenHost starts the servers for runs of which [CanShare] approves. The caller must close the host
// unless there is an error.
func OpenHost(ctx context.Context, sc *scenarios.Scenario, o Options) (_ *Host, err error) {
	r := describe(sc, o)
	if r.summary.Dir, err = guard.TempDir(); err != nil {
		return nil, err
	}
	secrets := o.Secrets()
	h, err := stage.StartHost(ctx, r.realPlatform(), neededServers(sc, r.options), secrets)
	if err != nil {
		return nil, errors.Join(errors.New(secrets.Hide(err.Error())), guard.RemoveDir(r.summary.Dir))
	}
	return &Host{h, r.summary.Dir}, nil
}

// Close ends the servers, and removes their files. All runs on them must have ended.
func (h *Host) Close() error { return errors.Join(h.Host.Close(), guard.RemoveDir(h.dir)) }
