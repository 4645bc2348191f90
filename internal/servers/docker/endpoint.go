package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// endpoint is the engine that the user's docker command would use.
type endpoint struct {
	Address string // as in DOCKER_HOST
	Context string // the Docker context that has the address, or ""
}

var findEndpoint = home.FuncContext(chosenEndpoint)

func chosenEndpoint(ctx context.Context, _ struct{}) (endpoint, error) {
	at, name := os.Getenv(client.EnvOverrideHost), currentContext()
	if at != "" || name == "" || name == "default" {
		return endpoint{Address: cmp.Or(at, client.DefaultDockerHost)}, nil
	}
	said, err := servers.Output(ctx, exec.Command("docker", "context", "inspect", "--format", "\n{{.Endpoints.docker.Host}}", "--", name))
	words := strings.Fields(said) // warnings may come first
	if err != nil || len(words) == 0 {
		return endpoint{}, fmt.Errorf("%w: the Docker context %s cannot be read (choose another with docker context use, or set DOCKER_HOST): %v", ErrNone, name, err)
	}
	return endpoint{words[len(words)-1], name}, nil
}

func currentContext() string {
	var config struct{ CurrentContext string }
	text, _ := os.ReadFile(filepath.Join(cmp.Or(os.Getenv("DOCKER_CONFIG"), usersFile("")), "config.json"))
	_ = json.Unmarshal(text, &config) // without that file, the context is the default
	return cmp.Or(os.Getenv("DOCKER_CONTEXT"), config.CurrentContext)
}

func usersFile(name string) string {
	dir, _ := os.UserHomeDir() // without it, the file is not found
	return filepath.Join(dir, ".docker", name)
}

// Variables returns the environment with which a docker command keeps to this engine, even if the user chooses another meanwhile.
func (e endpoint) Variables() []string {
	if e.Context != "" {
		return []string{"DOCKER_CONTEXT=" + e.Context} // for older commands, even an empty DOCKER_HOST means the default context
	}
	return []string{"DOCKER_HOST=" + e.Address, "DOCKER_CONTEXT="}
}

// client returns an API client for the engine. In an outpost, its calls go through the user's machine.
func (e endpoint) client() (*client.Client, error) {
	if home.Away() {
		return client.New(through(func(ctx context.Context) (net.Conn, error) { return dialFromHome(ctx, "") })...)
	}
	return client.New(e.options()...)
}

func through(dial func(context.Context) (net.Conn, error)) []client.Opt {
	return []client.Opt{
		client.WithHost("unix://engine"), client.WithAPIVersionFromEnv(), // the host is only a name for messages
		client.WithDialContext(func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }),
	}
}

// options returns the options of a client on the user's machine.
func (e endpoint) options() []client.Opt {
	switch {
	case e.Context != "" && strings.HasPrefix(e.Address, "unix://"):
		return []client.Opt{client.WithHost(e.Address), client.WithAPIVersionFromEnv()}
	case e.Context != "" || strings.HasPrefix(e.Address, "ssh://"):
		return through(e.dialByCommand)
	case os.Getenv(client.EnvTLSVerify) != "" && os.Getenv(client.EnvOverrideCertPath) == "": // as the docker command does
		return []client.Opt{client.FromEnv, client.WithTLSClientConfig(usersFile("ca.pem"), usersFile("cert.pem"), usersFile("key.pem"))}
	}
	return []client.Opt{client.FromEnv}
}

// dialFromHome connects to the engine by way of the user's machine. So a process that is away needs neither the path
// of the engine's socket nor a login.
var dialFromHome = home.Dialer(dialUsersEngine)

func dialUsersEngine(ctx context.Context, _ string) (net.Conn, error) {
	c, err := usersClient()
	if err != nil {
		return nil, err
	}
	return c.Dialer()(ctx)
}

var usersClient = sync.OnceValues(func() (*client.Client, error) {
	at, err := chosenEndpoint(context.Background(), struct{}{})
	if err != nil {
		return nil, err
	}
	return client.New(at.options()...)
})

// dialByCommand connects through the docker command, which knows ssh and the certificates of each context.
func (e endpoint) dialByCommand(context.Context) (net.Conn, error) {
	syscall.ForkLock.RLock()
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(pair[0])
		syscall.CloseOnExec(pair[1])
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, err
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "engine"), os.NewFile(uintptr(pair[1]), "engine")
	defer ours.Close()
	defer theirs.Close()
	socket, err := net.FileConn(ours)
	if err != nil {
		return nil, err
	}
	var said strings.Builder
	cmd := exec.Command("docker", "--context", cmp.Or(e.Context, "default"), "system", "dial-stdio")
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = append(os.Environ(), e.Variables()...), theirs, theirs, &said, time.Second
	if err := guard.Start(cmd); err != nil {
		socket.Close()
		return nil, err
	}
	return commandConn{socket, sync.OnceValue(commandEnd(cmd, &said))}, nil
}

// commandEnd reaps a command. The result waits for that, and returns the command's complaint if it has failed.
func commandEnd(cmd *exec.Cmd, said fmt.Stringer) func() error {
	ended := make(chan error, 1)
	go func() {
		ended <- cmd.Wait()
		guard.Forget(cmd)
	}()
	return func() error {
		if <-ended != nil && said.String() != "" {
			return fmt.Errorf("docker says: %s", strings.TrimSpace(said.String()))
		}
		return nil
	}
}

// commandConn is a connection to the input and output of a command. Closing the connection ends the command.
type commandConn struct {
	net.Conn
	failure func() error
}

func (c commandConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err == io.EOF || errors.Is(err, syscall.ECONNRESET) {
		err = cmp.Or(c.failure(), err)
	}
	return n, err
}

func (c commandConn) CloseWrite() error { return c.Conn.(*net.UnixConn).CloseWrite() }
