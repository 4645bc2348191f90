package stack

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/servers/border"
	"github.com/lockcheck/lockcheck/internal/servers/keeper"
)

const (
	// ownNetwork joins all containers, beside the networks of the file.
	ownNetwork = "lockcheck"
	// exitNetwork leads to the allowed hosts, when all others are internal.
	exitNetwork = "lockcheck-exit"
	// commandsFile describes the project for the user's shell commands.
	commandsFile = "commands.yaml"
	holderSocket = "/lockcheck/socket"
)

// pod is a container that holds the network namespace of a service or a copy. So that namespace is confined
// before the program starts, and it keeps its address and its table of sockets when the program ends.
type pod struct {
	name    string // among the services
	service string // that runs in it
	owner   string // for messages: "copy A"
	address netip.Addr
	hasExit bool // its service has a network that is not internal
	holder  *keeper.Holder
	spare   chan client.ContainerCreateOptions // has the created container for the next start of a copy, if there is one
	pid     int
	opened  sync.Map // the ports on which it has ever listened
}

// isolate writes the files of a project that shares nothing with the developer's.
func (s *Stack) isolate(ctx context.Context) (err error) {
	if s.subnet, err = s.engine.Subnet(ctx); err != nil {
		return err
	}
	gateway := s.subnet.Addr().Next()
	s.lastAddress = gateway
	s.unused, s.fronts[apiHost] = s.nextAddress(), s.nextAddress()
	if s.project, err = s.images.built.WithServicesTransform(s.unshare); err != nil {
		return err
	}
	networks := types.Networks{"default": {Internal: s.isClosed(), Labels: s.engine.Labels}}
	for name, n := range s.project.Networks {
		networks[name] = types.NetworkConfig{Internal: n.Internal || s.isClosed(), Labels: s.engine.Labels}
	}
	s.project.Networks = networks
	if err := s.isolateMounts(ctx); err != nil {
		return err
	}
	if s.commands, err = s.project.WithServicesTransform(independent); err != nil {
		return err
	}
	networks[ownNetwork] = types.NetworkConfig{
		Internal: true, Labels: s.engine.Labels,
		Ipam: types.IPAMConfig{Config: []*types.IPAMPool{{Subnet: s.subnet.String(), Gateway: gateway.String()}}},
	}
	if s.connect(); !s.subnet.Contains(s.nextAddress()) {
		return fmt.Errorf("%d services are too many: put those that %s does not need into a profile", len(s.images.built.Services), s.source.Subject)
	}
	return s.writeFiles()
}

func (s *Stack) nextAddress() netip.Addr {
	s.lastAddress = s.lastAddress.Next()
	return s.lastAddress
}

