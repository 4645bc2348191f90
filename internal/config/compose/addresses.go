package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// settingsOf returns the arguments of a service, and its variables as NAME=VALUE.
func settingsOf(s types.ServiceConfig) []string {
	return slices.Concat([]string(s.Entrypoint), s.Command, s.Environment.ToMapping().Values())
}

// HostNames returns the names under which other services reach one.
func (p *Project) HostNames(service string) []string {
	s := p.Services[service]
	names := []string{service, s.ContainerName, s.Hostname, p.Name + "-" + service + "-1"}
	for _, network := range s.Networks {
		if network != nil {
			names = append(names, network.Aliases...)
		}
	}
	for _, other := range p.Services {
		for _, link := range other.Links {
			if alias, ok := strings.CutPrefix(link, service+":"); ok {
				names = append(names, alias)
			}
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" || name == "localhost" })
}

// hostPattern returns a regular expression for the host names of a service.
func (p *Project) hostPattern(service string) string {
	names := p.HostNames(service)
	for i, name := range names {
		names[i] = regexp.QuoteMeta(name)
	}
	return `(?:^|[=/@,\s])(?:` + strings.Join(names, "|") + `)`
}

// refersTo reports whether a service depends on another one, or has its name in a setting.
func (p *Project) refersTo(s types.ServiceConfig, other string) bool {
	_, depends := s.DependsOn[other]
	return depends || slices.ContainsFunc(settingsOf(s), regexp.MustCompile(p.hostPattern(other)+`(?:$|:\d|[/;,\s])`).MatchString)
}

// Needs reports whether a service depends on another one, perhaps through further ones.
func (p *Project) Needs(service, other string) (needs bool) {
	_ = p.ForEachService([]string{service}, func(name string, _ *types.ServiceConfig) error { // the loader has checked the dependencies
		needs = needs || name == other && name != service
		return nil
	})
	return needs
}

// numbers returns the ports that the first group of a pattern finds in some texts.
func numbers(pattern *regexp.Regexp, texts ...string) (ports []int) {
	for _, text := range texts {
		for _, m := range pattern.FindAllStringSubmatch(text, -1) {
			if port, err := strconv.ParseUint(m[1], 10, 16); err == nil && port > 0 {
				ports = append(ports, int(port))
			}
		}
	}
	return ports
}

var (
	exposedPort = regexp.MustCompile(`^(\d+)(?:/tcp)?$`)
	exposeLine  = regexp.MustCompile(`(?mi)^\s*EXPOSE\s+(\d+)`)
	ownPort     = regexp.MustCompile(`(?:^(?:APP_|HTTP_|SERVER_)?PORT=|--port[= ]|(?:0\.0\.0\.0|\+|\*):)(\d+)`)
	checkedPort = regexp.MustCompile(`(?:localhost|127\.0\.0\.1|0\.0\.0\.0):(\d+)`)
	anyPort     = regexp.MustCompile(`_PORT=(\d+)$`)
)

// sidePorts are the usual ports of SSH, TLS, debuggers and development servers, which take no plain requests.
var sidePorts = []int{22, 443, 1234, 2222, 2345, 3035, 5005, 5173, 5678, 8443, 9229, 9230, 9443, 35729, 40000}

// declaredPorts returns the TCP ports that a service publishes or exposes.
func declaredPorts(s types.ServiceConfig) []int {
	ports := numbers(exposedPort, s.Expose...)
	for _, port := range s.Ports {
		if port.Protocol != "udp" {
			ports = append(ports, int(port.Target))
		}
	}
	return ports
}

// PortsInSettings returns the ports that follow the name of a service in the settings of the others.
func (p *Project) PortsInSettings(service string) (ports []int) {
	address := regexp.MustCompile(p.hostPattern(service) + `:(\d+)`)
	for name, s := range p.Services {
		if name != service {
			ports = append(ports, numbers(address, settingsOf(s)...)...)
		}
	}
	return ports
}

// possiblePorts returns all ports at which the service under test may expect a service that does not run.
func (p *Project) possiblePorts(service string) []int {
	s := p.Services[service]
	return slices.Concat([]int{80, 3000, 5000, 8000, 8080}, declaredPorts(s), p.PortsInSettings(service),
		numbers(exposeLine, dockerfileOf(s)), numbers(anyPort, settingsOf(p.Services[p.Subject])...))
}

func checkedPorts(s types.ServiceConfig) []int {
	if s.HealthCheck == nil {
		return nil
	}
	return numbers(checkedPort, s.HealthCheck.Test...)
}

// listens reports whether the file shows that a service has a port.
func (p *Project) listens(s types.ServiceConfig) bool {
	return len(declaredPorts(s))+len(checkedPorts(s))+len(p.PortsInSettings(s.Name)) > 0
}

// ServesNames reports whether the file shows that a service has the port of DNS.
func (p *Project) ServesNames(service string) bool {
	s := p.Services[service]
	return slices.ContainsFunc(s.Ports, func(port types.ServicePortConfig) bool { return port.Target == 53 }) ||
		slices.ContainsFunc(s.Expose, func(port string) bool { return port == "53" || strings.HasPrefix(port, "53/") })
}

// findPort returns the port of the service under test, or 0 if nothing names one. Each source narrows the
// result of those before it.
func (p *Project) findPort() (int, error) {
	s := p.Services[p.Subject]
	var found []int
	for _, source := range [][]int{
		declaredPorts(s), p.PortsInSettings(s.Name), numbers(ownPort, append(settingsOf(s), strings.Join(s.Command, " "))...), checkedPorts(s),
	} {
		source = slices.DeleteFunc(source, func(port int) bool {
			return slices.Contains(sidePorts, port) || found != nil && !slices.Contains(found, port)
		})
		if len(source) > 0 {
			found = source
		}
	}
	port, err := OnlyPort(found)
	if err != nil {
		err = fmt.Errorf("%s: %s %w", p.place("services", s.Name, "ports"), s.Name, err)
	}
	return port, err
}

// OnlyPort returns the only port that is not in sidePorts, or 0 if there is none. If there are several, it
// returns an error, which the caller must prefix with the service's name.
func OnlyPort(ports []int) (int, error) {
	ports = slices.Compact(slices.Sorted(slices.Values(ports)))
	switch ports = slices.DeleteFunc(ports, func(port int) bool { return slices.Contains(sidePorts, port) }); len(ports) {
	case 0:
		return 0, nil
	case 1:
		return ports[0], nil
	}
	return 0, fmt.Errorf("has the ports %s: choose the one for the requests with --port", strings.ReplaceAll(strings.Trim(fmt.Sprint(ports), "[]"), " ", ", "))
}
