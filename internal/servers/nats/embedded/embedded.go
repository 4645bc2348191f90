// Package embedded builds the NATS server into the program, for machines where none is
// installed. It is separate from package nats because it is large.
package embedded

import (
	"errors"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/lockcheck/lockcheck/internal/servers"
	_ "github.com/lockcheck/lockcheck/internal/servers/nats" // registers the software
)

func init() { servers.Embed("nats", server.VERSION, serve) }

// serve runs a server until it fails or is killed.
func serve(conf string) error {
	o, err := server.ProcessConfigFile(conf)
	if err != nil {
		return err
	}
	s, err := server.NewServer(o)
	if err != nil {
		return err
	}
	s.ConfigureLogger()
	s.Start()
	s.WaitForShutdown()
	return errors.New("the server has stopped")
}
