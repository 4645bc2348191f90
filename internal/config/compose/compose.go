// Package compose reads a team's compose file, and works out the role of each service in a test. It starts nothing.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockcheck/lockcheck/internal/config/program"
)

// Project is a compose file with the roles of its services.
type Project struct {
	*types.Project
	Subject string // the service under test
	Port    int    // at which it takes requests; 0 if the file does not tell
	Roles   map[string]Role
	Servers []Server // those for locks come before SQL servers
	Providers
}

// Server is a service whose data lockcheck can read.
type Server struct{ Service, Software string }

// IsSQL reports whether the server is a relational database.
func (s Server) IsSQL() bool { return slices.Contains([]string{Postgres, MariaDB, MySQL}, s.Software) }

// Read reads the compose files of a description, applies its command and its variables to the service under
// test, and works out the roles. The caller must call [Project.Check] before it starts anything.
func Read(ctx context.Context, c *program.Config) (_ *Project, err error) {
	chosen := c.Compose
	chosen.Files, chosen.EnvFiles = absolute(c.Dir, c.Files), absolute(c.Dir, c.EnvFiles)
	p := &Project{Subject: c.Subject, Port: c.Port, Roles: map[string]Role{}}
	if p.Project, err = load(ctx, &chosen); err != nil {
		return nil, err
	}
	if err := p.assignRoles(c); err != nil {
		return nil, err
	}
	s := p.Services[p.Subject]
	if len(c.Command) > 0 {
		s.Command = c.Command
	}
	s.Environment = types.MappingWithEquals{}.OverrideBy(s.Environment).OverrideBy(types.NewMappingWithEquals(c.Env))
	if p.Services[p.Subject] = s; c.IsService() && p.Port == 0 {
		p.Port, err = p.findPort()
	}
	return p, err
}

// Describe reads and checks the compose files of a description, and enters their servers and roles into it.
func Describe(ctx context.Context, c *program.Config) (*Project, error) {
	if err := c.CheckCompose(); err != nil {
		return nil, err
	}
	p, err := Read(ctx, c)
	if err != nil {
		return nil, err
	}
	switch {
	case c.IsService():
	case c.Port > 0:
		return nil, fmt.Errorf("%s: the service has a port but no request. Add a request. To test a worker, a job or a scheduler instead, remove the port and name it with --service", c.Place("port"))
	case !c.Once && c.Load == "" && c.Subject == "" && p.takesRequests():
		return nil, errors.New("what should the replicas do? Add a request, such as --request 'POST /orders', or your tests with --tests, or --load for a worker, or --once for a job. " +
			"A scheduler needs only --service")
	}
	c.Subject, c.Port, c.Name, c.Backend = p.Subject, p.Port, cmp.Or(c.Name, p.Subject), program.NoServer
	if n := len(p.Servers); n > 0 {
		if c.Backend = p.Servers[0].Software; p.HoldsOnlyData(p.Servers[n-1]) {
			c.Data = p.Servers[n-1].Software
		}
	} else if c.Invariant == "" && !c.Uses(program.API) {
		err = fmt.Errorf("%s has no image of Redis, Valkey, PostgreSQL, MariaDB, MySQL or etcd, so lockcheck can read no data. "+
			"Enable the server with --profile, name it as in --store db=postgres, or check the data with --invariant", p.place())
	}
	return p, errors.Join(p.Check(), err)
}

// takesRequests reports whether a service with the team's own code has a port and a server.
func (p *Project) takesRequests() bool {
	return slices.ContainsFunc(p.With(UnderTest, Plain), func(name string) bool {
		s := p.Services[name]
		return !isTool(s) && p.listens(s) && p.usesServer(s)
	})
}

// HoldsOnlyData reports whether a server has the part of --data: it is an SQL server beside one for locks.
func (p *Project) HoldsOnlyData(s Server) bool { return s.IsSQL() && !p.Servers[0].IsSQL() }

func (p *Project) place(field ...string) string { return files(p.ComposeFiles).place(field...) }

// With returns the services that have one of some roles, sorted.
func (p *Project) With(roles ...Role) []string {
	return slices.DeleteFunc(p.ServiceNames(), func(name string) bool { return !slices.Contains(roles, p.Roles[name]) })
}

// Runnable returns a copy of the project without the services that are replaced or left out.
func (p *Project) Runnable() *types.Project {
	return p.WithServicesDisabled(p.With(Replaced, Controller)...).WithoutUnnecessaryResources()
}

// String lists the files and the roles.
func (p *Project) String() string {
	var names []string
	for _, path := range p.ComposeFiles {
		names = append(names, shorten(path))
	}
	details := map[string]string{}
	if p.Port > 0 {
		details[p.Subject] = fmt.Sprint(", on port ", p.Port)
	}
	for _, s := range p.Servers {
		details[s.Service] = " (" + s.Software + ")"
	}
	var text strings.Builder
	fmt.Fprintf(&text, "Roles in %s:\n", strings.Join(names, " and "))
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, role := range slices.Sorted(maps.Keys(roleTexts)) {
		for _, name := range p.With(role) {
			fmt.Fprintf(table, "  %s\t%s%s\n", name, roleTexts[role], details[name])
		}
	}
	for _, host := range p.Hosts {
		fmt.Fprintf(table, "  %s\toutside host, %s\n", host, roleTexts[Replaced])
	}
	_ = table.Flush() // a strings.Builder never fails
	return text.String()
}
