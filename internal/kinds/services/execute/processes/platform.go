package processes

import (
	"context"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// platform is where the copies run: on this machine, or in containers.
type platform interface {
	starter
	checker
	sources
}

type starter interface {
	// open starts the servers that the stage has not started, and returns the companions in the order of their starts.
	open(context.Context) ([]companion, error)
	// place tells a new copy how to start its processes.
	place(*instance)
	// awaitReady waits until a copy is ready, and sets the copy's address if it takes requests.
	awaitReady(context.Context, *instance, Signs) error
	// startDependents starts whatever needs a ready copy, and describes the services that stay untested.
	startDependents(context.Context) (untested []string, err error)
}

type checker interface {
	// checkProxied returns an error if a copy goes around the proxies. It also names the unreadable databases that the copy uses.
	checkProxied(*instance) (unread []string, err error)
	// review returns an error if the platform has blocked something that a copy tried to do.
	review() error
	// writtenDatabases returns the SQLite files that have been written since the copies started.
	writtenDatabases(*instance) []string
	// mayBeDatabase reports whether a service that lockcheck cannot read may hold the program's data.
	mayBeDatabase(node string, calls servicelog.Calls) bool
}

// sources supplies the fields Folders and Open of a callsite.Checkout.
type sources interface {
	sourceFolders() []string
	readSource(ctx context.Context, c *instance, path string) (text, local string)
}
