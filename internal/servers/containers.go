package servers

import (
	"context"
	"os/exec"

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
)

// Containers runs the servers and clients of one run as containers.
type Containers interface {
	Networks
	// Image returns the image from which servers of the software run.
	Image(ctx context.Context, software string) (SiteImage, error)
	// Create creates a container for each server, without starting it, and describes them in a
	// file in dir. It works once. The caller must close the results, even after an error.
	Create(ctx context.Context, dir string, servers []ContainerSpec) ([]ServerContainer, error)
	// Patched returns nil if servers start with the patches of Options, or else the
	// reason why not.
	Patched() error
	// Client returns the command that runs a client from an image on the clients' network, and the
	// container that it will create. args go to the image's entry point. The servers must have started.
	Client(ctx context.Context, name, image, backend string, args []string) ([]string, Container, error)
	// Close removes everything that the run has created in the engine.
	Close(context.Context) error
}

// The two networks of a run.
const (
	ClientsNetwork = "clients" // where clients reach servers
	PeersNetwork   = "peers"   // where servers reach each other
)

// Networks tells where the containers of a run are.
type Networks interface {
	// Here reports whether the containers run on this machine.
	Here() bool
	// Has reports whether the server is one of the containers.
	Has(server string) bool
	// ServerAt returns the server with an address on one of the networks.
	ServerAt(address string) (string, bool)
	// Gateway returns this machine's address on a network. It is valid once servers have
	// started.
	Gateway(network string) string
}

// SiteImage is the image of a server program in one run.
type SiteImage interface {
	// Name returns the name and the tag.
	Name() string
	// Digest identifies the contents.
	Digest(context.Context) (string, error)
	// Host returns the address at which the harness and the clients reach a server.
	Host(server string) (string, error)
	// PeerHost returns the address at which other servers reach a server.
	PeerHost(server string) string
	// Published reports whether servers are reached at ports of the engine's machine. The
	// harness then cannot reach a PeerHost.
	Published() bool
	// Run runs a program of the image in a separate container until it ends, and returns its
	// output. Unless folder is "", the container gets a copy of it, and changes are copied back.
	Run(ctx context.Context, cmd *exec.Cmd, folder string) (string, error)
}

// ContainerSpec describes a server that needs a container.
type ContainerSpec struct {
	Name, Software string
	Program        Program
	Dir            string                                           // its data folder, on this machine and in the container
	Log            string                                           // file to which its output is added
	Runs           func() bool                                      // reports whether the server runs
	Patches        func(server string) ([]execstop.Portable, error) // see Options.Patches
}

// ServerContainer is the container of a server, as its supervisor sees it.
type ServerContainer interface {
	// Push copies the data folder into the container.
	Push(context.Context) error
	// Launch starts the server. The caller must call wait, which returns how the server ended,
	// once its log is written.
	Launch(context.Context) (wait func() error, err error)
	// Kill ends the server, even if it is frozen.
	Kill(context.Context) error
	// Remake replaces the container with an empty one at the same addresses. The server must
	// be down.
	Remake(context.Context) error
	// PIDs returns the ids of the server's processes on this machine.
	PIDs() ([]int, error)
	// Handle returns the container as faults see it.
	Handle() Container
	// Close releases what this machine holds for the container.
	Close() error
}

// Container is the container of a server or a client, as faults see it. Its methods may be
// called concurrently. Those that return a string check their effect, and say what they saw.
type Container interface {
	Freeze(context.Context) (string, error)
	Thaw(context.Context) (string, error)
	Kill(context.Context) error
	// Leave takes the container off ClientsNetwork or PeersNetwork.
	Leave(ctx context.Context, network string) (string, error)
	// Rejoin puts the container back on all networks that it left, at the same addresses.
	Rejoin(context.Context) (string, error)
	// PIDs returns the ids of the container's processes on this machine.
	PIDs() ([]int, error)
}
