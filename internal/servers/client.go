package servers

import (
	"context"
	"fmt"
	"slices"
)

// workerLabel marks an image whose entry point is "lockcheck worker", which needs the name of a backend.
const workerLabel = "org.lockcheck.worker"

// Client returns the command that runs a client from an image on the clients' network, and the
// container that it will create. args go to the image's entry point. The servers must have started.
func (c *Containers) Client(ctx context.Context, name, image, backend string, args []string) ([]string, *Container, error) {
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
	x := &Container{run: c, name: c.project + "-client-" + name, alias: name}
	command := []string{"docker", "run", "--rm", "--interactive", "--name", x.name, "--hostname", name, "--network", c.Network(ClientsNetwork), "--network-alias", name}
	for label, value := range c.Labels() {
		command = append(command, "--label", label+"="+value)
	}
	return slices.Concat(command, []string{"--", image}, args), x, nil
}
