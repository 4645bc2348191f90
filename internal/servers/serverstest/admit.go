package serverstest

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// places is the number of tests with deadlines that the machine can carry. They mostly wait for leases.
var places = 2 * runtime.NumCPU()

// UseAllPlaces lets a package run as many parallel tests as Admit allows, unless the flag -parallel says otherwise.
// TestMain may call it if the package's parallel tests call Admit.
func UseAllPlaces() { _ = flag.Set("test.parallel", fmt.Sprint(places)) } // a helper process may lack the flag

// Admit waits until the machine has room for a test that has deadlines, and keeps that room until the test ends.
// All test binaries share the places. A test must not call it while its parent has a place.
func Admit(t testing.TB) {
	dir := filepath.Join(os.TempDir(), fmt.Sprint("lockcheck-tests-", os.Getuid()))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for place := 0; ; place = (place + 1) % places {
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
