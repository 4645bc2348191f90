package redis

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
)

// SentinelSoftware is the software of Sentinels.
const SentinelSoftware = "redis-sentinel"

// SentinelMaster is the name that Sentinels use for the primary they watch.
const SentinelMaster = "lockcheck"

// Options of a Sentinel. monitor is the name of the primary, replicas a
// comma-separated list of its replicas. All other options are Sentinel's own.
const (
	monitorOption  = "monitor"
	replicasOption = "replicas"
)

// redis-sentinel is a Redis server that runs as a Sentinel. Sentinels that start
// together know each other from the start, and agree by majority.
func init() {
	servers.Register(servers.Software{
		Name:      SentinelSoftware,
		Binary:    "redis",
		Ports:     []int{26379},
		Cluster:   true,
		Promotes:  true,
		Announces: true,
		Group:     SentinelMaster,
		Needs: func(s backends.Server) []string {
			return append(servers.ServersIn(monitorOption)(s), replicasOf(s)...)
		},
		Programs: sentinelPrograms,
	})
}

func replicasOf(s backends.Server) []string {
	if s.Options[replicasOption] == "" {
		return nil
	}
	return strings.Split(s.Options[replicasOption], ",")
}

func sentinelPrograms(s servers.Site) ([]servers.Program, error) {
	var group []*sentinel
	for i, server := range s.Servers {
		if err := servers.CheckOptions(server, regexp.MustCompile(`^(monitor|replicas|down-after-milliseconds|failover-timeout)$`)); err != nil {
			return nil, err
		}
		if server.Options[monitorOption] == "" || len(replicasOf(server)) == 0 {
			return nil, fmt.Errorf("server %s: a Sentinel needs the options %s and %s", server.Name, monitorOption, replicasOption)
		}
		port, err := s.Port()
		if err != nil {
			return nil, err
		}
		x := &sentinel{bin: s.Bin, dir: s.Dirs[i], port: port, replicas: len(replicasOf(server)), timing: map[string]string{}, inContainer: s.Image != nil}
		x.patient = s.Patient
		if x.host, err = s.Host(server.Name); err != nil {
			return nil, err
		}
		for k, v := range server.Options {
			if k != monitorOption && k != replicasOption {
				x.timing[k] = v
			}
		}
		id := make([]byte, 20)
		_, _ = rand.Read(id) // never fails
		x.id = hex.EncodeToString(id)
		p, err := s.Reach(server.Name, server.Options[monitorOption])
		if err != nil {
			return nil, err
		}
		monitored, ok := p.Program.(*redis)
		if !ok {
			return nil, fmt.Errorf("server %s: %s is not a Redis server", server.Name, server.Options[monitorOption])
		}
		// Use the primary's own address, not that of a proxy: Sentinels
		// identify a primary by its address when they agree that it is down.
		x.primary = monitored.address()
		group = append(group, x)
	}
	var all []servers.Program
	for _, x := range group {
		x.group = group
		all = append(all, x)
	}
	return all, nil
}

type sentinel struct {
	bin         servers.Binary
	dir         string
	host        string // where clients reach it
	port        int
	inContainer bool
	id          string // 40 hexadecimal digits
	primary     string // address
	replicas    int
	timing      map[string]string
	patient     bool
	group       []*sentinel // including this one
}

func (x *sentinel) Prepare(context.Context, bool) error {
	if err := os.Mkdir(x.dir, 0o700); err != nil {
		return err
	}
	var conf strings.Builder
	host, port, err := net.SplitHostPort(x.primary)
	if err != nil {
		return err
	}
	fmt.Fprintf(&conf, "%sport %d\ndir %q\nsentinel myid %s\n", x.binding(), x.port, x.dir, x.id)
	fmt.Fprintf(&conf, "sentinel monitor %s %s %s %d\n", SentinelMaster, host, port, x.quorum())
	timeouts := x.timeouts(false)
	for _, k := range slices.Sorted(maps.Keys(timeouts)) {
		fmt.Fprintf(&conf, "sentinel %s %s %s\n", k, SentinelMaster, timeouts[k])
	}
	// Otherwise the Sentinels take seconds to find each other.
	for _, other := range x.group {
		if other != x {
			fmt.Fprintf(&conf, "sentinel known-sentinel %s %s %d %s\n", SentinelMaster, other.host, other.port, other.id)
		}
	}
	return os.WriteFile(x.conf(), []byte(conf.String()), 0o600)
}

// binding returns the configuration for the address to listen on.
func (x *sentinel) binding() string {
	if x.inContainer {
		return "bind 0.0.0.0\nprotected-mode no\n"
	}
	return "bind 127.0.0.1\n"
}

func (x *sentinel) conf() string { return filepath.Join(x.dir, "sentinel.conf") }

func (x *sentinel) Command() (*exec.Cmd, error) {
	return exec.Command(x.bin.Path, x.conf(), "--sentinel"), nil
}

// Ready checks the process id, and that the Sentinel sees the primary, its
// replicas and the other Sentinels.
func (x *sentinel) Ready(ctx context.Context, pid int) error {
	return withConn(ctx, x.address(), func(c conn) error {
		if err := c.checkProcess(pid); err != nil {
			return err
		}
		pairs, err := ask[[]any](c, "SENTINEL", "MASTER", SentinelMaster)
		if err != nil {
			return err
		}
		state := byName(pairs)
		replicas, others := state["num-slaves"], state["num-other-sentinels"]
		if replicas != strconv.Itoa(x.replicas) || others != strconv.Itoa(len(x.group)-1) {
			return fmt.Errorf("it sees %v replicas and %v other Sentinels, not %d and %d", replicas, others, x.replicas, len(x.group)-1)
		}
		return nil
	})
}

func (x *sentinel) Ended() error    { return nil }
func (x *sentinel) URL() string     { return "redis://" + x.address() }
func (x *sentinel) address() string { return net.JoinHostPort(x.host, strconv.Itoa(x.port)) }
func (x *sentinel) Listens() []int  { return []int{x.port} }
