// Package embedded builds the etcd server into the program, for machines where none is
// installed. It is separate from package etcd because it is large.
package embedded

import (
	"errors"

	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/server/v3/embed"

	"github.com/lockcheck/lockcheck/internal/servers"
	_ "github.com/lockcheck/lockcheck/internal/servers/etcd" // registers the software
)

func init() { servers.Embed("etcd", version.Version, serve) }

// serve runs a member until it fails or is killed.
func serve(conf string) error {
	c, err := embed.ConfigFromFile(conf)
	if err != nil {
		return err
	}
	e, err := embed.StartEtcd(c)
	if err != nil {
		return err
	}
	defer e.Close()
	select {
	case err := <-e.Err():
		return err
	case <-e.Server.StopNotify():
		return errors.New("the server has stopped")
	}
}
