package docker

import (
	"context"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// Foreign returns a sign that the engine does not share the files, the network and the processes of this process,
// as the end of a sentence about the engine. It returns "" for a native engine, on which a compose file needs no [Outpost].
func (e *Engine) Foreign(ctx context.Context) (sign string, err error) {
	if home.Away() {
		return "", nil
	} else if !e.Here() {
		return "runs on another machine", nil
	}
	about, err := e.Info(ctx, client.InfoOptions{})
	if err != nil {
		return "", err
	}
	name, _ := os.Hostname() // without it, the engine counts as foreign
	_, missing := os.Stat(about.Info.DockerRootDir)
	switch {
	case isRootless(about.Info): // its bridge may have the name of another engine's
		return "is rootless", nil
	case isDesktop(about.Info), about.Info.Name != name:
		return "runs on another machine, or outside this container", nil
	case os.IsNotExist(missing):
		return "has other files", nil
	case e.hidesBridge(ctx):
		return "has another network", nil
	case e.hidesProcesses(ctx):
		return "has other processes", nil
	}
	return "", nil
}

func isRootless(about system.Info) bool {
	return slices.Contains(about.SecurityOptions, "name=rootless")
}

func isDesktop(about system.Info) bool { return strings.Contains(about.OperatingSystem, "Desktop") }

// hidesBridge reports whether the engine has a default bridge that this process cannot see.
func (e *Engine) hidesBridge(ctx context.Context) bool {
	found, err := e.NetworkInspect(ctx, "bridge", client.NetworkInspectOptions{})
	name := found.Network.Options["com.docker.network.bridge.name"]
	if err != nil || name == "" || e.Podman { // Podman creates its bridge with the first container
		return false
	}
	_, err = net.InterfaceByName(name)
	return err != nil
}

// hidesProcesses reports whether the process behind the engine's socket has no id in the namespace of this one.
func (e *Engine) hidesProcesses(ctx context.Context) bool {
	c, err := e.Dialer()(ctx)
	if err != nil {
		return false
	}
	defer c.Close()
	socket, ok := c.(*net.UnixConn)
	return ok && peerIsHidden(socket)
}
