package processes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// containers is the platform for the services of a compose file.
type containers struct {
	options Options
	rig     *rig.Rig
	shell   *Shell
	images  *stack.Images // nil until they are built
	stack   *stack.Stack  // nil until it has started
}

func (p *containers) open(ctx context.Context) (_ []companion, err error) {
	if p.images == nil {
		if p.images, err = stack.Build(ctx, p.options.Config); err != nil {
			return nil, err
		}
		p.rig.Defer(p.images.Close)
	}
	source := p.images.Source()
	p.shell.adjustSecrets = source.Secrets
	p.shell.findSecrets() // the errors of the start may quote the compose file

	companions := localCompanions(p.options.Config)
	services := map[string]string{learn.First: source.Subject, learn.Second: source.Subject}
	for _, service := range p.companionsInOrder() {
		node := p.nodeOf(service)
		services[node] = service
		companions = append(companions, companion{config: p.options.Config.Companion(node, nil), early: source.Needs(source.Subject, service)})
	}
	p.stack, err = p.images.Start(ctx, stack.Options{Copies: services, StandIn: p.standIn, UseMocks: p.options.API.UseMocks, Forward: p.forward})
	if err != nil {
		return nil, err
	}
	p.rig.Defer(p.stack.Close)
	p.shell.variables = p.stack.Variables()
	for _, server := range p.stack.Servers {
		endpoint := backends.Endpoint{Name: p.nodeOf(server.Service), Software: server.Software, URL: server.URL}
		p.options.Stage.AddServer(endpoint, cmp.Or(server.Image, "built from the compose file"), server)
	}
	return companions, nil
}

// companionsInOrder sorts the companions topologically. Needs is transitive, so sorting by the number of dependencies is enough.
func (p *containers) companionsInOrder() []string {
	source := p.images.Source()
	all := source.With(compose.Companion)
	dependencies := map[string]int{}
	for _, service := range all {
		for _, other := range all {
			if source.Needs(service, other) {
				dependencies[service]++
			}
		}
	}
	return slices.SortedStableFunc(slices.Values(all), func(x, y string) int { return dependencies[x] - dependencies[y] })
}

// nodeOf returns the name that a service of the compose file has on the stage.
func (p *containers) nodeOf(service string) string {
	source := p.images.Source()
	service = source.BehindPooler(service)
	if slices.ContainsFunc(source.Servers, func(s compose.Server) bool { return s.Service == service && source.HoldsOnlyData(s) }) {
		return stage.DataServer + "-" + service
	}
	return avoidReserved(service)
}

func (p *containers) forward(from, service, address string, accepted *net.TCPConn) error {
	return p.options.Stage.Forward(cmp.Or(from, proxy.Outsider), p.nodeOf(service), address, accepted)
}

func (p *containers) standIn(from string) (string, error) {
	address, err := p.options.Stage.Route(cmp.Or(from, proxy.Outsider), servicelog.API, p.rig.Values[program.API])
	return strings.TrimPrefix(address, "http://"), err
}

func (p *containers) place(c *instance) {
	c.Launch = func(command process.Command) (*process.Process, error) {
		container, err := p.stack.StartCopy(c.id(), c.NodeOptions)
		if err != nil {
			return nil, err
		}
		return process.Follow(container, container.Exited, container.Exited, container.Output, command), nil
	}
}

func (p *containers) awaitReady(ctx context.Context, c *instance, signs Signs) error {
	if c.isCompanion() {
		return p.awaitCompanion(ctx, c, signs)
	}
	limited, cancel := p.options.Config.Limited(ctx)
	defer cancel()
	problem := p.whyNotReady(c, signs)
	for pause := watch.Tick; problem != nil && c.Runs() && sleep.For(limited, pause); {
		problem = p.whyNotReady(c, signs)
		pause = min(pause*5/4, 5*learn.Moment)
	}
	if problem == nil {
		problem = awaitHealth(limited, c)
	}
	if !c.Runs() {
		problem = containerExit(ctx, c, ": if it is a job, add --once")
	}
	if problem == nil {
		return nil
	}
	return fmt.Errorf("replica %s of the service %s %v", c.name, p.options.Config.Subject, problem)
}

// awaitCompanion returns an absentError if the first start of an optional companion fails, because many workers cannot
// run on a developer's machine. A companion is optional unless the service depends on it.
func (p *containers) awaitCompanion(ctx context.Context, c *instance, signs Signs) error {
	limited, cancel := p.options.Config.Limited(ctx)
	defer cancel()
	signs.AwaitCall()
	problem := awaitHealth(limited, c)
	if !c.Runs() {
		problem = containerExit(ctx, c, "")
	}
	switch {
	case problem == nil:
		return nil
	case c.early || c.started:
		return fmt.Errorf("the service %s %v", c.name, problem)
	}
	return absentError{error: problem}
}

// The errors of the next three functions complete a sentence that begins with the name of the copy.

func (p *containers) whyNotReady(c *instance, signs Signs) (err error) {
	switch {
	case !signs.saidReady():
		err = errors.New("has printed no line that matches --ready")
	case !p.options.FindsWork:
		c.address, err = p.stack.AddressOf(c.id())
	case !signs.HasCalled():
		err = errors.New("has sent nothing to another service: if it takes requests, add --request")
	}
	return err
}

func awaitHealth(ctx context.Context, c *instance) error {
	if err := c.Process().Family.(*stack.Copy).AwaitHealth(ctx); err != nil {
		return fmt.Errorf("is not healthy (its check says: %w)", err)
	}
	return nil
}

// containerExit waits for the last output of a container that has ended. It adds advice only after exit status 0.
func containerExit(ctx context.Context, c *instance, advice string) error {
	ended := c.Process()
	_, _ = ended.Wait(ctx) // ended.Err has the status
	return fmt.Errorf("has ended with %w", cmp.Or(ended.Err(), errors.New(learn.Succeeded+advice)))
}

func (p *containers) startDependents(ctx context.Context) (untested []string, err error) {
	for _, name := range p.images.Source().With(compose.Background) {
		untested = append(untested, fmt.Sprintf("the service %s, which was stopped: test it with --service %[1]s", name))
	}
	return untested, p.stack.Complete(ctx)
}
