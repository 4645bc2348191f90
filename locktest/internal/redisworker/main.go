// Command redisworker runs one of lockcheck's own clients for Redis, like `lockcheck worker`.
// Package locktest builds it for scenarios that mix such a client with the user's.
package main

import (
	"log"

	_ "github.com/lockcheck/lockcheck/backends/partitioned" // this and the next two register their clients
	_ "github.com/lockcheck/lockcheck/backends/redis"
	_ "github.com/lockcheck/lockcheck/backends/redlock"
	_ "github.com/lockcheck/lockcheck/internal/client" // registers the role worker
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func main() {
	selfexec.Main()
	log.Fatal("usage: redisworker worker BACKEND")
}
