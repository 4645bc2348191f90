package servers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
)

// Program is one server process. Its methods are not called concurrently. It shows further
// abilities by implementing [Replicated], [Clock], [Evicter], [SessionEnder] or [Described].
type Program interface {
	// Prepare creates and fills the data folder, which does not exist yet. again is set
	// if the server has run before and lost its data.
	Prepare(ctx context.Context, again bool) error
	// Command returns the command that starts the server. Its working folder is
	// the data folder, unless it names another.
	Command() (*exec.Cmd, error)
	// Ready returns nil once the server accepts requests. It checks that the answer
	// comes from the process pid, not from another program on the same port. It is
	// called every few milliseconds. pid is 0 for a container, which has its own
	// address.
	Ready(ctx context.Context, pid int) error
	// Ended removes what a killed server leaves outside its folder.
	Ended() error
	// URL returns the URL for clients.
	URL() string
	// Listens returns the ports that the server listens on.
	Listens() []int
}

// Described is a Program from the user's description.
type Described interface {
	// Description returns what reports show in place of a version.
	Description() string
	// StartLimit returns how long the server may take to get ready.
	StartLimit() time.Duration
}

// Site is the environment in which servers are set up.
type Site struct {
	Bin     Binary
	Servers []backends.Server
	Dirs    []string                                                          // data folders of the servers, which do not exist yet
	Port    func() (int, error)                                               // returns a free port that no other server gets
	Host    func(server string) (string, error)                               // returns where the harness and the clients reach a server
	Reach   func(source, target string) (Peer, error)                         // how one server reaches another that it needs
	Peer    func(server, addr string, peers []string) (string, error)         // see Options.Peer; nil for none
	Dial    func(ctx context.Context, network, addr string) (net.Conn, error) // see Options.Dial; nil for none
	Cache   *Cache
	// Announce returns the address that a server gives to everybody for its service at addr.
	Announce func(server, addr string) (string, error)
	// LosesPower means that servers must sync their data as they do in production.
	LosesPower bool
	// Shared means that several runs use the servers at a time. Such servers never start again.
	Shared bool
	// Patient is [Options.Patient].
	Patient bool
	// Image is set if the servers run in containers; nil means processes.
	Image SiteImage
}

// Peer is a server as seen by another one.
type Peer struct {
	Address string // host and port
	Program Program
}

// CheckOptions returns an error if a user may not set an option, or if a value contains
// a line break, which would end its line in a configuration file.
func CheckOptions(s backends.Server, name *regexp.Regexp, reserved ...string) error {
	for _, k := range slices.Sorted(maps.Keys(s.Options)) {
		switch {
		case !name.MatchString(k):
			return fmt.Errorf("server %s: %s has no option %q", s.Name, s.Software, k)
		case slices.Contains(reserved, k):
			return fmt.Errorf("server %s: the option %q is set by lockcheck itself", s.Name, k)
		case strings.ContainsAny(s.Options[k], "\r\n\x00"):
			return fmt.Errorf("server %s: the value of option %q contains a line break", s.Name, k)
		}
	}
	return nil
}

// ServersIn returns a function for Software.Needs. It collects the server names in the
// given options.
func ServersIn(options ...string) func(backends.Server) []string {
	return func(s backends.Server) []string {
		var names []string
		for _, o := range options {
			if name := s.Options[o]; name != "" {
				names = append(names, name)
			}
		}
		return names
	}
}

// AppendTo adds text to a file that exists.
func AppendTo(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
