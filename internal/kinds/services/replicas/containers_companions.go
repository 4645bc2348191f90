package replicas

import (
	"fmt"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
)

// enlistCompanions adds the companions of the compose file to the session. It returns the service of each copy.
func (c *containers) enlistCompanions() map[string]string {
	source := c.images.Source()
	services := map[string]string{First: source.Subject, Second: source.Subject}
	all := source.With(compose.Companion)
	needs := func(service string) int {
		return len(slices.DeleteFunc(slices.Clone(all), func(other string) bool { return !source.Needs(service, other) }))
	}
	for _, service := range slices.SortedStableFunc(slices.Values(all), func(a, b string) int { return needs(a) - needs(b) }) { // each starts after those that it needs
		services[c.nodeOf(service)] = service
		c.companions = append(c.companions, companion{c.Config.Companion(c.nodeOf(service), nil), source.Needs(source.Subject, service)})
	}
	return services
}

// awaitCompanion waits until a companion has started. If its first start fails, the test continues without it, because many
// workers cannot run on a developer's machine. The test fails if the service depends on the companion, or if a later start fails.
func (c *containers) awaitCompanion(r *replica, signs startSigns) {
	x := r.Process()
	ctx, cancel := c.Config.Limited(c.ctx)
	defer cancel()
	c.awaitSigns(r, signs)
	lack := x.Family.(*stack.Copy).AwaitHealth(ctx)
	if !r.Runs() {
		lack = c.endOf(x, "")
	} else if lack != nil {
		lack = fmt.Errorf("is not healthy (its check says: %w)", lack)
	}
	switch {
	case lack == nil:
	case r.early || c.data != nil:
		c.fail(stack.LogError{Err: fmt.Errorf("the service %s %v", r.name, lack), Log: x.Said.String()})
	default:
		c.dismiss(r, fmt.Sprintf("%v at its start (see copy-%s.log)", lack, r.name))
	}
}

// folders returns the folder of the compose file, and those from which the copies are built or mounted.
func (c *containers) folders() []string {
	source := c.images.Source()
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

func (c *containers) openSource(of *replica, path string) (text, local string) {
	return c.stack.ReadSource(c.ctx, of.Direct[program.Copy], path), ""
}
