// Package logging silences go-redis in tests. It stands in for that library's package of the same
// name, which older versions lack. In a user's module, go mod tidy looks for everything that the
// tests of package locktest and of its dependencies import.
package logging

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// Disable turns off the log of go-redis in the whole program.
func Disable() { redis.SetLogger(silent{}) }

type silent struct{}

func (silent) Printf(context.Context, string, ...any) {}
