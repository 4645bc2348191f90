package run

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Runtimes, the values of Spec.Runtime.
const (
	LocalRuntime   = "local"   // servers are processes of this machine
	DockerRuntime  = "docker"  // servers are containers
	VirtualRuntime = "virtual" // servers and clients are goroutines, in virtual time
)

// Spec is what a user asks for, apart from the scenario. Flags fill it, the run's folder
// stores it, and Command turns it back into a command line.
type Spec struct {
	Backend  backends.Backend `json:"backend"`
	Resource string           `json:"resource,omitempty"` // "" means the backend's default
	Nodes    int              `json:"nodes,omitempty"`    // number of servers; 0 means the backend's default
	TTL      time.Duration    `json:"ttl_ns,omitempty"`   // lease to request; 0 means the scenario's
	Seed     int64            `json:"seed"`               // seed of all random choices
	// Faults are kinds of faults. If there are any, the run injects a random schedule of
	// them instead of the scenario's own faults. The scenario must have a workload.
	Faults []Weighted `json:"faults,omitempty"`
	// Random says that the scenario's own faults are such a schedule, from an earlier run.
	Random bool `json:"random,omitempty"`

	// ProductionTTL is the lease with which the lock is deployed, or 0 if the user has not stated it.
	// Findings of generated stories that depend on time are judged at this lease.
	ProductionTTL time.Duration `json:"production_ttl_ns,omitempty"`

	// NodeOf names the node of each client that shares one with others, so that faults hit them together.
	NodeOf map[string]string `json:"node_of,omitempty"`

	Client   []string          `json:"client,omitempty"`   // command line of an external client; nil means the backend's own client
	Bin      map[string]string `json:"bin,omitempty"`      // paths of server binaries by software, to skip the search
	Runtime  string            `json:"runtime,omitempty"`  // "" means LocalRuntime
	Versions map[string]string `json:"versions,omitempty"` // of container images, by software; see servers.ContainerOptions
	Network  string            `json:"network,omitempty"`  // stage.ProxyNetwork, stage.NetnsNetwork, or "" for the one that the scenario's faults need
	// ClientImage is an image from which each client runs as a container. Client then holds the
	// arguments of its entry point. It needs DockerRuntime.
	ClientImage string `json:"client_image,omitempty"`
	// Servers are running servers, in the backend's order. The run only connects to them,
	// as clients do. If Servers is nil, the run starts the servers that the backend needs.
	// The URLs may contain passwords: use backends.RedactURL before you show them.
	Servers []backends.Endpoint `json:"servers,omitempty"`

	// Server describes the user's own server, or is nil. Backend then has its servers.
	Server *custom.Config `json:"server,omitempty"`
	// Program is a whole program whose copies take the place of clients, or nil.
	Program *program.Config `json:"program,omitempty"`

	// Library is the entry of the catalogue that Client is the adapter of, as NAME@VERSION, or "".
	Library string `json:"library,omitempty"`
	// Hooks names the packages, classes, modules or files of the lock, whose lines get hooks in generated stories.
	Hooks []string `json:"hooks,omitempty"`
	// Lines collects what the hooks of several runs have seen. It may be nil.
	Lines *hooks.Lines `json:"-"`
	// Variant names the options of the lock that Client has, or is "" for the usual ones.
	Variant string `json:"variant,omitempty"`
	// VariantArgs is the number of arguments at the end of Client that choose those options.
	VariantArgs int `json:"variant_args,omitempty"`
	// Short asks for a short search of generated stories.
	Short bool `json:"-"`
	// Shard is the part of the generated stories that this test plays.
	Shard shard.Part `json:"-"`
	// LibraryFailover is a backend with replicas on which that adapter runs, or "".
	LibraryFailover string `json:"-"`
	// Libraries are the versions of the libraries in Client, by module. The report names them.
	Libraries map[string]string `json:"-"`

	// Outsiders says that others may disturb clients and servers too, so a client that ends
	// does not end the run.
	Outsiders bool `json:"outsiders,omitempty"`

	Gate  []string `json:"gate,omitempty"`  // properties whose violation counts; nil means all
	Known []string `json:"known,omitempty"` // properties with a known violation, which does not count
	// Accepted has the findings of a program that do not count.
	Accepted []checker.Harm `json:"accepted,omitempty"`
}

// FindBackend returns the backend of a name, with the servers that the spec describes for it.
func (s Spec) FindBackend(name string) (backends.Backend, error) {
	if len(s.Servers) > 0 {
		return backends.Find(name)
	}
	return custom.FindBackend(name, s.Server)
}

// ExternalClient reports whether the clients are the user's, and not those of the backend.
func (s Spec) ExternalClient() bool {
	return len(s.Client) > 0 || s.ClientImage != "" || s.Program != nil
}

// Lease returns the lease that clients request in a scenario.
func (s Spec) Lease(sc *scenarios.Scenario) time.Duration {
	ttl := cmp.Or(s.TTL, sc.TTL.Of(0))
	if s.Backend.MinTTL != nil {
		ttl = max(ttl, s.Backend.MinTTL(backends.Options{Nodes: s.Nodes, TTL: ttl}))
	}
	return ttl
}

