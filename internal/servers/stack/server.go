package stack

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/servers/docker"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// Server is a running server whose data can be read.
type Server struct {
	compose.Server
	*docker.Container
	Image string // as the file names it, or "" if the file builds it
	URL   string // at which this process reaches it, as its administrator

	stack     *Stack
	logins    []url.URL     // the credentials to try; they have no host
	user      *url.Userinfo // of the application, in MySQL
	addresses []netip.Addr
}

// logIn waits until a server accepts lockcheck, and opens its front.
func (s *Stack) logIn(ctx context.Context, described compose.Server) (*Server, error) {
	name := s.containerOf(described.Service)
	c, err := s.engine.Inspect(ctx, name)
	if err != nil {
		return nil, err
	}
	server := &Server{Server: described, Container: s.engine.Container(name), Image: s.source.Services[described.Service].Image, stack: s}
	for _, network := range c.NetworkSettings.Networks {
		server.addresses = append(server.addresses, network.IPAddress)
	}
	readFile := func(path string) string { return s.readFile(ctx, name, path) }
	get := variablesOf(c.Config, readFile)
	server.logins, server.user = loginsOf(described.Software, c.Config, readFile), url.UserPassword(get("MYSQL_USER"), get("MYSQL_PASSWORD"))
	return server, server.await(ctx)
}

// await tries each login on each open port, until one works.
func (r *Server) await(ctx context.Context) error {
	s, refusal := r.stack, errors.New("it has opened no port")
	limited, cancel := s.images.config.Limited(ctx)
	defer cancel()
	for more := true; more; more = sleep.For(limited, poll) {
		c, err := s.engine.Inspect(ctx, s.containerOf(r.Service))
		if err != nil {
			return err
		} else if !c.State.Running {
			return s.explain(ctx, r.Service, fmt.Sprint("has ended with status ", c.State.ExitCode), true)
		}
		for _, at := range slices.SortedFunc(slices.Values(reachable(c.State.Pid, s.addresses[r.Service])), netip.AddrPort.Compare) {
			for _, login := range r.logins {
				login.Host = at.String()
				if refusal = contents.Ping(ctx, r.Software, login.String()); refusal == nil && r.Software == compose.MySQL {
					refusal = withoutTLS(ctx, login, r.user)
				}
				if refusal == nil {
					r.URL = login.String()
					return s.listenFor(r.Service, at.Port(), login.Host)
				}
			}
		}
	}
	return s.explain(ctx, r.Service, fmt.Sprintf("does not accept lockcheck with the login in its settings (%v)", refusal), false)
}

// Running reports whether the server has processes.
func (r *Server) Running() bool {
	pids, _ := r.PIDs() // there are none after an error
	return len(pids) > 0
}

// Restart kills the server, starts it with the data on its disk, and waits until it is ready.
func (r *Server) Restart(ctx context.Context, keepData bool) error {
	if !keepData {
		return fmt.Errorf("remove the data of %s: %w", r.Service, errors.ErrUnsupported)
	}
	if err := errors.Join(r.Kill(ctx), r.stack.engine.Start(ctx, r.stack.containerOf(r.Service))); err != nil {
		return err
	}
	return r.await(ctx)
}

// ReadSource returns a small file as a copy sees it when it starts, or "". A relative path begins at its working folder.
func (s *Stack) ReadSource(ctx context.Context, copyName, file string) string {
	like := s.patterns[s.options.Copies[copyName]]
	if !path.IsAbs(file) {
		file = path.Join("/", like.Config.WorkingDir, file)
	}
	return s.readWhole(ctx, like.ID, file)
}

// readFile returns a small file in a container without the white space around its text, or "".
func (s *Stack) readFile(ctx context.Context, name, path string) string {
	return strings.TrimSpace(s.readWhole(ctx, name, path))
}

func (s *Stack) readWhole(ctx context.Context, name, path string) string {
	const longest = 1 << 20
	copied, err := s.engine.CopyFromContainer(ctx, name, client.CopyFromContainerOptions{SourcePath: path})
	if err != nil {
		return ""
	}
	defer copied.Content.Close()
	archive := tar.NewReader(copied.Content)
	_, _ = archive.Next() // after an error, the text is empty
	text, _ := io.ReadAll(io.LimitReader(archive, longest))
	return string(text)
}