// unshare removes the names, ports and addresses that the developer's container has too. The labels go as
// well, because a reverse proxy of the developer's would send its requests here.
func (s *Stack) unshare(name string, c types.ServiceConfig) (types.ServiceConfig, error) {
	c.ContainerName, c.MacAddress, c.Labels, c.LabelFiles, c.Ports, c.Expose = "", "", s.engine.Labels, nil, nil, nil
	c.Build, c.Develop, c.PullPolicy, c.Logging, c.UseAPISocket, c.VolumeDriver = nil, nil, types.PullPolicyNever, nil, false, ""
	// Compose starts only the idle container of a companion, which never becomes healthy.
	maps.DeleteFunc(c.DependsOn, func(other string, _ types.ServiceDependency) bool { return s.source.Roles[other] == compose.Companion })
	if c.GetScale() > 1 || name == s.source.Subject {
		c.SetScale(1)
	}
	if c.NetworkMode == "bridge" || c.NetworkMode == "default" {
		c.NetworkMode, c.Networks = "", map[string]*types.ServiceNetworkConfig{"default": nil}
	}
	for network := range c.Networks {
		c.Networks[network] = &types.ServiceNetworkConfig{Aliases: s.source.HostNames(name)}
	}
	for _, prefix := range []string{"MARIADB_", "MYSQL_"} {
		if c.Environment[prefix+"RANDOM_ROOT_PASSWORD"] != nil { // lockcheck must know it
			delete(c.Environment, prefix+"RANDOM_ROOT_PASSWORD")
			c.Environment[prefix+"ROOT_PASSWORD"] = cmp.Or(c.Environment[prefix+"ROOT_PASSWORD"], new(rand.Text()))
		}
	}
	if slices.Contains(s.source.Servers, compose.Server{Service: name, Software: compose.MySQL}) { // Oracle's image admits root only from localhost
		c.Environment = types.MappingWithEquals{}.OverrideBy(c.Environment).OverrideBy(types.MappingWithEquals{"MYSQL_ROOT_HOST": new("%")})
	}
	for host, addresses := range c.ExtraHosts {
		isAllowed := func(p border.Passage) bool { return border.Matches(p.Host, host) }
		if slices.ContainsFunc(s.source.Hosts, func(pattern string) bool { return border.Matches(pattern, host) }) {
			c.ExtraHosts[host] = []string{s.fronts[apiHost].String()}
		} else if slices.Contains(addresses, "host-gateway") && !slices.ContainsFunc(s.passages(), isAllowed) {
			c.ExtraHosts[host] = []string{s.unused.String()}
		}
	}
	return c, nil
}

// writeFiles writes the project, and the file for the user's shell commands.
func (s *Stack) writeFiles() error {
	return errors.Join(s.write(projectFile, s.project), s.write(commandsFile, s.commands))
}

// independent keeps "docker compose run" from starting other services again.
func independent(_ string, c types.ServiceConfig) (types.ServiceConfig, error) {
	c.DependsOn = nil
	return c, nil
}

// connect gives a pod to each copy, and to each service that is no server. The container of a service that runs
// as copies stays idle: it is their pattern, and the place for "docker compose exec".
func (s *Stack) connect() {
	all, names := s.project.Services, s.project.ServiceNames()
	toAPI := s.standInHosts()
	toFronts := maps.Clone(toAPI)
	for _, name := range s.source.With(compose.Readable, compose.Plain, compose.Companion) {
		if all[name].NetworkMode == "" {
			s.fronts[name] = s.nextAddress()
			maps.Copy(toFronts, s.hostsOf(name, s.fronts[name]))
		}
	}
	var copies []string // of the service under test
	for _, name := range slices.Sorted(maps.Keys(s.options.Copies)) {
		if s.options.Copies[name] == s.source.Subject {
			copies = append(copies, name)
			s.copies[name] = s.addPod("lockcheck-copy-"+name, "replica "+name, all[s.source.Subject], toFronts)
		}
	}
	for _, name := range names {
		c, hosts := all[name], maps.Clone(toAPI)
		switch {
		case s.source.Roles[name] == compose.Companion:
			c, hosts = s.asHolder(c), maps.Clone(toFronts)
		case name == s.source.Subject:
			c = s.asHolder(c)
			for network := range c.Networks {
				c.Networks[network] = nil // its names lead to the copies
			}
		case c.NetworkMode == types.ServicePrefix+s.source.Subject:
			c.NetworkMode = s.networkOf(s.copies[copies[0]])
		}
		if s.source.Roles[name] == compose.Readable {
			s.addresses[name] = s.nextAddress()
			c.Networks[ownNetwork] = &types.ServiceNetworkConfig{Ipv4Address: s.addresses[name].String()}
		} else if c.NetworkMode == "" {
			maps.DeleteFunc(hosts, func(host string, _ []string) bool { return slices.Contains(s.source.HostNames(name), host) })
			s.pods[name] = s.addPod("lockcheck-pod-"+name, "the service "+name, c, hosts)
			if c = s.inPod(c); s.isClosed() || s.source.Hosts != nil { // "docker compose run" must not reach a real provider either
				s.commands.Services[name] = s.inPod(s.commands.Services[name])
			}
		}
		all[name] = c
	}
	for name, service := range s.options.Copies {
		if service != s.source.Subject { // other services reach a companion in its own pod
			s.copies[name] = s.pods[service]
		}
	}
}

