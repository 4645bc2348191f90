// Package nats describes how to run NATS servers.
package nats

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// syncInterval is the option of a NATS server that says how often it writes data to its
// disk: "always" before it confirms anything, or a duration.
const syncInterval = "sync_interval"

// nats is a NATS server with JetStream, which stores data: an installed program, or else
// this program with the embedded server.
func init() {
	servers.Register(servers.Software{
		Name:    "nats",
		Program: "nats-server",
		Version: regexp.MustCompile(`nats-server: v(\S+)`),
		Schemes: []string{"nats", "tls"},
		Requires: []servers.Requirement{{
			Name: "nats-server", Disables: "nothing: the embedded nats-server is used",
			Packages: map[string]string{"brew": "nats-server"},
			Hint:     "nothing to do",
		}},
		Cluster:  true,
		Promotes: true,
		Programs: func(s servers.Site) ([]servers.Program, error) {
			var all []servers.Program
			cluster := make([]*nats, len(s.Servers))
			for i, server := range s.Servers {
				if err := servers.CheckOptions(server, regexp.MustCompile("^"+syncInterval+"$")); err != nil {
					return nil, err
				}
				sync := cmp.Or(server.Options[syncInterval], "2m") // the server's default
				n := &nats{bin: s.Bin, dir: s.Dirs[i], sync: sync, name: server.Name, id: rand.Text(), cluster: cluster, peer: s.Peer}
				for _, port := range []*int{&n.client, &n.route, &n.monitor} {
					var err error
					if *port, err = s.Port(); err != nil {
						return nil, err
					}
				}
				cluster[i] = n
				all = append(all, n)
			}
			return all, nil
		},
	})
}

var _ servers.Replicated = (*nats)(nil)

type nats struct {
	bin                    servers.Binary
	name, dir              string
	sync                   string
	id                     string  // its name in the cluster, which no other server has
	cluster                []*nats // all members, including this one
	peer                   func(server, addr string, peers []string) (string, error)
	client, route, monitor int // ports
}

func (n *nats) Prepare(context.Context, bool) error {
	if err := os.Mkdir(n.dir, 0o700); err != nil {
		return err
	}
	conf := fmt.Sprintf("server_name: %q\nlisten: %q\nhttp: %q\njetstream {\n  store_dir: %q\n  %s: %q\n}\n",
		n.id, servers.Address(n.client), servers.Address(n.monitor), filepath.Join(n.dir, "data"), syncInterval, n.sync)
	if len(n.cluster) > 1 {
		var routes []string
		for _, other := range n.cluster {
			if other == n {
				continue
			}
			to := servers.Address(other.route)
			if n.peer != nil {
				var err error
				if to, err = n.peer(other.name, to, []string{n.name}); err != nil {
					return err
				}
			}
			routes = append(routes, strconv.Quote("nats://"+to))
		}
		// Members tell each other their addresses. The advertised one leads nowhere, so that they
		// use only the given routes, on which a run injects faults.
		conf += fmt.Sprintf(`cluster {
  name: lockcheck
  listen: %q
  advertise: "127.0.0.1:1"
  no_advertise: true
  pool_size: -1
  routes: [%s]
}
`, servers.Address(n.route), strings.Join(routes, ", "))
	}
	return os.WriteFile(n.conf(), []byte(conf), 0o600)
}

func (n *nats) conf() string { return filepath.Join(n.dir, "nats.conf") }

func (n *nats) Command() (*exec.Cmd, error) {
	if n.bin.Path == servers.Embedded {
		return servers.EmbeddedCommand("nats", n.conf())
	}
	return exec.Command(n.bin.Path, "--config", n.conf()), nil
}

// Ready reads the server's greeting, which has its name. The server listens only once it
// has loaded its data.
func (n *nats) Ready(ctx context.Context, _ int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", servers.Address(n.client))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	greeting, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return fmt.Errorf("no greeting: %w", err)
	}
	var info struct {
		Name      string `json:"server_name"`
		JetStream bool   `json:"jetstream"`
	}
	if err := json.Unmarshal([]byte(strings.TrimPrefix(greeting, "INFO ")), &info); err != nil {
		return fmt.Errorf("the greeting is %q: %w", greeting, err)
	}
	if info.Name != n.id || !info.JetStream {
		return fmt.Errorf("the server on port %d is %q with JetStream %v, not %q with JetStream", n.client, info.Name, info.JetStream, n.id)
	}
	return n.ask(ctx, "healthz", new(struct{})) // a member is healthy when it knows a leader
}

// ask queries the server's monitoring endpoint.
func (n *nats) ask(ctx context.Context, what string, answer any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+servers.Address(n.monitor)+"/"+what, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body) // the status says enough
		return fmt.Errorf("%s: %s: %s", what, response.Status, text)
	}
	return json.NewDecoder(response.Body).Decode(answer)
}

// Role returns this server's role for the bucket that holds the locks. Each bucket has a leader
// of its own.
func (n *nats) Role(ctx context.Context) (string, error) {
	if len(n.cluster) == 1 {
		return servers.Primary, nil
	}
	var answer struct {
		Accounts []struct {
			Buckets []struct {
				Cluster struct{ Leader string }
			} `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := n.ask(ctx, "jsz?accounts=true&streams=true", &answer); err != nil {
		return "", err
	}
	role := servers.Electing
	for _, account := range answer.Accounts {
		for _, bucket := range account.Buckets {
			switch bucket.Cluster.Leader {
			case n.id:
				return servers.Primary, nil
			case "":
			default:
				role = servers.Replica
			}
		}
	}
	return role, nil
}

func (n *nats) Promote(context.Context) error {
	return fmt.Errorf("lockcheck cannot tell NATS which server should lead: %w", errors.ErrUnsupported)
}
func (n *nats) Follow(servers.Peer) error { return nil } // it finds the leader itself

func (n *nats) Ended() error   { return nil }
func (n *nats) URL() string    { return "nats://" + servers.Address(n.client) }
func (n *nats) Listens() []int { return []int{n.client, n.route, n.monitor} }
