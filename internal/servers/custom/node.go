package custom

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// descriptionOption is the option of a server that holds its Config, as JSON.
const descriptionOption = "description"

func init() {
	servers.Register(servers.Software{Name: Name, Described: true, Local: "its command is for this machine", Cluster: true, Anywhere: true, Programs: programs})
}

// node is one of the user's servers.
type node struct {
	config *Config
	name   string
	host   string
	dir    string
	ports  map[string]int    // by placeholder
	values map[string]string // of all placeholders
	dial   func(ctx context.Context, network, addr string) (net.Conn, error)
}

var _ servers.Described = (*node)(nil)

// programs lays out the servers of a site. Those of a lock and those of its data are separate clusters, and
// their names begin with different words.
func programs(s servers.Site) ([]servers.Program, error) {
	stem, _, _ := strings.Cut(s.Servers[0].Name, "-")
	n := slices.IndexFunc(s.Servers, func(other backends.Server) bool { return !strings.HasPrefix(other.Name, stem) })
	if n < 0 {
		return cluster(s)
	}
	rest := s
	s.Servers, s.Dirs, rest.Servers, rest.Dirs = s.Servers[:n], s.Dirs[:n], s.Servers[n:], s.Dirs[n:]
	first, err := cluster(s)
	if err != nil {
		return nil, err
	}
	others, err := programs(rest)
	return append(first, others...), err
}

func cluster(s servers.Site) ([]servers.Program, error) {
	var c Config
	if err := json.Unmarshal([]byte(s.Servers[0].Options[descriptionOption]), &c); err != nil {
		return nil, fmt.Errorf("the description of the server: %w", err)
	}
	if s.Dial != nil && (c.Ready != "" || !slices.ContainsFunc(settings.Placeholders(slices.Concat(c.Command, c.Env)...), isHost)) {
		return nil, errors.New("in a network namespace, the server must listen on {host} or {address}, and cannot have a command ready")
	}
	nodes := make([]*node, len(s.Servers))
	for i := range nodes {
		var err error
		if nodes[i], err = newNode(&c, s, i); err != nil {
			return nil, err
		}
	}
	var all []servers.Program
	for _, n := range nodes {
		if err := n.learnAnnounced(nodes, s); err != nil {
			return nil, err
		}
		all = append(all, n)
	}
	return all, nil
}

func isHost(placeholder string) bool { return placeholder == hostName || placeholder == addressName }

// newNode lays out the ith server of a site.
func newNode(c *Config, s servers.Site, i int) (n *node, err error) {
	n = &node{config: c, name: s.Servers[i].Name, dir: s.Dirs[i], ports: map[string]int{}, dial: s.Dial}
	if n.dial == nil {
		n.dial = new(net.Dialer).DialContext
	}
	if n.host, err = s.Host(n.name); err != nil {
		return nil, err
	}
	n.values = map[string]string{hostName: n.host, dirName: n.dir, nodeName: strconv.Itoa(i + 1)}
	for _, name := range portNames() {
		if n.ports[name], err = s.Port(); err != nil {
			return nil, err
		}
		n.values[name] = strconv.Itoa(n.ports[name])
	}
	n.values[addressName] = n.address(portName)
	return n, nil
}

// address returns the address of the port with the given placeholder.
func (n *node) address(port string) string { return net.JoinHostPort(n.host, n.values[port]) }

// learnAnnounced adds the values of the placeholders for the addresses at which others reach the nodes.
func (n *node) learnAnnounced(nodes []*node, s servers.Site) error {
	for _, name := range settings.Placeholders(n.config.Texts()...) {
		number, part, ok := parseAnnounced(name)
		if !ok {
			continue
		}
		target, port := n, part
		if number > 0 {
			target = nodes[number-1]
		}
		if isHost(part) {
			port = portName
		}
		at, err := s.Announce(target.name, target.address(port))
		if err != nil {
			return err
		}
		switch host, number, _ := net.SplitHostPort(at); part {
		case addressName:
			n.values[name] = at
		case hostName:
			n.values[name] = host
		default:
			n.values[name] = number
		}
	}
	return nil
}

func (n *node) expand(text string) string {
	expanded, _ := settings.Expand(text, n.values) // Config.Complete has checked the names
	return expanded
}

// command returns a command of the description, with the values of its placeholders.
func (n *node) command(args []string) *exec.Cmd {
	args = slices.Clone(args)
	for i := range args {
		args[i] = n.expand(args[i])
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir, cmd.Env = n.config.Dir, os.Environ()
	for _, variable := range n.config.Env {
		cmd.Env = append(cmd.Env, n.expand(variable))
	}
	return cmd
}

func (n *node) Prepare(context.Context, bool) error { return os.Mkdir(n.dir, 0o700) }
func (n *node) Command() (*exec.Cmd, error)         { return n.command(n.config.Command), nil }
func (n *node) Ended() error                        { return nil }
func (n *node) URL() string                         { return n.expand(cmp.Or(n.config.URL, DefaultURL)) }
func (n *node) Listens() []int                      { return []int{n.ports[portName]} }
func (n *node) Description() string                 { return n.config.String() }
func (n *node) StartLimit() time.Duration           { return cmp.Or(n.config.Timeout, defaultTimeout) }

// attemptLimit ends a readiness command that hangs, so that it can be tried again.
const attemptLimit = 10 * time.Second

// Ready connects to the main port, and then runs the user's command.
func (n *node) Ready(ctx context.Context, _ int) error {
	ctx, cancel := context.WithTimeout(ctx, attemptLimit)
	defer cancel()
	conn, err := n.dial(ctx, "tcp", n.address(portName))
	if err != nil {
		return err
	}
	conn.Close()
	if n.config.Ready == "" {
		return nil
	}
	if _, err := servers.Output(ctx, n.command(shell.Script(n.config.Ready))); err != nil {
		return fmt.Errorf("the command ready failed: %w", err)
	}
	return nil
}
