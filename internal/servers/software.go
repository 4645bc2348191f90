package servers

import (
	"context"
	"net"
	"os"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Software is a kind of server, with everything that is particular to it. This
// package runs it as a program, or inside the harness if Serve is set.
type Software struct {
	Name string // as in backends.Server: "redis"
	// Serve starts a server that listens on l, and returns its URL and a
	// function that stops it. The server must close l. After stop it may be
	// started again, on the same address and without data.
	Serve func(l net.Listener, options map[string]string) (url string, stop func() error, err error)

	// Described means that the user's description says what to run, so there is no program to
	// look for. Its programs implement [Described].
	Described bool

	// Binary is set if this software uses the program and the image of other software.
	// It is the name of that other software, and the fields from Program to Image stay
	// empty. Options.Bin and ContainerOptions.Versions also list the program under that
	// name.
	Binary     string
	Program    string                  // name on PATH and in the image: "redis-server"
	Namesake   bool                    // other software has a program of that name, whose output does not match Version
	Forks      []Fork                  // other products whose programs can take its place
	Places     []string                // patterns of paths where it may be, besides the usual ones
	Complete   func(path string) error // returns an error if other required files are missing; may be nil
	Version    *regexp.Regexp          // finds the version in what the program prints
	VersionArg string                  // argument that prints the version; "" means --version
	Image      Image                   // empty if it cannot run in a container

	Ports    []int         // where it listens in a container
	Schemes  []string      // URL schemes for clients; the first is the usual one
	Requires []Requirement // what Doctor looks for; by default it looks for the program

	// Inspect asks running servers, given by URLs with its Schemes, what they are. It returns the
	// servers that clients will really use, or an error if lockcheck cannot test them. It may be nil.
	Inspect func(context.Context, []backends.Endpoint) ([]backends.Endpoint, error)

	// Fronts is set for a pooler. It names the software behind it, whose URLs it uses.
	Fronts string
	// StandbyOf is the software whose servers this one copies and can replace.
	StandbyOf string
	// Leads means that servers of a cluster elect a leader, which hands over on request.
	Leads bool
	// Promotes means that servers choose a new primary by themselves if the old one is gone.
	Promotes bool
	// Announces means that a server tells its clients the addresses of other servers, in the protocol of Redis.
	Announces bool
	// Group is the name by which clients ask a server for the primary, or "".
	Group string
	// StopSignal makes a server end its sessions and shut down in good order. Nil means SIGTERM.
	StopSignal os.Signal
	// Silence says what ends the session of a client whose host has vanished.
	Silence Silence
	// Local is the reason why it cannot run in a container even if there is an image; "" for none.
	Local string
	// Anywhere means that a server can listen on any address, not only on 127.0.0.1.
	Anywhere bool
	// Shareable means that one server can serve several runs at a time, none of which changes what
	// another sees of its own locks. Each run uses the URL from [Node.GuestURL].
	Shareable bool
	// Cluster means that servers that start together form one system.
	Cluster bool
	// Needs returns the names of the servers that must be ready before a server can
	// start, according to that server's options. Nil means none.
	Needs func(backends.Server) []string
	// Programs returns the programs that run the servers of a site, without starting
	// them. If a port turns out to be taken, it is called again with other ports.
	Programs func(Site) ([]Program, error)
}

// Silence names settings of a server, in words for people. A field is "" if the server has no such setting.
type Silence struct {
	Timeout   string // ends an idle session
	Keepalive string // starts the TCP keepalive; with its default
}

// Fork is a product that began as a copy of some software.
type Fork struct {
	Name    string // in lower case, as the program prints it with its version: "valkey"
	Program string
}

// Image is the official image of a server program. The environment variables
// LOCKCHECK_SOFTWARE_IMAGE and LOCKCHECK_SOFTWARE_VERSION override its name and version.
type Image struct {
	Name     string
	Version  string // default version
	Prefix   string // of the tag, before the version
	Prefixed bool   // an image set by the user has the same prefix
	User     string // user that runs the program, by name or as UID:GID
}

var programs = registry.New[Software]("software")

// Register adds a kind of server. Call it only from init functions.
func Register(s Software) { programs.Register(s.Name, s) }

// Lookup returns the software registered under name.
func Lookup(name string) (Software, error) { return programs.Find(name) }

// Names returns the names of all software, sorted.
func Names() []string { return programs.Names() }

// Versioned returns the names of the software whose version can be chosen.
func Versioned() []string {
	return slices.DeleteFunc(Names(), func(name string) bool { s, _ := programs.Find(name); return s.Image.Name == "" })
}

// HasLeader reports whether servers with this software elect a leader.
func HasLeader(software string) bool {
	s, err := programs.Find(software)
	return err == nil && s.Leads
}

// BuiltIn reports whether servers with this software run inside lockcheck. Only
// lockcheck's own clients speak their protocol.
func BuiltIn(software string) bool {
	s, err := programs.Find(software)
	return err == nil && s.Serve != nil
}

// ForScheme returns the software that is reached at URLs with a scheme.
func ForScheme(scheme string) (_ Software, ok bool) {
	for _, name := range Names() {
		if s, _ := programs.Find(name); slices.Contains(s.Schemes, scheme) {
			return s, true
		}
	}
	return Software{}, false
}

// Installed returns the software that the program belongs to: the one named in Binary,
// or s itself.
func (s Software) Installed() Software {
	if s.Binary == "" {
		return s
	}
	other, err := programs.Find(s.Binary)
	if err != nil {
		panic(err) // a mistake in the description of s
	}
	return other
}
