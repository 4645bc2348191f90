//go:build !(linux && amd64)

package disk

import (
	"fmt"
	"os"
	"runtime"

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
)

// Available returns an error, since this platform is not supported.
func Available() error {
	return fmt.Errorf("a disk fault on a single process needs linux/amd64, but this is %s/%s", runtime.GOOS, runtime.GOARCH)
}

// New returns the error of Available.
func New(Options) (*Control, error) { return nil, Available() }

// Files and Apply implement execstop.Patch.
func (c *Control) Files() []*os.File { return nil }

// Apply returns the error of Available.
func (c *Control) Apply(*execstop.Tracee, []int) error { return Available() }

// Kind and Applied implement execstop.Portable, together with Files and Apply.
func (c *Control) Kind() (name, option string) { return "", "" }

// Applied returns the error of Available.
func (c *Control) Applied() error { return Available() }

func intercepted(int) (bool, error) { return false, Available() }

func memoryFile() (*os.File, error) { return nil, Available() }
