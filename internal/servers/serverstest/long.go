package serverstest

import (
	"os"
	"testing"
)

// WantsLong reports whether the long tests are to run, as they do in CI.
func WantsLong() bool { return os.Getenv("LOCKCHECK_LONG_TESTS") != "" }

// Long skips the test unless the long tests are to run.
func Long(t *testing.T) {
	t.Helper()
	if !WantsLong() {
		t.Skip("a long test: set LOCKCHECK_LONG_TESTS=1")
	}
}
