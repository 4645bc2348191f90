package compose

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Providers has what the stand-in for outside APIs replaces.
type Providers struct {
	Hosts []string       // that are no services; they may be patterns such as *.example.com
	Mocks []program.Mock // the host in each URL is a service
	ports []int          // that the user has named
}

// findProviders gives their roles to the services that the stand-in replaces or asks, and notes the other hosts.
func (p *Project) findProviders(c *program.Config) error {
	for _, text := range c.Replaced {
		if err := p.replace(text); err != nil {
			return fmt.Errorf("%s: %w", c.Place(program.API), err)
		}
	}
	for _, text := range c.Mocks {
		if err := p.addMock(text); err != nil {
			return fmt.Errorf("%s: %w", c.Place(program.MockField), err)
		}
	}
	return nil
}

func (p *Project) replace(text string) error {
	host, err := program.ParseHost(text)
	if err != nil {
		return err
	}
	if host.Port != 0 {
		p.ports = append(p.ports, host.Port)
	}
	_, notIP := netip.ParseAddr(host.Name)
	switch service := p.serviceAt(host.Name); {
	case service != "":
		p.Roles[service] = max(p.Roles[service], Replaced) // a mock stays one
	case notIP == nil || host.Name == "localhost":
		return fmt.Errorf("{api} cannot answer at %s: give the program a host name for that provider, or {api}", host.Name)
	case !strings.Contains(host.Name, ".") && !p.mentions(host.Name):
		return fmt.Errorf("%w. A host outside the file needs its whole name, such as api.stripe.com", registry.OneOf("service", host.Name, p.ServiceNames()))
	case !slices.Contains(p.Hosts, strings.ToLower(host.Name)):
		p.Hosts = append(p.Hosts, strings.ToLower(host.Name))
	}
	return nil
}

func (p *Project) addMock(text string) error {
	mock, err := program.ParseMock(text)
	if err != nil {
		return err
	}
	service := mock.URL.Hostname()
	if err := registry.OneOf("service", service, p.ServiceNames()); err != nil {
		return err
	}
	if p.Services[service].NetworkMode != "" {
		return fmt.Errorf("the service %s has network_mode: remove that", service)
	}
	if slices.ContainsFunc(p.Mocks, func(other program.Mock) bool { return other.For == mock.For }) {
		return errors.New("two mocks would get the same calls: name the host of each, as in api.stripe.com=stripe-mock")
	}
	if p.Roles[service], p.Mocks = Mock, append(p.Mocks, mock); mock.For == "" {
		return nil
	}
	return p.replace(mock.For)
}

// serviceAt returns the service that has a host name, or "".
func (p *Project) serviceAt(host string) string {
	for _, name := range append([]string{host}, p.ServiceNames()...) {
		if _, exists := p.Services[name]; exists && slices.Contains(p.HostNames(name), host) {
			return name
		}
	}
	return ""
}

// settings returns those of all services.
func (p *Project) settings() (all []string) {
	for _, s := range p.Services {
		all = append(all, settingsOf(s)...)
	}
	return all
}

// mentions reports whether a setting has a name as the host of a URL, or in a variable for a host.
func (p *Project) mentions(host string) bool {
	return slices.ContainsFunc(p.settings(), regexp.MustCompile(`(?:://|@|HOST=)`+regexp.QuoteMeta(host)+`(?:$|[:/\s])`).MatchString)
}

// ProviderNames returns all host names and patterns that lead to the stand-in.
func (p *Project) ProviderNames() []string {
	names := slices.Clone(p.Hosts)
	for _, service := range p.With(Replaced, Mock) {
		names = append(names, p.HostNames(service)...)
	}
	return names
}

// NamesOf returns the names or patterns for which a mock answers. They are nil if it answers for all.
func (p *Project) NamesOf(m program.Mock) []string {
	if m.For == "" {
		return nil
	}
	names := append(p.HostNames(m.URL.Hostname()), m.For)
	if service := p.serviceAt(m.For); service != "" {
		names = append(names, p.HostNames(service)...)
	}
	return names
}

// mailPort matches a port that may be that of a mail server, in a URL or a variable.
var mailPort = regexp.MustCompile(`(?i)(?:\bsmtps?(?:\+\w+)?://(?:\S*@)?[\w.-]+:|^\w*(?:smtp|mail)\w*port=|^\w*smtp\w*=[\w.-]+:)(\d+)`)

// ProviderPorts returns the ports at which clients may expect the replaced services and hosts. Those in mayBeMail are
// not known to be ports of the web.
func (p *Project) ProviderPorts() (all, mayBeMail []int) {
	settings := p.settings()
	mayBeMail = append(numbers(mailPort, settings...), p.ports...)
	all = slices.Concat([]int{80, 443, 8443}, mayBeMail)
	for _, service := range p.With(Replaced, Mock) {
		all = append(all, p.possiblePorts(service)...)
	}
	for _, host := range p.Hosts {
		address := regexp.MustCompile(`(?i)` + strings.Replace(regexp.QuoteMeta(host), `\*`, ``, 1) + `:(\d+)`)
		all = slices.Concat(all, numbers(address, settings...), numbers(anyPort, settings...))
	}
	return all, mayBeMail
}
