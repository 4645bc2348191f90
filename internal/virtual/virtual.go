// Package virtual lists the servers that run in virtual time: goroutines that talk over
// connections in memory. Each is a sub-package that registers its software, so that a
// test compiles only the servers that it uses.
package virtual

import (
	"net"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Lack is something that a client has asked for, and that a server in virtual time does not
// have. A run with a Lack has no verdict.
type Lack struct {
	Server string // such as "Redis"
	What   string // such as "the command FCALL"
}

func (l Lack) Error() string {
	return "the simulated " + l.Server + " lacks " + l.What + ": test this lock with locktest.Run, on real servers"
}

// Software is a kind of server.
type Software struct {
	Name    string // as in backends.Server, such as "redis"
	Version string // name and version of the program that runs in place of the real server
	Scheme  string // of URLs for clients, such as "redis"
	Primary string // option that names the server to copy; "" if servers have no replicas
	// Serve starts a server.
	Serve func(Site) (Server, error)
}

// Site is the place where a server runs.
type Site struct {
	net.Listener                   // for clients
	Options      map[string]string // as in backends.Server
	Now          func() time.Time  // the server's clock
	Dir          string            // folder for the server's files; it is missing if the disk is empty
	Disk         any               // what the previous server at this site left, see Durable; nil if the disk is empty
	Primary      string            // name of the server that this one copies, or ""
	// Reach connects to another server of the run.
	Reach func(server string) (net.Conn, error)
}

// Server is a running server.
type Server interface {
	// Close ends the server, its listener and its connections.
	Close() error
}

// Replicated is a Server that can be a replica, which copies another server.
type Replicated interface {
	Replica() bool
	// Promote makes the server a primary.
	Promote()
}

// Durable is a Server that can continue after a restart as if it had never stopped.
type Durable interface {
	// Disk returns what remains after Close for the next server at the same site, or nil.
	Disk() any
}

// Clocked is a Server that reads the clock of its site.
type Clocked interface {
	// Time returns the server's answer to a client that asks for the time.
	Time() (time.Time, error)
}

var all = registry.New[Software]("software in virtual time")

// Register adds a kind of server. Call it only from init functions.
func Register(s Software) { all.Register(s.Name, s) }

// Find returns the kind of server registered under name.
func Find(name string) (Software, error) { return all.Find(name) }
