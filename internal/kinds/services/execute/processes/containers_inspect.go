package processes

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
)

func (p *containers) checkProxied(c *instance) (unread []string, err error) {
	defer p.tellUnseen()
	return nil, p.stack.Bypass(c.id())
}

// review reports a connection out of the project, or a certificate that a copy has refused.
func (p *containers) review() error {
	defer p.tellUnseen()
	if p.stack == nil {
		return nil
	}
	return cmp.Or(p.stack.Escape(), p.stack.Refusal())
}

// tellUnseen names the hosts whose calls no proxy can read. The user learns of them early, and can stop the test.
func (p *containers) tellUnseen() {
	if p.images == nil {
		return
	}
	source := p.images.Source()
	for _, call := range p.options.Calls() {
		if !call.Encrypted || source.Roles[call.Server] != compose.Plain || source.RunsDatabase(call.Server) {
			continue
		}
		caller := source.Subject
		if servicelog.IsCompanion(call.Copy) {
			caller = call.Copy
		}
		fate := "which are encrypted: if it is a provider, add --api " + call.Server
		p.images.Outside.Add(stack.Unseen{Service: caller, Host: call.Server, Fate: fate, Counts: true})
	}
	for _, unseen := range p.images.Outside.News() {
		p.options.Tell(p.rig.Hide("not seen: " + unseen.String()))
	}
}

func (*containers) writtenDatabases(*instance) []string { return nil }

// mayBeDatabase decides by the service's image and the protocol of its calls. It returns true if both are unknown.
func (p *containers) mayBeDatabase(node string, calls servicelog.Calls) bool {
	source := p.images.Source()
	for _, service := range slices.Sorted(maps.Keys(source.Services)) {
		if p.nodeOf(service) != node {
			continue
		}
		return source.RunsDatabase(service) || slices.ContainsFunc(calls, func(c *servicelog.Call) bool {
			isDatabaseCall := c.IsSQL() || c.Protocol == "RESP"
			isUnknown := c.Protocol == "" && !c.Encrypted && !source.RunsTool(service)
			return c.Server == node && (isDatabaseCall || isUnknown)
		})
	}
	return true
}

// sourceFolders returns the folder of the compose file, and the folders from which the copies are built or mounted.
func (p *containers) sourceFolders() []string {
	source := p.images.Source()
	all := []string{source.WorkingDir}
	for _, name := range append([]string{source.Subject}, source.With(compose.Companion)...) {
		service := source.Services[name]
		if service.Build != nil {
			all = append(all, service.Build.Context)
		}
		for _, v := range service.Volumes {
			if v.Type == types.VolumeTypeBind {
				all = append(all, v.Source)
			}
		}
	}
	return all
}

func (p *containers) readSource(ctx context.Context, c *instance, path string) (text, local string) {
	return p.stack.ReadSource(ctx, c.id(), path), ""
}
