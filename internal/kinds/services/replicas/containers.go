package replicas

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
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
		if c.images, err = stack.Build(c.ctx, c.Config); err != nil {
			c.fail(err)
			return
		}
		c.rig.Defer(c.images.Close)
	}
	c.findSecrets()
	c.stack, err = c.images.Start(c.ctx, stack.Options{Copies: c.enlistCompanions(), StandIn: c.standIn, UseMocks: c.api.UseMocks, Forward: c.forward})
	if c.fail(err); err != nil {
		return
	}
	c.rig.Defer(c.stack.Close)
	c.sender.variables = c.stack.Variables()
	for _, server := range c.stack.Servers {
		c.rig.Stage.AddServer(backends.Endpoint{Name: c.nodeOf(server.Service), Software: server.Software, URL: server.URL}, cmp.Or(server.Image, "built from the compose file"), server)
	}
}

// nodeOf returns the name of a service on the stage. It avoids the names that the stage reserves.
func (c *containers) nodeOf(service string) string {
	source := c.images.Source()
	switch service = source.BehindPooler(service); {
	case slices.ContainsFunc(source.Servers, func(s compose.Server) bool { return s.Service == service && source.HoldsOnlyData(s) }):
		return stage.DataServer + "-" + service
	case stage.IsData(service) || slices.Contains([]string{servicelog.API, First, Second}, service):
		return "service-" + service
	}
	return service
}

func (c *containers) forward(from, service, address string, accepted *net.TCPConn) error {
	return c.rig.Stage.Forward(cmp.Or(from, proxy.Outsider), c.nodeOf(service), address, accepted)
}

func (c *containers) standIn(from string) (string, error) {
	address, err := c.rig.Stage.Route(cmp.Or(from, proxy.Outsider), servicelog.API, c.rig.Values[program.API])
	return strings.TrimPrefix(address, "http://"), err
}

func (c *containers) place(r *replica) {
	r.Launch = func(command process.Command) (*process.Process, error) {
		x, err := c.stack.StartCopy(r.Direct[program.Copy])
		if err != nil {
			return nil, err
		}
		return process.Follow(x, x.Exited, x.Exited, x.Output, command), nil
	}
}

func (c *containers) awaitStart(r *replica, signs startSigns) {
	if r.isCompanion() {
		c.awaitCompanion(r, signs)
		return
	}
	x := r.Process()
	ctx, cancel := c.Config.Limited(c.ctx)
	defer cancel()
	lack := c.lackOf(r, signs)
	for pause := watch.Tick; lack != nil && r.Runs() && sleep.For(ctx, pause); pause = min(pause*5/4, 5*moment) {
		lack = c.lackOf(r, signs)
	}
	if lack == nil {
		if lack = x.Family.(*stack.Copy).AwaitHealth(ctx); lack == nil && r.Runs() {
			return
		}
		lack = fmt.Errorf("is not healthy (its check says: %w)", lack)
	}
	if !r.Runs() {
		lack = c.endOf(x, ": if it is a job, add --once")
	}
	c.fail(stack.LogError{Err: fmt.Errorf("copy %s of the service %s %v", r.name, c.Config.Subject, lack), Log: x.Said.String()})
}

// endOf waits for the last output of a container that has ended, and returns an error such as "has ended with exit status 1".
// If the container has exited with status 0, endOf appends advice to that message.
func (c *containers) endOf(x *process.Process, advice string) error {
	_, _ = x.Wait(c.ctx) // x.Err has the status
	return fmt.Errorf("has ended with %w", cmp.Or(x.Err(), errors.New(learn.Succeeded+advice)))
}

// lackOf says why a copy is not ready yet, as the end of a sentence about it. It returns nil for a ready copy.
func (c *containers) lackOf(r *replica, signs startSigns) (err error) {
	switch {
	case !signs.saidReady():
		err = errors.New("has printed no line that matches --ready")
	case c.Config.IsService():
		r.address, err = c.stack.AddressOf(r.Direct[program.Copy])
	case !signs.talked():
		err = errors.New("has sent nothing to another service: if it takes requests, add --request")
	}
	return err
}

func (c *containers) complete() {
	c.fail(c.stack.Complete(c.ctx))
	for _, name := range c.images.Source().With(compose.Background) {
		c.seen.Untested = append(c.seen.Untested, fmt.Sprintf("the service %s, which was stopped: test it with --service %[1]s", name))
	}
}

// review reports a connection out of the project, or a refused certificate, in place of any failure, because that is its likely cause.
func (c *containers) review() {
	if c.stack != nil {
		c.err = cmp.Or(c.stack.Escape(), c.stack.Refusal(), c.err)
	}
	c.tellUnseen()
}

func (c *containers) findBypass(r *replica) {
	c.fail(c.stack.Bypass(r.Direct[program.Copy]))
	c.tellUnseen()
}

// tellUnseen names the hosts whose calls no proxy reads as soon as they are known, so that the user can stop the test.
func (c *containers) tellUnseen() {
	if c.images == nil {
		return
	}
	source := c.images.Source()
	for _, call := range c.traffic.Calls(false) {
		if call.Encrypted && source.Roles[call.Server] == compose.Plain && !source.RunsDatabase(call.Server) {
			caller := call.Copy // a companion has the name of its service
			if caller == First || caller == Second {
				caller = source.Subject
			}
			c.images.Outside.Add(stack.Unseen{Service: caller, Host: call.Server, Fate: "which are encrypted: if it is a provider, add --api " + call.Server, Counts: true})
		}
	}
	for _, u := range c.images.Outside.News() {
		c.Tell(c.rig.Hide("not seen: " + u.String()))
	}
}

func (c *containers) adjustSecrets(found secret.Set) secret.Set {
	return c.images.Source().Secrets(found)
}

// isDatabase judges by the protocol where that tells, and otherwise by the image. A service that neither shows may be a database.
func (c *containers) isDatabase(node string) bool {
	source := c.images.Source()
	for _, service := range slices.Sorted(maps.Keys(source.Services)) {
		if c.nodeOf(service) != node {
			continue
		}
		return source.RunsDatabase(service) || slices.ContainsFunc(c.model.Steps(), func(call *servicelog.Call) bool {
			return call.Server == node && (call.IsSQL() || call.Protocol == "RESP" || call.Protocol == "" && !call.Encrypted && !source.RunsTool(service))
		})
	}
	return true
}
