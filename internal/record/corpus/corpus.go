// Package corpus finds the published histories that tests read.
package corpus

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// Porcupine returns the path of a history in the test data of porcupine's module, such as
// "kv/c01-ok.txt".
func Porcupine(t testing.TB, name string) string {
	t.Helper()
	dir, err := porcupineDir()
	if err != nil {
		t.Fatalf("find porcupine's module: %v", err)
	}
	return filepath.Join(strings.TrimSpace(string(dir)), "test_data", name)
}

var porcupineDir = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "list", "-f", "{{.Dir}}", "github.com/anishathalye/porcupine").Output()
})

// KnossosMutex returns the path of a history from Knossos: the first 1,118 events of an etcd mutex.
// The path works only in the tests of top-level packages.
// The file is outside the repository. If it is missing, KnossosMutex skips the test.
func KnossosMutex(t testing.TB) string {
	t.Helper()
	path := filepath.Join("..", "..", "shared", "histories", "knossos", "etcd-mutex-prefix1118.edn")
	if _, err := os.Stat(path); err != nil {
		t.Skipf("the history from Knossos is missing: %v", err)
	}
	return path
}
