package nats_test

// The tests run the built-in servers.
import (
	_ "github.com/lockcheck/lockcheck/internal/servers/nats/embedded"
)
