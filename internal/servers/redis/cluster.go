package redis

import (
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// ClusterSoftware is the software of the members of a Redis Cluster.
const ClusterSoftware = "redis-cluster"

// lastSlot is the highest hash slot.
const lastSlot = 16383

// Servers that start together form a cluster. The option replicaof makes one of them a replica.
// Each other primary gets one slot, and the replica's primary gets the rest. So a failover hits
// the lock whatever its key is, and the other primaries can vote.
func init() {
	servers.Register(servers.Software{
		Name: ClusterSoftware, Binary: "redis", Cluster: true, Promotes: true, Announces: true, Silence: silence, Programs: clusterPrograms,
		Local: "its members announce addresses of this machine",
	})
}

// member is a server in a Redis Cluster.
type member struct {
	*redis
	name    string
	busPort int
	patient bool
	// announced and announcedBus are the addresses at which others reach port and busPort.
	announced, announcedBus string
	cluster                 []*member // including this one
	started                 time.Time
	joined                  bool // it has seen the whole cluster at work
}

func clusterPrograms(s servers.Site) (all []servers.Program, err error) {
	if servers.CompareNumbers(s.Bin.Version, "7") < 0 {
		return nil, fmt.Errorf("a cluster needs Redis 7 or later, but %s is %s", s.Bin.Path, s.Bin.Version)
	}
	cluster := make([]*member, len(s.Servers))
	for i, server := range s.Servers {
		m := &member{name: server.Name, cluster: cluster, patient: s.Patient}
		if m.redis, err = newRedis(s, i); err != nil {
			return nil, err
		}
		if m.busPort, err = s.Port(); err != nil {
			return nil, err
		}
		if m.announced, err = s.Announce(m.name, m.address()); err != nil {
			return nil, err
		}
		if m.announcedBus, err = s.Announce(m.name, servers.Address(m.busPort)); err != nil {
			return nil, err
		}
		cluster[i], all = m, append(all, m)
	}
	return all, nil
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address) // we built the address ourselves
	return port
}

// idOf returns the id of the member with a name.
func idOf(name string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(name))) }

// Prepare also writes the state of a complete cluster. Otherwise its members take seconds to meet.
func (m *member) Prepare(ctx context.Context, again bool) error {
	if err := m.redis.Prepare(ctx, again); err != nil {
		return err
	}
	if m.patient { // a replica may be elected however long it has lagged
		if err := servers.AppendTo(m.conf(), nodeTimeoutOption+" "+patience+"\ncluster-replica-validity-factor 0\n"); err != nil {
			return err
		}
	}
	var nodes strings.Builder
	voters := 0
	for _, other := range m.cluster {
		if other.votesOnly() {
			voters++
		}
	}
	slot := 0
	for i, other := range m.cluster {
		role, primary, slots := "master", "-", fmt.Sprintf(" %d-%d", voters, lastSlot)
		if name := other.options[replicaOf]; name != "" {
			role, primary, slots = "slave", idOf(name), ""
		} else if other.votesOnly() {
			slots = " " + strconv.Itoa(slot)
			slot++
		}
		if other == m {
			role = "myself," + role
		}
		fmt.Fprintf(&nodes, "%s %s@%s %s %s 0 0 %d connected%s\n", idOf(other.name), other.announced, portOf(other.announcedBus), role, primary, i+1, slots)
	}
	fmt.Fprintf(&nodes, "vars currentEpoch %d lastVoteEpoch 0\n", len(m.cluster))
	return errors.Join(
		os.WriteFile(filepath.Join(m.dir, "nodes.conf"), []byte(nodes.String()), 0o600),
		servers.AppendTo(m.conf(), fmt.Sprintf("cluster-enabled yes\ncluster-port %d\ncluster-announce-ip %s\ncluster-announce-port %s\ncluster-announce-bus-port %s\n",
			m.busPort, m.host, portOf(m.announced), portOf(m.announcedBus))),
	)
}

// votesOnly reports whether the member neither is a replica nor has one.
func (m *member) votesOnly() bool {
	return m.options[replicaOf] == "" && !slices.ContainsFunc(m.cluster, func(other *member) bool { return other.options[replicaOf] == m.name })
}

// rejoinLimit is how long a restarted member may wait for the others, which may be down or cut off.
// A primary refuses writes in its first two seconds.
const rejoinLimit = 4 * time.Second

// Ready waits until the cluster works and, the first time, until a replica has its primary's data.
func (m *member) Ready(ctx context.Context, pid int) error {
	if m.started.IsZero() {
		m.started = time.Now()
	}
	if err := m.redis.Ready(ctx, pid); err != nil {
		return err
	}
	err := withConn(ctx, m.address(), func(c conn) error {
		err := c.clusterWorks()
		if err == nil && !m.joined && m.options[replicaOf] != "" {
			err = c.replicates()
		}
		return err
	})
	if err != nil && (!m.joined || time.Since(m.started) < rejoinLimit) {
		return err
	}
	m.started, m.joined = time.Time{}, true
	return nil
}

// clusterWorks returns an error unless a member serves its clients.
func (c conn) clusterWorks() error {
	state, err := c.fields("CLUSTER", "INFO")
	if err == nil && state["cluster_state"] != "ok" {
		err = errors.New("the cluster is down")
	}
	return err
}

func (m *member) Listens() []int { return []int{m.port, m.busPort} }

// Role implements [servers.Replicated].
func (m *member) Role(ctx context.Context) (string, error) {
	role, err := m.redis.Role(ctx)
	if err == nil && m.votesOnly() {
		role = servers.Voter
	}
	return role, err
}

// Promote makes a replica take over without a vote.
func (m *member) Promote(ctx context.Context) error {
	if err := withConn(ctx, m.address(), func(c conn) error { return c.do("CLUSTER", "FAILOVER", "TAKEOVER") }); err != nil {
		return err
	}
	return m.await(ctx, servers.Primary)
}

// Follow does nothing: a member learns from the others that it was replaced.
func (m *member) Follow(servers.Peer) error { return nil }
