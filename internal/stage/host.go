package stage

import (
	"context"
	"errors"
	"os"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Host runs servers that several stages use at a time. Each of these guests has its own clients and
// proxies, and can disturb only those. The methods of a host may be called concurrently.
type Host struct {
	local   *servers.Local
	servers []*servers.Node
	living  context.Context // ends when a server dies; its cause says how
	guests  atomic.Int64
}

// CanHost reports whether stages can share these servers.
func CanHost(needed []backends.Server) bool {
	return len(needed) > 0 && !slices.ContainsFunc(needed, func(s backends.Server) bool {
		software, err := servers.Lookup(s.Software)
		return err != nil || !software.Shareable
	})
}

// StartHost starts servers as processes, with the folder, the programs and the cache of a platform.
// The caller must close the host unless there is an error.
func StartHost(ctx context.Context, on *Real, needed []backends.Server, secrets secret.Set) (*Host, error) {
	living, die := context.WithCancelCause(context.Background())
	local, err := servers.NewLocal(servers.Options{
		Dir: on.Dir, Bin: on.Bin, Cache: on.Cache, Shared: true, Died: func(_ string, cause error) { die(cause) },
		OpenLog: func(path string) (*os.File, func(), error) { return client.OpenLog(path, secrets) },
	})
	if err != nil {
		die(err)
		return nil, err
	}
	h := &Host{local: local, living: living}
	if h.servers, err = local.Start(ctx, needed); err != nil {
		return nil, errors.Join(err, local.Close())
	}
	return h, nil
}

// Err returns nil, or how a server has died.
func (h *Host) Err() error { return context.Cause(h.living) }

// Close ends the servers. No guest may be left.
func (h *Host) Close() error { return h.local.Close() }

// visit makes a stage a guest of the platform's host, and returns the servers as that stage sees them.
func (r *Real) visit(ctx context.Context) (visited []server, err error) {
	h, s := r.Host, r.stage
	// A lock may keep data under the name of a client, so no two guests have a client of the same name.
	s.suffix = "-" + strconv.FormatInt(h.guests.Add(1), 10)
	r.leaveHost = context.AfterFunc(h.living, func() {
		s.dead.Store(true)
		s.abort(h.Err())
	})
	for _, n := range h.servers {
		s.report.Versions[n.Product()] = n.Version()
		e := n.Endpoint()
		if e.URL, err = n.GuestURL(ctx); err != nil {
			return nil, err
		}
		visited = append(visited, server{e, s.member(n.Name()), n.StandbyOf(), n.Role})
	}
	return visited, nil
}
