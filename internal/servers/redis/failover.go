package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

var (
	_ servers.Monitor = (*sentinel)(nil)
	_ servers.Monitor = (*member)(nil)
)

// patience replaces the timeouts of patient servers. It is an hour, in milliseconds.
const patience = "3600000"

const nodeTimeoutOption = "cluster-node-timeout"

// do sends one command on a connection of its own.
func do(ctx context.Context, address string, command ...string) error {
	return withConn(ctx, address, func(c conn) error { return c.do(command...) })
}

// Source implements [servers.Streamer].
func (r *redis) Source() string { return r.options[replicaOf] }

// Persists implements [servers.Streamer].
func (r *redis) Persists() bool { return r.options["appendonly"] == "yes" }

// AwaitReplica implements [servers.Streamer].
func (r *redis) AwaitReplica(ctx context.Context) error {
	return withConn(ctx, r.address(), func(c conn) error {
		// WAIT covers only what precedes a write on its own connection. A cluster does not replicate PUBLISH.
		if err := c.do("SET", "lockcheck:replicated", "", "PX", "1"); err != nil {
			return err
		}
		if _, err := ask[int](c, "DEL", "lockcheck:replicated"); err != nil {
			return err
		}
		confirmed, err := ask[int](c, "WAIT", "1", "1000")
		if err == nil && confirmed == 0 {
			err = errors.New("no replica has confirmed a write")
		}
		return err
	})
}

// timeouts returns the timing options of a Sentinel. A patient one also leaves the proxy between the replica and the
// primary in place, because it corrects a replica's address only after failover-timeout.
func (x *sentinel) timeouts(alert bool) map[string]string {
	if alert || !x.patient {
		return x.timing
	}
	return map[string]string{"down-after-milliseconds": patience, "failover-timeout": patience}
}

// quorum returns how many Sentinels must miss the primary before this one calls an election. Among patient ones only
// the first ever does, because a split vote takes longer than a story's lease.
func (x *sentinel) quorum() int {
	if x.patient && x != x.group[0] {
		return len(x.group) + 1
	}
	return len(x.group)/2 + 1
}

// SetAlert implements [servers.Monitor].
func (x *sentinel) SetAlert(ctx context.Context, alert bool) error {
	timeouts := x.timeouts(alert)
	if !alert && !x.patient {
		timeouts = map[string]string{"failover-timeout": patience} // only to keep the proxy in place
	}
	command := []string{"SENTINEL", "SET", SentinelMaster}
	for option, value := range timeouts {
		command = append(command, option, value)
	}
	return do(ctx, x.address(), command...)
}

// Knows implements [servers.Monitor].
func (x *sentinel) Knows(ctx context.Context, primary servers.Program) error {
	return withConn(ctx, x.address(), func(c conn) error {
		pairs, err := ask[[]any](c, "SENTINEL", "MASTER", SentinelMaster)
		if err != nil {
			return err
		}
		state := byName(pairs)
		known := net.JoinHostPort(state["ip"], state["port"])
		if known != primary.(*redis).address() || state["flags"] != "master" {
			return fmt.Errorf("a Sentinel has %s as %s", known, state["flags"])
		}
		return nil
	})
}

// SwitchOver implements [servers.Monitor]. SENTINEL FAILOVER alone would leave two primaries for ten seconds, so
// the old primary takes no more writes until it restarts.
func (x *sentinel) SwitchOver(ctx context.Context, primary, _ servers.Program) error {
	if err := do(ctx, primary.(*redis).address(), "CLIENT", "PAUSE", patience, "WRITE"); err != nil {
		return err
	}
	return servers.Await(ctx, func(ctx context.Context) error { return do(ctx, x.address(), "SENTINEL", "FAILOVER", SentinelMaster) })
}

// SetAlert implements [servers.Monitor].
func (m *member) SetAlert(ctx context.Context, alert bool) error {
	if !m.patient {
		return nil
	}
	timeout := patience
	if alert {
		timeout = cmp.Or(m.options[nodeTimeoutOption], "15000") // the server's default
	}
	return do(ctx, m.address(), "CONFIG", "SET", nodeTimeoutOption, timeout)
}

// Knows implements [servers.Monitor].
func (m *member) Knows(ctx context.Context, primary servers.Program) error {
	return withConn(ctx, m.address(), func(c conn) error {
		nodes, err := ask[string](c, "CLUSTER", "NODES")
		if err != nil {
			return err
		}
		for line := range strings.Lines(nodes) {
			hasSlots := strings.HasSuffix(line, fmt.Sprintf("-%d\n", lastSlot))
			if hasSlots && strings.HasPrefix(line, idOf(primary.(*member).name)) {
				return c.clusterWorks()
			}
		}
		return fmt.Errorf("%s gives the slots to another member", m.name)
	})
}

// SwitchOver implements [servers.Monitor]. It leaves the members alert, because patient ones allow only one
// election in hours.
func (m *member) SwitchOver(ctx context.Context, _, replica servers.Program) error {
	for _, other := range m.cluster {
		if err := other.SetAlert(ctx, true); err != nil {
			return err
		}
	}
	next := replica.(*member)
	return servers.Await(ctx, func(ctx context.Context) error {
		refused := do(ctx, next.address(), "CLUSTER", "FAILOVER") // an earlier attempt may have just succeeded
		const attempt = time.Second                               // a primary ignores the request until it has heard that this is its replica
		ctx, cancel := context.WithTimeout(ctx, attempt)
		defer cancel()
		if err := next.await(ctx, servers.Primary); err != nil {
			return cmp.Or(refused, err)
		}
		return nil
	})
}
