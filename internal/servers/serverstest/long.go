package serverstest

import (
	"os"
	"testing"
)

// WantsLong reports whether LOCKCHECK_LONG_TESTS is set, as it is in CI.
func WantsLong() bool { return os.Getenv("LOCKCHECK_LONG_TESTS") != "" }

// Long skips the test unless LOCKCHECK_LONG_TESTS is set.
func Long(t *testing.T) {
	t.Helper()
	if !WantsLong() {
		t.Skip("a long test: set LOCKCHECK_LONG_TESTS=1")
	}
}
