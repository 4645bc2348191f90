// Package guardtest helps to test packages that start processes under the guard.
package guardtest

import (
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"
)

// Main runs the tests of a package, calls the functions in ends to clean up after all
// tests, and ends the process. The tests fail if they leave a goroutine behind, except
// those of the guard, which run until the process ends.
func Main(m *testing.M, ends ...func() error) {
	const guardian = "github.com/lockcheck/lockcheck/internal/sys/guard.(*guardian)."
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(guardian+"reap"), goleak.IgnoreAnyFunction(guardian+"runForks"),
		goleak.Cleanup(func(status int) {
			for _, end := range ends {
				if err := end(); err != nil {
					fmt.Fprintln(os.Stderr, err)
					status = max(status, 1)
				}
			}
			os.Exit(status)
		}))
}
