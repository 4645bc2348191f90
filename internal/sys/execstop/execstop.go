// Package execstop starts a program and alters its process at the moment
// between the exec and the program's first instruction. At that moment, memory
// and registers are in a known state, and the program has not read anything yet.
// This works for static and dynamic binaries. It only needs permission to trace a
// child process: no capability, no compiler, and no file that the child can see.
//
// There is no launcher process: this process starts the program and traces it.
// Therefore the child can ask to be traced (PTRACE_TRACEME), which is allowed
// even where attaching to a process is not: under Yama, or for a root without
// CAP_SYS_PTRACE whose child runs as another user. The child needs no permission
// to execute this program. The settings of [exec.Cmd] for the process group,
// credentials, Pdeathsig and standard files work as usual. The start takes less
// than a millisecond longer. The drawback is that the thread that forks the child
// must also trace it, see [Start].
package execstop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"
)

// Patch is a change made to a process before it runs.
type Patch interface {
	// Files returns the files that Start passes to the process. Apply must close them
	// there. In this process, they still belong to the patch.
	Files() []*os.File
	// Apply makes the change. fds are the descriptors of Files in the process.
	Apply(t *Tracee, fds []int) error
}

// Options say at which exec the patches are applied.
type Options struct {
	// Program is the binary to wait for if the same process executes others
	// first, such as a wrapper script that ends in exec. It is a path, or a
	// name to look up in PATH. Symbolic links are followed. Empty
	// means the first binary that is not a mere wrapper (env, nice, ...), so
	// a script that begins with "#!/usr/bin/env python3" needs no Program.
	Program string
	// Patience limits the wait for Program; 0 means 10 s.
	Patience time.Duration
}

// Start starts cmd as [exec.Cmd.Start] does, with patches applied. On an error
// no process is left behind, and cmd can't be used again.
//
// It forks and traces on the calling thread. A caller that sets Pdeathsig must therefore
// call it on a thread that does not end, as for cmd.Start.
//
// Patches also affect whatever the process forks. If the process executes another program
// later, changes to its memory are lost, but system call filters stay.
func Start(cmd *exec.Cmd, o Options, patches ...Patch) error {
	if len(patches) == 0 {
		return cmd.Start()
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	return start(cmd, o, patches)
}

// wrappers are programs that only prepare and execute another program.
var wrappers = []string{"chrt", "env", "gosu", "ionice", "nice", "nohup", "setpriv", "stdbuf", "su-exec", "taskset"}

// programFile returns the file of the program that o names, or nil if there is none.
func (o Options) programFile() (os.FileInfo, error) {
	if o.Program == "" {
		return nil, nil
	}
	path := o.Program
	if filepath.Base(path) == path {
		var err error
		if path, err = exec.LookPath(path); err != nil {
			return nil, fmt.Errorf("find the program to wait for: %w", err)
		}
	}
	fi, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("find the program to wait for: %w", err)
	}
	return fi, nil
}
