package guard

import (
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

// dieWithParent does nothing: on this system, only the guard ends processes.
func dieWithParent(*syscall.SysProcAttr) {}

// table returns all processes.
func table() ([]process, error) {
	infos, err := unix.SysctlKinfoProcSlice("kern.proc.all")
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	all := make([]process, len(infos))
	for i := range infos {
		all[i] = fromInfo(&infos[i])
	}
	return all, nil
}

func lookup(pid int) (process, error) {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil {
		return process{}, fmt.Errorf("look up process %d: %w", pid, err)
	}
	return fromInfo(info), nil
}

func fromInfo(k *unix.KinfoProc) process {
	return process{
		pid:   int(k.Proc.P_pid),
		ppid:  int(k.Eproc.Ppid),
		pgid:  int(k.Eproc.Pgid),
		start: k.Proc.P_starttime.Nano(),
		state: "?IRSTZ"[min(max(k.Proc.P_stat, 0), 5)], // SIDL, SRUN, SSLEEP, SSTOP, SZOMB of sys/proc.h
	}
}

// worksIn always returns false. It is not needed on this system: the children of a process
// that ends stay alive until the guard has found them.
func (p process) worksIn(map[string]bool) bool { return false }
