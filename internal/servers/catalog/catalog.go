// Package catalog describes the backends on Redis and etcd, without their clients. So package
// locktest can start their servers, and yet links none of their client libraries.
package catalog

import (
	"context"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
)

// Register registers a backend of the catalog with its client. observe may be nil. Call it only
// from init functions.
func Register(
	name string,
	open func(context.Context, backends.Config) (backends.Client, error),
	observe func(context.Context, backends.Config) (backends.Observer, error),
) {
	all := slices.Concat(Redis(), Etcd())
	i := slices.IndexFunc(all, func(b backends.Backend) bool { return b.Name == name })
	if i < 0 {
		panic("backend " + name + " is not in the catalog")
	}
	b := all[i]
	b.Open, b.Observe = open, observe
	backends.Register(b)
}
