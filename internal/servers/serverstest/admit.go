package serverstest

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// Admit waits until the machine has room for a test that has deadlines, and keeps that room until the test ends.
// All test binaries share the places. A test must not call it while its parent has a place.
func Admit(t testing.TB) {
	const perCore = 2 // such tests mostly wait for leases
	dir := filepath.Join(os.TempDir(), fmt.Sprint("lockcheck-tests-", os.Getuid()))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for place := 0; ; place = (place + 1) % (perCore * runtime.NumCPU()) {
		f, err := os.OpenFile(filepath.Join(dir, fmt.Sprint(place)), os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			t.Cleanup(func() { f.Close() })
			return
		}
		f.Close()
		time.Sleep(20 * time.Millisecond)
	}
}
