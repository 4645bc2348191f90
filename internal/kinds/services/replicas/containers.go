package replicas

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// containers is the site of a program from a compose file.
type containers struct {
	*session
	images *stack.Images // nil if the session must build its own
	stack  *stack.Stack
}

func (c *containers) startServers() {
	var err error
	if c.images == nil {
		if c.images, err = stack.Build(c.ctx, c.config); err != nil {
			c.fail(err)
			return
		}
		c.cleanups = append(c.cleanups, c.images.Close)
	}
	c.findSecrets()
	c.stack, err = c.images.Start(c.ctx, stack.Options{Copies: []string{First, Second}, API: strings.TrimPrefix(c.values[program.API], "http://"), Forward: c.forward})
	if c.fail(err); err != nil {
		return
	}
	c.cleanups, c.siteVariables = append(c.cleanups, c.stack.Close), c.stack.Variables()
	for _, server := range c.stack.Servers {
		c.stage.AddServer(backends.Endpoint{Name: c.nodeOf(server.Service), Software: server.Software, URL: server.URL}, cmp.Or(server.Image, "built from the compose file"), server)
	}
}

// nodeOf returns the name of a service on the stage. It avoids the names that the stage reserves.
func (c *containers) nodeOf(service string) string {
	source := c.images.Source()
	switch service = source.BehindPooler(service); {
	case service == "":
		return servicelog.API
	case slices.ContainsFunc(source.Servers, func(s compose.Server) bool { return s.Service == service && source.HoldsOnlyData(s) }):
		return stage.DataServer + "-" + service
	case stage.IsData(service) || slices.Contains([]string{servicelog.API, First, Second}, service):
		return "service-" + service
	}
	return service
}

func (c *containers) forward(from, service, address string, accepted *net.TCPConn) error {
	return c.stage.Forward(cmp.Or(from, proxy.Outsider), c.nodeOf(service), address, accepted)
}

func (c *containers) startCopy(r *replica, onLine func(string) string) (*process.Process, error) {
	x, err := c.stack.StartCopy(r.direct[program.Copy])
	if err != nil {
		return nil, err
	}
	return process.Follow(x, x.Exited, x.Exited, x.Output, onLine), nil
}

// Container implements nemesis.Contained.
func (r *replica) Container() nemesis.Container {
	if x := r.process.Load(); x != nil {
		contained, _ := x.Family.(nemesis.Container)
		return contained
	}
	return nil
}

func (c *containers) awaitStart(r *replica, signs startSigns) {
	x := r.process.Load()
	ctx, cancel := c.config.Limited(c.ctx)
	defer cancel()
	lack := c.lackOf(r, signs)
	for pause := tick; lack != nil && r.runs() && sleep.For(ctx, pause); pause = min(pause*5/4, 5*moment) {
		lack = c.lackOf(r, signs)
	}
	if lack == nil {
		if lack = x.Family.(*stack.Copy).AwaitHealth(ctx); lack == nil && r.runs() {
			return
		}
		lack = fmt.Errorf("is not healthy (its check says: %w)", lack)
	}
	if !r.runs() {
		_, _ = x.Wait(c.ctx) // for its last lines
		lack = fmt.Errorf("has ended with %w", cmp.Or(x.Err(), errors.New(succeeded+": if it is a job, add --once")))
	}
	c.fail(fmt.Errorf("copy %s of the service %s %v%s", r.name, c.config.Subject, lack, stack.Excerpt(x.Said.String())))
}

// lackOf says why a copy is not ready yet, as the end of a sentence about it. It returns nil for a ready copy.
func (c *containers) lackOf(r *replica, signs startSigns) (err error) {
	switch {
	case !signs.saidReady():
		err = errors.New("has printed no line that matches --ready")
	case c.config.IsService():
		r.address, err = c.stack.AddressOf(r.direct[program.Copy])
	case !signs.talked():
		err = errors.New("has sent nothing to another service: if it takes requests, add --request")
	}
	return err
}

func (c *containers) complete() {
	c.fail(c.stack.Complete(c.ctx))
	for _, name := range c.images.Source().With(compose.Background) {
		c.Untested = append(c.Untested, fmt.Sprintf("the service %s, which was stopped: test it with --service %[1]s", name))
	}
}

// review reports a connection out of the project in place of any failure, because that is its likely cause.
func (c *containers) review() {
	if c.stack == nil {
		return
	}
	c.err = cmp.Or(c.stack.Escape(), c.err)
	if to := c.stack.OutsideCall(); to != nil {
		c.Untested = append(c.Untested, fmt.Sprintf("the calls to %v, outside the project: to compare them, send them to {api} with --env", to))
	}
}

func (c *containers) findBypass(r *replica) { c.fail(c.stack.Bypass(r.direct[program.Copy])) }

func (c *containers) adjustSecrets(found secret.Set) secret.Set {
	return c.images.Source().Secrets(found)
}
