package servers

import (
	"context"
	"errors"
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
)

// redis is a Redis server. Its options are directives of its configuration file. By
// default it has no persistence. The option replicaof is the name of another server.
func init() {
	Register(Software{
		Name:    "redis",
		program: "redis-server",
		version: regexp.MustCompile(`\bv=(\S+)`),
		image:   image{name: "redis", version: "7.4", user: "0:0"},
		ports:   []int{6379},
		schemes: []string{"redis", "rediss"},
		example: "redis://127.0.0.1:6379",
		requires: []requirement{{
			name: "redis-server", disables: "all backends on Redis",
			packages: map[string]string{"apt-get": "redis-server", "dnf": "redis", "apk": "redis", "brew": "redis"},
			hint:     "install Redis 6.2 or later",
		}},
		needs: serversIn(replicaOf),
		programs: func(s site) ([]program, error) {
			var all []program
			for i, server := range s.servers {
				err := checkOptions(server, regexp.MustCompile(`^[a-z-]+$`), "bind", "port", "dir", "daemonize", "logfile", "requirepass")
				if err != nil {
					return nil, err
				}
				port, err := s.port()
				if err != nil {
					return nil, err
				}
				r := &redis{bin: s.bin, dir: s.dirs[i], options: server.Options, port: port, inContainer: s.image != nil}
				if r.host, err = s.hostOf(server.Name); err != nil {
					return nil, err
				}
				if name := server.Options[replicaOf]; name != "" {
					primary, err := s.reach(server.Name, name)
					if err != nil {
						return nil, err
					}
					r.primary = primary.address
				}
				all = append(all, r)
			}
			return all, nil
		},
	})
}

type redis struct {
	bin         Binary
	dir         string
	options     map[string]string
	host        string // where clients reach it
	port        int
	primary     string // address of the server that this one replicates, or ""
	synced      bool   // it has received all of the primary's data
	inContainer bool   // it runs in a container
}

func (r *redis) prepare(context.Context, bool) error {
	if err := os.Mkdir(r.dir, 0o700); err != nil {
		return err
	}
	var conf strings.Builder
	fmt.Fprintf(&conf, "%sport %d\ndir %q\nsave \"\"\nappendonly no\n", r.binding(), r.port, r.dir)
	if compareNumbers(r.bin.Version, "7") >= 0 {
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

func (r *redis) command() (*exec.Cmd, error) { return exec.Command(r.bin.Path, r.conf()), nil }

// ready sends PING and checks the process id. A server that is still loading its data
// refuses PING.
func (r *redis) ready(ctx context.Context, pid int) error {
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

func (r *redis) ended() error    { return nil }
func (r *redis) url() string     { return "redis://" + r.address() }
func (r *redis) address() string { return net.JoinHostPort(r.host, strconv.Itoa(r.port)) }
func (r *redis) listens() []int  { return []int{r.port} }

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
	// The answer is "slave", host, port, state, offset.
	role, err := ask[[]any](c, "ROLE")
	if err != nil {
		return err
	}
	if len(role) < 4 || role[0] != "slave" || role[3] != "connected" {
		return fmt.Errorf("its role is %v, not that of a connected replica", role)
	}
	r.synced = true
	return nil
}

func (r *redis) time(ctx context.Context) (now time.Time, err error) {
	err = withConn(ctx, r.address(), func(c conn) error {
		answer, err := ask[[]any](c, "TIME")
		if err != nil {
			return err
		}
		var seconds, micros int64
		if _, err := fmt.Sscan(fmt.Sprintln(answer...), &seconds, &micros); err != nil {
			return fmt.Errorf("the answer to TIME is %v: %w", answer, err)
		}
		now = time.Unix(seconds, micros*int64(time.Microsecond))
		return nil
	})
	return now, err
}

func (r *redis) role(ctx context.Context) (role string, err error) {
	err = withConn(ctx, r.address(), func(c conn) error {
		answer, err := ask[[]any](c, "ROLE")
		switch {
		case err != nil:
			return err
		case len(answer) > 0 && answer[0] == "master":
			role = Primary
		default:
			role = Replica
		}
		return nil
	})
	return role, err
}

func (r *redis) promote(ctx context.Context) error {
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
	return r.await(ctx, Primary)
}

func (r *redis) await(ctx context.Context, want string) error {
	for {
		role, err := r.role(ctx)
		if err == nil && role == want {
			return nil
		}
		select {
		case <-time.After(poll):
		case <-ctx.Done():
			return fmt.Errorf("it is %s, not %s: %w", role, want, context.Cause(ctx))
		}
	}
}

func (r *redis) follow(to peer) error {
	r.primary, r.synced = to.address, false
	// The last replicaof line counts.
	return appendTo(r.conf(), "\n"+r.replication())
}

// LimitMemory makes the server evict all its keys, and then leaves it little memory for
// new ones, so that it may evict any key to store another. It returns the number of
// evicted keys. FreeMemory undoes it.
func (n *Node) LimitMemory(ctx context.Context) (int64, error) {
	var evicted int64
	err := n.redis(func(r *redis) error {
		return withConn(ctx, r.address(), func(c conn) (err error) {
			evicted, err = r.evict(ctx, c)
			return err
		})
	})
	return evicted, err
}

// spare is the memory left for new keys, in bytes.
const spare = 64 << 10

func (r *redis) evict(ctx context.Context, c conn) (int64, error) {
	before, err := c.info("stats", "evicted_keys")
	if err != nil {
		return 0, err
	}
	if err := c.do("CONFIG", "SET", "maxmemory-policy", "allkeys-random"); err != nil {
		return 0, err
	}
	if err := c.do("CONFIG", "SET", "maxmemory", "1"); err != nil {
		return 0, err
	}
	// Every command makes the server evict keys. Continue until none is
	// left.
	for {
		left, err := ask[int](c, "DBSIZE")
		if err != nil {
			return 0, err
		}
		if left == 0 {
			break
		}
		select {
		case <-time.After(poll):
		case <-ctx.Done():
			return 0, fmt.Errorf("%d keys are left: %w", left, context.Cause(ctx))
		}
	}
	used, err := c.info("memory", "used_memory")
	if err != nil {
		return 0, err
	}
	if err := c.do("CONFIG", "SET", "maxmemory", fmt.Sprint(used+spare)); err != nil {
		return 0, err
	}
	after, err := c.info("stats", "evicted_keys")
	return after - before, err
}

// FreeMemory restores the memory settings that the server was started
// with.
func (n *Node) FreeMemory(ctx context.Context) error {
	return n.redis(func(r *redis) error {
		return withConn(ctx, r.address(), func(c conn) error {
			for option, standard := range map[string]string{"maxmemory": "0", "maxmemory-policy": "noeviction"} {
				if v, ok := r.options[option]; ok {
					standard = v
				}
				if err := c.do("CONFIG", "SET", option, standard); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

// redis calls f with the Redis server of the node. It returns an error if the node runs
// other software.
func (n *Node) redis(f func(*redis) error) error {
	if r, ok := n.program.(*redis); ok {
		if err := f(r); err != nil {
			return fmt.Errorf("%s: %w", n.Name(), err)
		}
		return nil
	}
	return fmt.Errorf("%s is %s, not redis: %w", n.Name(), n.Software(), errors.ErrUnsupported)
}
