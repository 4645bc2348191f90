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

// KnossosMutex returns the path of the first 1,118 events of Knossos's history of an etcd mutex,
// relative to a top-level package. No module contains the file, so the test is skipped without it.
func KnossosMutex(t testing.TB) string {
	t.Helper()
	path := filepath.Join("..", "..", "shared", "histories", "knossos", "etcd-mutex-prefix1118.edn")
	if _, err := os.Stat(path); err != nil {
		t.Skipf("the history from Knossos is missing: %v", err)
	}
	return path
}
