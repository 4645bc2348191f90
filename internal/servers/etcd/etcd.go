// Package etcd describes how to run the members of an etcd cluster.
package etcd

import (
	"bytes"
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
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// etcdOptions matches the options that a server may have. etcd ignores unknown options,
// so a run with a misspelled one would not test what it claims.
var etcdOptions = regexp.MustCompile(`^(heartbeat-interval|election-timeout|snapshot-count|quota-backend-bytes)$`)

// etcd is a member of an etcd cluster: an installed program, or else this
// program with the embedded server. Options are those of etcd's configuration
// file, see etcdOptions.
func init() {
	servers.Register(servers.Software{
		Name:    "etcd",
		Program: "etcd",
		Version: regexp.MustCompile(`etcd Version: (\S+)`),
		Image:   servers.Image{Name: "quay.io/coreos/etcd", Version: "3.5.21", Prefix: "v", Prefixed: true, User: "0:0"},
		Ports:   []int{2379, 2380},
		Schemes: []string{"http", "https"},
		Requires: []servers.Requirement{{
			Name: "etcd", Disables: "nothing: the embedded etcd is used",
			Packages: map[string]string{"apt-get": "etcd-server", "dnf": "etcd", "apk": "etcd", "brew": "etcd"},
			Hint:     "nothing to do",
		}},
		Leads:     true,
		Cluster:   true,
		Shareable: true,
		Programs: func(s servers.Site) ([]servers.Program, error) {
			cluster := &etcdCluster{token: "lockcheck-" + rand.Text(), bin: s.Bin, shared: s.Shared}
			for i, server := range s.Servers {
				if err := servers.CheckOptions(server, etcdOptions); err != nil {
					return nil, err
				}
				m := &etcd{cluster: cluster, name: server.Name, dir: s.Dirs[i], options: map[string]int{}}
				for k, v := range server.Options {
					n, err := strconv.Atoi(v)
					if err != nil {
						return nil, fmt.Errorf("server %s: option %q: %q is not a whole number", server.Name, k, v)
					}
					m.options[k] = n
				}
				if err := m.place(s); err != nil {
					return nil, err
				}
				for _, port := range []*int{&m.client, &m.peer} {
					var err error
					if *port, err = s.Port(); err != nil {
						return nil, err
					}
				}
				cluster.members = append(cluster.members, m)
			}
			if err := cluster.advertise(s.Peer); err != nil {
				return nil, err
			}
			var all []servers.Program
			for _, m := range cluster.members {
				all = append(all, m)
			}
			return all, nil
		},
	})
}

// place determines where a member listens and where others reach it.
func (m *etcd) place(s servers.Site) (err error) {
	if m.host, err = s.Host(m.name); err != nil {
		return err
	}
	m.bind, m.peerHost = m.host, m.host
	if s.Image != nil {
		m.bind, m.peerHost = "0.0.0.0", s.Image.PeerHost(m.name)
		m.apart = s.Image.Published()
	}
	return nil
}

type etcdCluster struct {
	token   string
	bin     servers.Binary
	shared  bool
	members []*etcd
}

// advertise sets the peer URL that each member announces to the others. If there are
// other members and peer is set, peer returns the address for it.
func (c *etcdCluster) advertise(peer func(server, addr string, peers []string) (string, error)) error {
	for _, m := range c.members {
		m.advertised = m.ownPeerURL()
		if peer == nil || len(c.members) == 1 {
			continue
		}
		var others []string
		for _, o := range c.members {
			if o != m {
				others = append(others, o.name)
			}
		}
		addr, err := peer(m.name, net.JoinHostPort(m.peerHost, strconv.Itoa(m.peer)), others)
		if err != nil {
			return err
		}
		m.advertised = "http://" + addr
	}
	return nil
}

// initial returns the member list that every member starts with.
func (c *etcdCluster) initial() string {
	var all []string
	for _, m := range c.members {
		all = append(all, m.name+"="+m.peerURL())
	}
	return strings.Join(all, ",")
}

var _ servers.Replicated = (*etcd)(nil)

type etcd struct {
	cluster      *etcdCluster
	name, dir    string
	options      map[string]int
	client, peer int
	host         string // where the harness and clients reach it
	peerHost     string // where the other members reach it
	bind         string // address on which it listens
	apart        bool   // the harness cannot reach its peer URL
	advertised   string // peer URL that the other members get
}

func (m *etcd) URL() string           { return httpAt(m.host, m.client) }
func (m *etcd) peerURL() string       { return m.advertised }
func (m *etcd) listenPeerURL() string { return httpAt(m.bind, m.peer) }
func (m *etcd) ownPeerURL() string    { return httpAt(m.peerHost, m.peer) }
func httpAt(host string, port int) string {
	return "http://" + net.JoinHostPort(host, strconv.Itoa(port))
}

func (m *etcd) Listens() []int { return []int{m.client, m.peer} }
func (m *etcd) Ended() error   { return nil }
func (m *etcd) conf() string   { return filepath.Join(m.dir, "etcd.json") }

func (m *etcd) Prepare(ctx context.Context, again bool) error {
	state := "new"
	if again && len(m.cluster.members) > 1 {
		state = "existing"
		if err := m.rejoin(ctx); err != nil {
			return fmt.Errorf("join the cluster again: %w", err)
		}
	}
	if !again {
		if err := m.awaitPrevious(ctx); err != nil {
			return err
		}
	}
	if err := os.Mkdir(m.dir, 0o700); err != nil {
		return err
	}
	conf := map[string]any{
		"name":                        m.name,
		"data-dir":                    filepath.Join(m.dir, "data"),
		"listen-client-urls":          httpAt(m.bind, m.client),
		"advertise-client-urls":       m.URL(),
		"listen-peer-urls":            m.listenPeerURL(),
		"initial-advertise-peer-urls": m.peerURL(),
		"initial-cluster":             m.cluster.initial(),
		"initial-cluster-token":       m.cluster.token,
		"initial-cluster-state":       state,
		"enable-grpc-gateway":         true, // used by Ready and rejoin
		// Otherwise members can only rejoin once the cluster is five seconds old.
		"strict-reconfig-check": false,
		"logger":                "zap",
		"log-outputs":           []string{"stderr"},
	}
	if m.cluster.shared {
		conf["unsafe-no-fsync"] = true // it never starts again
	}
	for k, v := range m.options {
		conf[k] = v
	}
	// etcd reads YAML, which includes JSON.
	b, err := json.MarshalIndent(conf, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(m.conf(), b, 0o600)
}

// awaitPrevious waits until the previous member, if any, answers its peers. A new member
// first asks every other member whether it was in the cluster before. If all members
// started at the same time, they would wait for each other, one second per member.
func (m *etcd) awaitPrevious(ctx context.Context) error {
	i := slices.Index(m.cluster.members, m)
	if i == 0 || m.apart {
		return nil
	}
	before := m.cluster.members[i-1]
	var last error
	for {
		err := before.answersPeers(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s, which starts first, does not answer its peers: %w (last: %w)", before.name, context.Cause(ctx), cmp.Or(last, err))
		case <-time.After(servers.Poll):
			last = err
		}
	}
}

func (m *etcd) answersPeers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return call(ctx, http.MethodGet, m.ownPeerURL()+"/members", nil, nil)
}

func (m *etcd) Command() (*exec.Cmd, error) {
	if m.cluster.bin.Path != servers.Embedded {
		return exec.Command(m.cluster.bin.Path, "--config-file", m.conf()), nil
	}
	return servers.EmbeddedCommand("etcd", m.conf())
}

// etcdMember is an entry in a cluster's list of members.
type etcdMember struct {
	ID       string   `json:"ID"`
	Name     string   `json:"name"`
	PeerURLs []string `json:"peerURLs"`
}

type etcdMembers struct {
	Header struct {
		MemberID string `json:"member_id"`
	} `json:"header"`
	Members []etcdMember `json:"members"`
}

// Ready checks the member's health, which includes a read that a majority
// confirms. It also checks which member answers: a peer address on this
// machine belongs to only one member.
func (m *etcd) Ready(ctx context.Context, _ int) error {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var health struct {
		Health string `json:"health"`
		Reason string `json:"reason"`
	}
	if err := call(ctx, http.MethodGet, m.URL()+"/health", nil, &health); err != nil {
		return err
	}
	if health.Health != "true" {
		return fmt.Errorf("unhealthy: %s", health.Reason)
	}
	list, err := m.list(ctx)
	if err != nil {
		return err
	}
	for _, x := range list.Members {
		if x.ID == list.Header.MemberID {
			if x.Name != m.name || !slices.Contains(x.PeerURLs, m.peerURL()) {
				return fmt.Errorf("the server on port %d is member %q at %v, not %q at %s", m.client, x.Name, x.PeerURLs, m.name, m.peerURL())
			}
			return nil
		}
	}
	return fmt.Errorf("the server on port %d is not a member of its cluster", m.client)
}

func (m *etcd) list(ctx context.Context) (etcdMembers, error) {
	var list etcdMembers
	err := call(ctx, http.MethodPost, m.URL()+"/v3/cluster/member/list", struct{}{}, &list)
	return list, err
}

// rejoinLimit is how long the other members may take to agree on a new
// member. They may have to elect a leader first.
const rejoinLimit = 10 * time.Second

// rejoin makes the other members replace this one with a new member at the same address.
// A member that forgot its votes must not come back under its old id.
func (m *etcd) rejoin(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, rejoinLimit)
	defer cancel()
	for {
		var errs []error
		for _, other := range m.cluster.members {
			if other == m {
				continue
			}
			err := m.replaceThrough(ctx, other)
			if err == nil {
				return nil
			}
			errs = append(errs, fmt.Errorf("through %s: %w", other.name, err))
		}
		select {
		case <-ctx.Done():
			return errors.Join(errs...)
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// replaceThrough asks another member for the replacement. It may be repeated if its
// outcome is unknown, since it removes the member that an earlier call added.
func (m *etcd) replaceThrough(ctx context.Context, other *etcd) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	list, err := other.list(ctx)
	if err != nil {
		return err
	}
	for _, x := range list.Members {
		if slices.Contains(x.PeerURLs, m.peerURL()) {
			req := map[string]string{"ID": x.ID}
			if err := call(ctx, http.MethodPost, other.URL()+"/v3/cluster/member/remove", req, nil); err != nil {
				return err
			}
		}
	}
	req := map[string]any{"peerURLs": []string{m.peerURL()}}
	return call(ctx, http.MethodPost, other.URL()+"/v3/cluster/member/add", req, nil)
}

// etcdHTTP opens a connection for each request, so that no answer can come from before a
// restart.
var etcdHTTP = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// call sends a request with a JSON body and decodes the answer.
func call(ctx context.Context, method, url string, body, answer any) error {
	var r io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return err
		}
		r = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, url, r)
	if err != nil {
		return err
	}
	resp, err := etcdHTTP.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s", url, resp.Status, bytes.TrimSpace(b))
	}
	if answer == nil {
		return nil
	}
	if err := json.Unmarshal(b, answer); err != nil {
		return fmt.Errorf("%s: %w", url, err)
	}
	return nil
}

