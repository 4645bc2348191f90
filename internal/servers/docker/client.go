package docker

import (
	"context"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/safename"
)

// workerLabel marks an image whose entry point is "lockcheck worker", which needs the name of a backend.
const workerLabel = "org.lockcheck.worker"

// Client implements [servers.Containers].
func (c *Containers) Client(ctx context.Context, name, image, backend string, args []string) ([]string, servers.Container, error) {
	if c.file == "" {
		return nil, nil, fmt.Errorf("--client-image needs servers in containers, and this run of the backend %s has none", backend)
	}
	if err := c.engine.Obtain(ctx, image); err != nil {
		return nil, nil, err
	}
	described, err := c.engine.ImageInspect(ctx, image)
	if err != nil {
		return nil, nil, fmt.Errorf("inspect the image %s: %w", image, err)
	}
	if len(args) == 0 && described.Config != nil && described.Config.Labels[workerLabel] != "" {
		args = []string{backend}
	}
	const longestHostname = 64
	name = safename.Fit(name, longestHostname, safename.Portable)
	x := &Container{run: c, name: c.project + "-client-" + name, alias: name}
	command := []string{"docker", "run", "--rm", "--interactive", "--name", x.name, "--hostname", name, "--network", c.Network(servers.ClientsNetwork), "--network-alias", name}
	for label, value := range c.Labels() {
		command = append(command, "--label", label+"="+value)
	}
	return slices.Concat(command, []string{"--", image}, args), x, nil
}