// Secrets returns the passwords and tokens that clients get: in their command, in the addresses
// of the servers, and in the environment.
func (s Spec) Secrets() secret.Set {
	var urls []string
	for _, server := range s.Servers {
		urls = append(urls, server.URL)
	}
	if s.Server != nil {
		urls = append(urls, s.Server.Texts()...)
	}
	if s.Program != nil {
		urls = slices.Concat(urls, s.Program.Texts(), s.Program.Env, s.Program.RequestSecrets(new(request.Client), s.Program.Environment(nil)))
		if data := s.Program.DataServer; data != nil {
			urls = append(urls, data.Texts()...)
		}
	}
	return secret.Find(append(urls, s.Client...), os.Environ())
}

// ownName returns the first word of the commands that reports print. That is "lockcheck" if it is
// on PATH, and otherwise the path with which lockcheck was started.
func ownName() string {
	const name = "lockcheck"
	if _, err := exec.LookPath(name); err != nil && filepath.Base(os.Args[0]) == name {
		return os.Args[0]
	}
	return name
}

// Command returns the command line that runs the scenario again. verb is "run", "reproduce"
// or "verify". The command line contains no passwords.
func (s Spec) Command(verb string, sc *scenarios.Scenario) string {
	args := []string{ownName(), verb, sc.File}
	if sc.Embedded {
		args[2] = sc.Name
	}
	add := func(flag, value string) {
		if value != "" {
			args = append(args, "--"+flag, value)
		}
	}
	var known secret.Set
	if s.Server != nil || len(s.Client) > 0 { // finding them would slow down runs in virtual time
		known = s.Secrets()
	}
	if s.Server != nil {
		server := s.Server.Masked(known)
		add(custom.Field, server.Source)
		if server.FlagURL {
			add(custom.URLFlag, server.URL)
		}
	} else if s.Backend.Name != custom.Name {
		add("backend", s.Backend.Name)
	}
	add("resource", s.Resource)
	if s.Nodes > 0 {
		add("nodes", strconv.Itoa(s.Nodes))
	}
	if s.TTL > 0 {
		add("ttl", s.TTL.String())
	}
	if s.ProductionTTL > 0 {
		add(settings.ProductionTTLField, s.ProductionTTL.String())
	}
	var kinds []string
	for _, f := range s.Faults {
		kinds = append(kinds, f.String())
	}
	add("faults", strings.Join(kinds, ","))
	add("gate", strings.Join(s.Gate, ","))
	add("network", s.Network)
	for _, server := range s.Servers {
		add("endpoints", backends.RedactURL(server.URL))
	}
	if slices.ContainsFunc(s.Servers, func(e backends.Endpoint) bool { return address.IsRemote(e.URL) }) {
		args = append(args, "--allow-remote")
	}
	if s.Runtime != LocalRuntime {
		add("runtime", s.Runtime)
	}
	for _, software := range slices.Sorted(maps.Keys(s.Versions)) {
		add(software+"-version", s.Versions[software])
	}
	add("client-image", s.ClientImage)
	add("seed", strconv.FormatInt(s.Seed, 10))
	if s.Library != "" {
		add(settings.LibraryField, s.Library)
	} else {
		usual, _ := s.SplitClient()
		add("client", JoinCommand(known.HideArgs(usual)))
	}
	add(settings.HooksField, s.hooksFlag())
	add("variant", s.variantFlag(known))
	add("shard", s.Shard.String())
	for _, software := range slices.Sorted(maps.Keys(s.Bin)) {
		add("bin", software+"="+s.Bin[software])
	}
	return shell.Join(args...)
}

// hooksFlag returns the value of --hooks, or "" if the catalogue has the same names.
func (s Spec) hooksFlag() string {
	if l, err := library.Find(s.Library); err == nil && slices.Equal(l.Hooks, s.Hooks) {
		return ""
	}
	return strings.Join(s.Hooks, ",")
}

// JoinCommand returns a client's command line in the format of the flag --client: separated
// by spaces, or as a JSON array if spaces or quotes would change an argument.
func JoinCommand(command []string) string {
	line := strings.Join(command, " ")
	if !strings.HasPrefix(line, "[") && slices.Equal(shell.Fields(line), command) {
		return line
	}
	b, _ := json.Marshal(command) // strings can always be encoded
	return string(b)
}

// Available returns nil if the client and all servers that the backend needs are installed.
func (s Spec) Available() error {
	if s.Backend.Command != nil && !s.ExternalClient() {
		if _, err := s.Backend.Command(); err != nil {
			return err
		}
	}
	if s.Backend.Name == custom.Name && s.Server == nil && len(s.Servers) == 0 {
		return custom.ErrNoServer
	}
	if s.Backend.Servers == nil || len(s.Servers) > 0 {
		return nil
	}
	if s.Server != nil {
		if err := s.Server.Installed(); err != nil {
			return err
		}
	}
	needed := s.Backend.Servers(backends.Options{Nodes: s.Nodes, TTL: s.TTL})
	if s.Program != nil {
		needed = programServers(s)
		if data := s.Program.DataServer; data != nil && data.Installed() != nil {
			return data.Installed()
		}
	}
	var software []string
	for _, server := range needed {
		software = append(software, server.Software)
	}
	if s.Runtime == DockerRuntime {
		return servers.CheckContainers(context.Background(), s.Versions, software...)
	}
	for _, name := range software {
		if _, err := servers.Find(context.Background(), name, s.Bin[name]); err != nil {
			return err
		}
	}
	return nil
}
