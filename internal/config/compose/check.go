package compose

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// Check returns an error for each setting with which a test would reach out of its own project.
func (p *Project) Check() error {
	var errs []error
	refuse := func(why string, field ...string) { errs = append(errs, fmt.Errorf("%s: %s", p.place(field...), why)) }
	running := p.Runnable()
	for _, name := range running.VolumeNames() {
		if running.Volumes[name].External {
			refuse("the volume "+name+" is external, so it has data that the test must not touch: set external: false", "volumes", name, "external")
		}
	}
	for _, name := range running.NetworkNames() {
		if running.Networks[name].External {
			refuse("the network "+name+" is external, so it leads to containers that the test must not touch: set external: false", "networks", name, "external")
		}
	}
	for _, name := range running.ServiceNames() {
		p.checkService(p.Services[name], func(why string, field ...string) {
			refuse("the service "+name+" "+why, append([]string{"services", name}, field...)...)
		})
	}
	if errs == nil {
		return nil
	}
	return errors.Join(append(errs, fmt.Errorf("a second file can change this for the test only: lockcheck program %s compose.test.yaml", p.place()))...)
}

func (p *Project) checkService(s types.ServiceConfig, refuse func(why string, field ...string)) {
	isForeign := func(value string) bool { return strings.HasPrefix(value, types.ContainerPrefix) }
	switch mode, role := s.NetworkMode, p.Roles[s.Name]; {
	case mode == "" || mode == "bridge" || mode == "default":
	case mode != "none" && !strings.HasPrefix(mode, types.ServicePrefix):
		refuse("has network_mode: "+mode+", so it would reach servers outside the project: remove that, and use the names of the services as hosts", "network_mode")
	case role == UnderTest || role == Readable:
		refuse("has network_mode: "+mode+", which leaves no room for proxies: remove that, and use the names of the services as hosts", "network_mode")
	}
	outside := map[string]bool{
		"volumes_from": slices.ContainsFunc(s.VolumesFrom, isForeign), "external_links": len(s.ExternalLinks) > 0,
		"pid": s.Pid == "host" || isForeign(s.Pid), "ipc": isForeign(s.Ipc), "provider": s.Provider != nil,
	}
	for _, field := range slices.Sorted(maps.Keys(outside)) {
		if outside[field] {
			refuse("reaches out of the project with "+field+": remove that", field)
		}
	}
	const advice = ", which is outside the project: use a service of this file"
	if host := p.outsideDatabase(s, strings.Join(slices.Concat(s.Entrypoint, s.Command), " ")); host != "" {
		refuse("has a command with the database at "+host+advice, "command")
	}
	for _, variable := range s.Environment.ToMapping().Values() {
		if host := p.outsideDatabase(s, variable); host != "" {
			name, _, _ := strings.Cut(variable, "=")
			refuse("has "+name+" with the database at "+host+advice, "environment", name)
		}
	}
}

// databaseHost matches the host of a database in a URL, a variable, a connection string or the call of a client.
var databaseHost = regexp.MustCompile(`(?i)(?:` +
	`\b(?:postgres|postgis|redis|valkey|mysql|mariadb|mongodb|sqlserver|amqp)[\w+]*://(?:\S*@)?|` +
	`^(?:\w*_)?(?:DB|DATABASE|PG|POSTGRES(?:QL)?|REDIS|VALKEY|MYSQL|MARIADB|MONGO(?:DB)?|ETCD)_*(?:HOST(?:NAME)?|ADDR(?:ESS)?|SERVER|ENDPOINTS?)=(?:\w+://)?|` +
	`^\w*(?:DSN|CONNECTION|DATABASE)\w*=(?:.*[; ])?(?:host|server)=|@tcp\(|` +
	`\b(?:psql|redis-cli|mysql|mariadb)\s(?:[^;&|]*\s)?(?:-h ?|--host[= ])` +
	`)([\w.-]+)`)

// outsideDatabase returns the host of a database in a setting of s, unless that belongs to the project.
func (p *Project) outsideDatabase(s types.ServiceConfig, setting string) string {
	for _, m := range databaseHost.FindAllStringSubmatch(setting, -1) {
		host := m[1]
		ip, _ := netip.ParseAddr(host) // a host name gives the zero address, which is not loopback or unspecified
		isService := slices.ContainsFunc(p.ServiceNames(), func(name string) bool { return slices.Contains(p.HostNames(name), host) })
		if s.ExtraHosts[host] != nil || strings.Contains(host, ".") && !isService && !ip.IsLoopback() && !ip.IsUnspecified() {
			return host
		}
	}
	return ""
}
