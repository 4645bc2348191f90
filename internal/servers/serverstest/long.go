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

// WantsWhole reports whether LOCKCHECK_WHOLE_SEARCHES is set, as it is by make gate.
func WantsWhole() bool { return os.Getenv("LOCKCHECK_WHOLE_SEARCHES") != "" }

// Whole skips the test unless LOCKCHECK_WHOLE_SEARCHES is set. It is for a whole search whose deciding part another test covers.
func Whole(t *testing.T) {
	t.Helper()
	if !WantsWhole() {
		t.Skip("a whole search: run by make gate")
	}
}
