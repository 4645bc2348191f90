package backends_test

import (
	"testing"

	"github.com/lockcheck/lockcheck/backends"
)

func TestRedactURL(t *testing.T) {
	for address, want := range map[string]string{
		"redis://127.0.0.1:6379/0":                        "redis://127.0.0.1:6379/0",
		"redis://user:secret@127.0.0.1:6379":              "redis://user:xxxxx@127.0.0.1:6379",
		"redis://:secret@127.0.0.1":                       "redis://:xxxxx@127.0.0.1",
		"redis://user:se/c:r@et@127.0.0.1":                "redis://user:xxxxx@127.0.0.1",
		"nats://secret@127.0.0.1":                         "nats://xxxxx@127.0.0.1",
		"http://127.0.0.1?api_key=secret":                 "http://127.0.0.1?api_key=xxxxx",
		"user:secret@127.0.0.1":                           "user:xxxxx@127.0.0.1",
		"postgres://me@[::1]:5432/db?sslmode=disable":     "postgres://me@[::1]:5432/db?sslmode=disable",
		"postgres://[::1]/db?user=me&password=s@cret&a=1": "postgres://[::1]/db?user=me&password=xxxxx&a=1",
		"postgres://[::1]/db?sslPassword=secret":          "postgres://[::1]/db?sslPassword=xxxxx",
	} {
		if got := backends.RedactURL(address); got != want {
			t.Errorf("RedactURL(%q) = %q, want %q", address, got, want)
		}
	}
}