// inPod returns a service that has the network of its pod.
func (s *Stack) inPod(c types.ServiceConfig) types.ServiceConfig {
	c.NetworkMode, c.Networks, c.ExtraHosts, c.Hostname, c.DomainName = s.networkOf(s.pods[c.Name]), nil, nil, "", ""
	c.DNS, c.DNSOpts, c.DNSSearch, c.Sysctls = nil, nil, nil, nil
	return c
}

func (s *Stack) hostsOf(service string, address netip.Addr) types.HostsList {
	hosts := types.HostsList{}
	for _, host := range s.source.HostNames(service) {
		hosts[host] = []string{address.String()}
	}
	return hosts
}

// containerOf returns the name that Docker Compose gives to the container of a service.
func (s *Stack) containerOf(service string) string { return s.engine.Name + "-" + service + "-1" }

func (s *Stack) networkOf(p *pod) string { return types.ContainerPrefix + s.containerOf(p.name) }

// addPod adds a pod with the network settings of a service, and with further entries in /etc/hosts.
func (s *Stack) addPod(name, owner string, like types.ServiceConfig, hosts types.HostsList) *pod {
	p := &pod{name: strings.ToLower(name), service: like.Name, owner: owner, address: s.nextAddress(), spare: make(chan client.ContainerCreateOptions, 1)}
	c := types.ServiceConfig{Name: p.name, ContainerSpec: types.ContainerSpec{
		Image: like.Image, Platform: like.Platform, PullPolicy: like.PullPolicy, Labels: like.Labels, User: "0:0", CapAdd: []string{"NET_ADMIN", "NET_RAW"},
		Hostname: like.Hostname, DomainName: like.DomainName, DNS: like.DNS, DNSOpts: like.DNSOpts, DNSSearch: like.DNSSearch, Sysctls: like.Sysctls,
		Networks: maps.Clone(like.Networks), ExtraHosts: maps.Clone(hosts),
		Volumes: []types.ServiceVolumeConfig{{Type: types.VolumeTypeVolume, Source: layersVolume, Target: layersDir}},
	}}
	c.Networks[ownNetwork] = &types.ServiceNetworkConfig{Ipv4Address: p.address.String()}
	for network := range like.Networks {
		p.hasExit = p.hasExit || !bool(s.source.Networks[network].Internal)
	}
	if s.isClosed() && s.passages() != nil && p.hasExit {
		c.Networks[exitNetwork], s.project.Networks[exitNetwork] = nil, types.NetworkConfig{Labels: s.engine.Labels}
	}
	maps.Copy(c.ExtraHosts, like.ExtraHosts)
	s.project.Services[p.name] = s.asHolder(c)
	return p
}

// asHolder returns a service that runs lockcheck's holder in place of its own program.
func (s *Stack) asHolder(c types.ServiceConfig) types.ServiceConfig {
	c.Entrypoint, c.Command = s.engine.Self, []string{keeper.HolderRole, holderSocket}
	c.HealthCheck, c.Restart, c.PostStart, c.PreStop = &types.HealthCheckConfig{Disable: true}, types.RestartPolicyNo, nil, nil
	if !slices.ContainsFunc(c.SecurityOpt, func(option string) bool { return strings.HasPrefix(option, "label") }) {
		c.SecurityOpt = append(c.SecurityOpt, "label=disable") // SELinux would deny access to the mounts
	}
	c.Volumes = append(c.Volumes, types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: s.socketOf(c.Name), Target: holderSocket})
	for target, source := range s.engine.SelfMounts {
		c.Volumes = append(c.Volumes, types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: source, Target: target, ReadOnly: true})
	}
	return c
}

func (s *Stack) socketOf(service string) string { return filepath.Join(s.dir, service+".socket") }
