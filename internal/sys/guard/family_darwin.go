package guard

import (
	"os"
	"os/exec"
	"syscall"
	"time"
)

// outliveParent needs no attributes: on this system, children outlive their parents.
func outliveParent() *syscall.SysProcAttr { return nil }

// adoptOrphans leaves cmd in the process group of the adopter. This system has no subreapers, so
// only the group shows which orphans belong to the family.
func adoptOrphans(*exec.Cmd) error { return nil }

// awaitGroup returns when this process is alone in its process group.
func awaitGroup() {
	for {
		if pids, err := Tree(os.Getpid()); err != nil || len(pids) <= 1 {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}