// etcdStatus is a member's report on itself. Member ids are decimal numbers.
type etcdStatus struct {
	Header struct {
		MemberID string `json:"member_id"`
	} `json:"header"`
	Leader string `json:"leader"` // "" or "0" if there is no leader
}

func (m *etcd) status(ctx context.Context) (etcdStatus, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var s etcdStatus
	err := call(ctx, http.MethodPost, m.URL()+"/v3/maintenance/status", struct{}{}, &s)
	return s, err
}

func (m *etcd) Role(ctx context.Context) (string, error) {
	s, err := m.status(ctx)
	switch {
	case err != nil:
		return "", err
	case s.Leader == "" || s.Leader == "0":
		return servers.Electing, nil
	case s.Leader == s.Header.MemberID:
		return servers.Primary, nil
	default:
		return servers.Replica, nil
	}
}

// Promote makes the leader hand over to this member.
func (m *etcd) Promote(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, rejoinLimit)
	defer cancel()
	for {
		s, err := m.status(ctx)
		if err == nil && s.Leader == s.Header.MemberID {
			return nil
		}
		if err == nil {
			err = m.askLeader(ctx, s)
		}
		if err == nil {
			continue // leadership was handed over: check again
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("it is not the leader: %w", err)
		}
	}
}

// askLeader asks the leader to hand over to the member with status s.
func (m *etcd) askLeader(ctx context.Context, s etcdStatus) error {
	for _, other := range m.cluster.members {
		if other == m {
			continue
		}
		o, err := other.status(ctx)
		if err != nil || o.Header.MemberID != s.Leader {
			continue
		}
		req := map[string]string{"targetID": s.Header.MemberID}
		return call(ctx, http.MethodPost, other.URL()+"/v3/maintenance/transfer-leadership", req, nil)
	}
	return fmt.Errorf("the leader, member %q, is not among the members that answer", s.Leader)
}

func (m *etcd) Follow(servers.Peer) error { return nil } // it finds the leader itself
