package serverstest

import (
	"fmt"
	"hash/crc32"
	"os"
	"strings"
	"sync"
	"testing"
)

// This file decides in which tier a test runs. docs/contributing.md describes the tiers.

// WantsLong reports whether LOCKCHECK_LONG_TESTS is set, as it is in CI, or the gate is running.
func WantsLong() bool { return os.Getenv("LOCKCHECK_LONG_TESTS") != "" || WantsGate() }

// Long skips the test unless WantsLong. It is for the one live test of a server, protocol, kit or framework
// that a fresh machine may lack.
func Long(t *testing.T) {
	t.Helper()
	if !WantsLong() {
		t.Skip("a long test: set LOCKCHECK_LONG_TESTS=1")
	}
}

// GateVariable names the environment variable that chooses a part of the gate's tests, such as 2/3. 1/1 chooses all.
const GateVariable = "LOCKCHECK_GATE"

// WantsGate reports whether the gate is running.
func WantsGate() bool { return os.Getenv(GateVariable) != "" }

// TimedRuns is how often the gate makes a search that depends on timing. Each of them must give the right verdict.
const TimedRuns = 3

// chosenTests has the names of the tests that Gate has let run.
var chosenTests sync.Map

// Gate skips the test unless the gate is running, and has chosen the test's part. The name of a test decides its part,
// and its subtests stay with it. So a test with many slow subtests should call Gate in each of those instead.
func Gate(t testing.TB) {
	t.Helper()
	if !WantsGate() {
		t.Skip("run by make gate")
	}
	var part, parts uint32
	if _, err := fmt.Sscanf(os.Getenv(GateVariable), "%d/%d", &part, &parts); err != nil || part < 1 || part > parts {
		t.Fatalf("%s is %q: write 2/3 for the second of three parts, or 1/1 for all", GateVariable, os.Getenv(GateVariable))
	}
	isInPart := crc32.ChecksumIEEE([]byte(t.Name()))%parts == part-1
	if !isInPart && !hasChosenParent(t.Name()) {
		t.Skip("run by another slice of the gate")
	}
	chosenTests.Store(t.Name(), true)
}

func hasChosenParent(name string) bool {
	for {
		end := strings.LastIndex(name, "/")
		if end < 0 {
			return false
		}
		name = name[:end]
		if _, ok := chosenTests.Load(name); ok {
			return true
		}
	}
}
