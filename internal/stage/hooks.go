package stage

import (
	"context"
	"errors"
	"sync"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/hooks"
)

var errNoHooks = errors.New("nothing is hooked: name the lock's packages with --hooks")

// Hooks returns the link to the hooks in the process of a client. The client must be the first of that process.
func (s *Stage) Hooks(who string) *hooks.Link {
	if n, ok := s.nodes[s.NodeOf(who)].(*processes); ok && n.links[who] != nil {
		return n.links[who]
	}
	return hooks.Unable(errNoHooks)
}

// hook changes how a client starts, so that its process gets the hooks of the run.
func (n *processes) hook(o *client.Options) {
	lines := n.platform.Lines
	if lines == nil || n.container != nil {
		return
	}
	launch := lines.Attach(o.Command)
	o.Command = launch.Command
	o.Env = append(o.Env, launch.Env...)
	o.Files = launch.Files
	n.links[o.Name] = launch.Link
}

// CollectLines asks all clients which lines they have executed. A process that ends takes the others with it, so
// call it before a story that may end one.
func (s *Stage) CollectLines(ctx context.Context) {
	var collecting sync.WaitGroup
	for _, node := range s.nodes {
		if n, ok := node.(*processes); ok {
			for _, link := range n.links {
				collecting.Go(func() { link.Collect(ctx) })
			}
		}
	}
	collecting.Wait()
}
