// Package docker runs servers and clients as containers of Docker, or of an engine with the
// same API. Importing it registers it as the engine of package servers.
package docker

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

func init() { servers.RegisterEngine(runner{}) }

// runner implements [servers.Engine].
type runner struct{}

func (runner) Open(ctx context.Context, o servers.ContainerOptions) (servers.Containers, error) {
	c, err := open(ctx, o)
	if err != nil {
		return nil, err
	}
	c.keepers, c.noKeeper = findKeeper(ctx, c.Here())
	return c, nil
}

func open(ctx context.Context, o servers.ContainerOptions) (*Containers, error) {
	e, err := Connect(ctx)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(checkOS(e), checkCompose(ctx)); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	// Remove the remains of killed runs. Some objects can be removed only after the
	// engine restarts. They do not disturb this run, and Cleanup reports them.
	if !home.Away() {
		_, _ = sweep(ctx, e, abandoned(ctx, e))
	}
	owner, err := findOwner(struct{}{})
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return &Containers{
		engine: e, versions: o.Versions, owner: owner, project: newProject(),
		places: map[string]int{}, users: map[[2]string]userID{},
	}, nil
}

func (runner) Check(ctx context.Context, versions map[string]string, software ...string) error {
	e, err := Connect(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	if err := checkCompose(ctx); err != nil {
		return err
	}
	for _, s := range software {
		if known, err := servers.Lookup(s); err != nil || known.Serve != nil {
			continue // it runs inside the harness, or is rejected later
		}
		name, err := ImageName(s, versions)
		if err != nil {
			return err
		}
		if err := e.Obtain(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func (runner) Here(ctx context.Context) (bool, error) {
	e, err := Connect(ctx)
	if err != nil {
		return false, err
	}
	return e.Here(), e.Close()
}

// checkOS returns an error if the engine cannot run the servers' images.
func checkOS(e *Engine) error {
	if e.OS != "linux" {
		return fmt.Errorf("the engine at %s runs %s containers, but the servers need linux", e.Address, e.OS)
	}
	return nil
}

// checkCompose returns an error if the docker command has no compose.
func checkCompose(ctx context.Context) error {
	if home.Away() {
		return nil // the command runs on the user's machine, which has checked it
	}
	_, err := composeVersion(ctx)
	return err
}

// composeVersion returns the version of the docker command's compose.
func composeVersion(ctx context.Context) (string, error) {
	cmd := exec.Command("docker", "compose", "version", "--short")
	if errors.Is(cmd.Err, exec.ErrNotFound) {
		return "", errors.New("there is no docker command: install Docker's client and its compose plugin")
	}
	said, err := servers.Output(ctx, cmd)
	if err != nil {
		said, _, _ := strings.Cut(err.Error(), "\n") // without the usage text that follows
		return "", fmt.Errorf("the docker command has no compose (install its plugin, such as docker-compose-v2): %s", said)
	}
	return strings.TrimSpace(said), nil
}
