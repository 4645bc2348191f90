// Package redis describes how to run Redis servers and their Sentinels.
package redis

import (
	"context"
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
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// redis is a Redis server. Its options are directives of its configuration file. By
// default it has no persistence. The option replicaof is the name of another server.
func init() {
	servers.Register(servers.Software{
		Name:    "redis",
		Program: "redis-server",
		Forks:   []servers.Fork{{Name: "valkey", Program: "valkey-server"}},
		Version: regexp.MustCompile(`\bv=(\S+)`),
		Image:   servers.Image{Name: "redis", Version: "7.4", User: "0:0"},
		Ports:   []int{6379},
		Schemes: []string{"redis", "rediss", "valkey", "valkeys", "redis-sentinel", "redis+sentinel"},
		Inspect: inspect,
		Silence: silence,
		Requires: []servers.Requirement{{
			Name: "redis-server", Disables: "all backends on Redis",
			Packages: map[string]string{"apt-get": "redis-server", "dnf": "redis", "apk": "redis", "brew": "redis"},
			Hint:     "install Redis 6.2 or later, or Valkey",
		}},
		Needs: servers.ServersIn(replicaOf),
		Programs: func(s servers.Site) ([]servers.Program, error) {
			var all []servers.Program
			for i, server := range s.Servers {
				r, err := newRedis(s, i)
				if err != nil {
					return nil, err
				}
				if name := server.Options[replicaOf]; name != "" {
					primary, err := s.Reach(server.Name, name)
					if err != nil {
						return nil, err
					}
					r.primary = primary.Address
				}
				all = append(all, r)
			}
			return all, nil
		},
	})
}

var silence = servers.Silence{Timeout: "the setting timeout", Keepalive: "tcp-keepalive, by default 5 minutes"}

var _ interface {
	servers.Replicated
	servers.Streamer
	servers.Clock
	servers.Evicter
	servers.Lister
} = (*redis)(nil)

type redis struct {
	bin         servers.Binary
	dir         string
	options     map[string]string
	host        string // where clients reach it
	port        int
	primary     string // address of the server that this one replicates, or ""
	synced      bool   // it has received all of the primary's data
	inContainer bool   // it runs in a container
}

// newRedis lays out the ith server of a site.
func newRedis(s servers.Site, i int) (r *redis, err error) {
	server := s.Servers[i]
	err = servers.CheckOptions(server, regexp.MustCompile(`^[a-z-]+$`), "bind", "port", "dir", "daemonize", "logfile", "requirepass")
	if err != nil {
		return nil, err
	}
	r = &redis{bin: s.Bin, dir: s.Dirs[i], options: server.Options, inContainer: s.Image != nil}
	if r.port, err = s.Port(); err != nil {
		return nil, err
	}
	r.host, err = s.Host(server.Name)
	return r, err
}

func (r *redis) Prepare(context.Context, bool) error {
	if err := os.Mkdir(r.dir, 0o700); err != nil {
		return err
	}
	var conf strings.Builder
	fmt.Fprintf(&conf, "%sport %d\ndir %q\nsave \"\"\nappendonly no\n", r.binding(), r.port, r.dir)
	if servers.CompareNumbers(r.bin.Version, "7") >= 0 {
		conf.WriteString("enable-debug-command local\n")
	}
	for _, k := range slices.Sorted(maps.Keys(r.options)) {
		v := r.options[k]
		if k == replicaOf {
			continue
		}
		if v == "" {
			v = `""`
		}
		fmt.Fprintf(&conf, "%s %s\n", k, v)
	}
	conf.WriteString(r.replication())
	return os.WriteFile(r.conf(), []byte(conf.String()), 0o600)
}

// binding returns the configuration lines for the address to listen on. A container is
// on networks of its own, so the server there needs no protected mode.
func (r *redis) binding() string {
	if r.inContainer {
		return "bind 0.0.0.0\nprotected-mode no\nreplica-announce-ip " + r.host + "\n"
	}
	return "bind 127.0.0.1\n"
}

func (r *redis) conf() string { return filepath.Join(r.dir, "redis.conf") }

func (r *redis) Command() (*exec.Cmd, error) { return exec.Command(r.bin.Path, r.conf()), nil }

// Ready sends PING and checks the process id. A server that is still loading its data
// refuses PING.
func (r *redis) Ready(ctx context.Context, pid int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return withConn(ctx, r.address(), func(c conn) error {
		if err := c.do("PING"); err != nil {
			return err
		}
		if err := c.checkProcess(pid); err != nil {
			return err
		}
		return r.linked(c)
	})
}

func (r *redis) Ended() error    { return nil }
func (r *redis) URL() string     { return "redis://" + r.address() }
func (r *redis) address() string { return net.JoinHostPort(r.host, strconv.Itoa(r.port)) }
func (r *redis) Listens() []int  { return []int{r.port} }

// replicaOf is the option that names the server to replicate.
const replicaOf = "replicaof"

// replication returns the configuration lines that make the server a replica.
func (r *redis) replication() string {
	if r.primary == "" {
		return ""
	}
	host, port, _ := net.SplitHostPort(r.primary) // we built the address ourselves
	return fmt.Sprintf("%s %s %s\n", replicaOf, host, port)
}

// linked returns an error until a replica has received all of its primary's data. From
// then on, the replica counts as ready even without its primary, which may never come
// back.
func (r *redis) linked(c conn) error {
	if r.primary == "" || r.synced {
		return nil
	}
	err := c.replicates()
	r.synced = err == nil
	return err
}

// replicates returns an error unless the server is a replica that has all of its primary's data.
func (c conn) replicates() error {
	// The answer is "slave", host, port, state, offset.
	role, err := ask[[]any](c, "ROLE")
	if err == nil && (len(role) < 4 || role[0] != "slave" || role[3] != "connected") {
		err = fmt.Errorf("its role is %v, not that of a connected replica", role)
	}
	return err
}

func (r *redis) Time(ctx context.Context) (now time.Time, err error) {
	err = withConn(ctx, r.address(), func(c conn) error {
		answer, err := ask[[]any](c, "TIME")
		if err != nil {
			return err
		}
		var seconds, micros int64
		if _, err := fmt.Sscan(fmt.Sprintln(answer...), &seconds, &micros); err != nil {
			return fmt.Errorf("the response to TIME is %v: %w", answer, err)
		}
		now = time.Unix(seconds, micros*int64(time.Microsecond))
		return nil
	})
	return now, err
}

func (r *redis) Role(ctx context.Context) (role string, err error) {
	err = withConn(ctx, r.address(), func(c conn) error {
		answer, err := ask[[]any](c, "ROLE")
		switch {
		case err != nil:
			return err
		case len(answer) > 0 && answer[0] == "master":
			role = servers.Primary
		default:
			role = servers.Replica
		}
		return nil
	})
	return role, err
}

func (r *redis) Promote(ctx context.Context) error {
	err := withConn(ctx, r.address(), func(c conn) error {
		if err := c.do("REPLICAOF", "NO", "ONE"); err != nil {
			return err
		}
		return c.do("CONFIG", "REWRITE") // keeps it a primary after a restart
	})
	if err != nil {
		return err
	}
	r.primary = ""
	return r.await(ctx, servers.Primary)
}

func (r *redis) await(ctx context.Context, want string) error {
	for {
		role, err := r.Role(ctx)
		if err == nil && role == want {
			return nil
		}
		select {
		case <-time.After(servers.Poll):
		case <-ctx.Done():
			return fmt.Errorf("it is %s, not %s: %w", role, want, context.Cause(ctx))
		}
	}
}

func (r *redis) Follow(to servers.Peer) error {
	r.primary, r.synced = to.Address, false
	// The last replicaof line counts.
	return servers.AppendTo(r.conf(), "\n"+r.replication())
}
