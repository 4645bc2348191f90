package redis

import (
	"reflect"

	"github.com/redis/go-redis/v9"
)

// NoNotifications returns an option for the client library, a *maintnotifications.Config. It
// turns off notices from Redis Cloud, which no server here sends. Preparing for them takes
// longer than the rest of the start.
var NoNotifications = disabled(redis.Options{}.MaintNotificationsConfig)

// disabled infers the option's type, so that this package need not import maintnotifications.
// Older versions of go-redis lack that package. go mod tidy would fail in the modules of their
// users, because it follows the imports of our tests from package locktest to here.
func disabled[Config any](*Config) func() *Config {
	return func() *Config {
		c := new(Config)
		reflect.ValueOf(c).Elem().FieldByName("Mode").SetString("disabled")
		return c
	}
}
