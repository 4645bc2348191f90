package custom

import (
	"context"
	"encoding/json"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/settings"
)

// Name is the name of the backend and of the software that stand for the user's servers.
const Name = "server"

// ErrNoClient means that the user gave a server, but no client for it.
var ErrNoClient = errors.New("lockcheck has no client for your own server: give yours with --client")

// ErrNoServer means that the user chose the backend [Name], but gave no server.
var ErrNoServer = errors.New("the backend " + Name + " needs the command of your server: give it with --server")

func init() {
	backends.Register(backends.Backend{
		Name:    Name,
		Summary: "a lock server that you supply with `--server` or `--endpoints`. It has no built-in lock, so it also needs `--client`",
		Open:    func(context.Context, backends.Config) (backends.Client, error) { return nil, ErrNoClient },
		Command: func() ([]string, error) { return nil, ErrNoClient },
		Traits:  []string{backends.Lease},
		Apart:   "you must supply the server and the adapter",
	})
}

// FindBackend is like [backends.Find], but gives the backend [Name] the servers that c describes.
// Other backends ignore c, which may then be nil.
func FindBackend(name string, c *Config) (backends.Backend, error) {
	b, err := backends.Find(name)
	if name != Name || err != nil {
		return b, err
	}
	if c == nil {
		return b, ErrNoServer
	}
	description, err := json.Marshal(c)
	nodes := Nodes(max(c.Nodes, 1), map[string]string{descriptionOption: string(description)})
	b.Servers, b.Nodes = func(backends.Options) []backends.Server { return nodes }, []int{len(nodes)}
	return b, err
}

// Nodes returns n servers of the user's, called server, or server-1, server-2 and so on.
func Nodes(n int, options map[string]string) []backends.Server {
	nodes := backends.Cluster(Name, n, options)
	if n == 1 {
		nodes[0].Name = Name
	}
	return nodes
}

// Installed returns an error if the server's program is missing.
func (c *Config) Installed() error {
	program := c.Command[0]
	if len(settings.Placeholders(program)) > 0 {
		return nil
	}
	if strings.ContainsRune(program, filepath.Separator) && !filepath.IsAbs(program) {
		program = filepath.Join(c.Dir, program)
	}
	_, err := exec.LookPath(program)
	return err
}
