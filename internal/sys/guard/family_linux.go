package guard

import (
	"fmt"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// outliveParent lets a child survive its parent: it then gets SIGCONT instead of SIGKILL.
func outliveParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGCONT} }

// adoptOrphans makes this process the parent of the orphans among its descendants. cmd can then
// have a session of its own, so that it may signal its whole process group.
func adoptOrphans(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("become a subreaper: %w", err)
	}
	return nil
}

// awaitGroup has nothing to wait for: a subreaper without children has no descendants.
func awaitGroup() {}
