package docker

import (
	"context"
	"regexp"

	"github.com/lockcheck/lockcheck/internal/servers"
)

func (runner) Requirements() []servers.Requirement {
	return []servers.Requirement{
		{
			Name: "docker", Find: dockerCommand, Disables: "the docker runtime",
			Packages: map[string]string{"apt-get": "docker.io", "dnf": "moby-engine", "apk": "docker", "brew": "--cask docker"},
			Hint:     "install Docker",
		}, {
			Name: "docker compose", Find: composePlugin, Disables: "the docker runtime",
			// No package name: it differs between releases.
			Hint: "install Docker's compose plugin (such as docker-compose-v2)",
		}, {
			Name: "container engine", Find: containerEngine, Disables: "the docker runtime",
			Hint: "start Docker, or set DOCKER_HOST to the address of an engine",
		},
	}
}

// dockerCommand looks for Docker's client.
func dockerCommand(ctx context.Context) (servers.Binary, error) {
	docker := servers.Software{Program: "docker", Version: regexp.MustCompile(`Docker version ([^,\s]+)`)}
	return docker.Find(ctx, "")
}

// composePlugin looks for the compose plugin of the docker command.
func composePlugin(ctx context.Context) (servers.Binary, error) {
	v, err := composeVersion(ctx)
	return servers.Binary{Version: v}, err
}

// containerEngine looks for an engine that answers. The result's Path is the engine's
// address.
func containerEngine(ctx context.Context) (servers.Binary, error) {
	e, err := Connect(ctx)
	if err != nil {
		return servers.Binary{}, err
	}
	defer e.Close()
	if err := checkOS(e); err != nil {
		return servers.Binary{}, err
	}
	b := servers.Binary{Path: e.Address, Version: e.Version}
	if e.Podman {
		b.Version = "Podman " + b.Version
	}
	if !e.Here() {
		b.Path += "  (another machine: network faults through proxies, clock faults, disk faults and kills are not available)"
	}
	return b, nil
}
