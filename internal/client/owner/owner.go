// Package owner makes and reads the values with which lockcheck's own clients mark their grants on
// a server.
package owner

import (
	"crypto/rand"
	"strings"
)

// New returns a value that names a client and that no other grant has.
func New(client string) string { return client + ":" + rand.Text() }

// Client returns the name in a value of [New]. The name may have colons.
func Client(value string) string {
	if at := strings.LastIndexByte(value, ':'); at >= 0 {
		return value[:at]
	}
	return value
}
