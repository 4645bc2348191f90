package guard

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// dieWithParent makes the kernel kill the process when the thread that forks
// it ends, unless a has another signal for that.
func dieWithParent(a *syscall.SysProcAttr) { a.Pdeathsig = cmp.Or(a.Pdeathsig, syscall.SIGKILL) }

// table returns all processes.
func table() ([]process, error) {
	proc, err := os.Open("/proc")
	if err != nil {
		return nil, err
	}
	defer proc.Close()
	names, err := proc.Readdirnames(-1)
	if err != nil {
		return nil, err
	}
	all := make([]process, 0, len(names))
	for _, name := range names {
		pid, err := strconv.Atoi(name)
		if err != nil {
			continue
		}
		if p, err := lookup(pid); err == nil {
			all = append(all, p) // otherwise it has ended
		}
	}
	return all, nil
}

// clockTick is the unit of the times in /proc, whatever rate the kernel itself has.
const clockTick = 10 * time.Millisecond

// lookup reads /proc/PID/stat, see proc(5).
func lookup(pid int) (process, error) {
	// Kill calls this for every process on the machine, so avoid the extra system calls of os.ReadFile.
	path := fmt.Sprintf("/proc/%d/stat", pid)
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return process{}, &os.PathError{Op: "open", Path: path, Err: err}
	}
	defer syscall.Close(fd)
	var buffer [1024]byte // enough for the fields up to the start time
	n, err := syscall.Read(fd, buffer[:])
	if err != nil {
		return process{}, &os.PathError{Op: "read", Path: path, Err: err}
	}
	stat := buffer[:n]
	// The second field is a name in parentheses, which may itself contain
	// parentheses and spaces.
	f := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(f) < 20 {
		return process{}, fmt.Errorf("/proc/%d/stat: unknown format", pid)
	}
	p := process{pid: pid, state: f[0][0]}
	for _, field := range f[11:15] { // utime, stime, cutime and cstime
		ticks, _ := strconv.Atoi(field)
		p.used += time.Duration(ticks) * clockTick
	}
	var errs [3]error
	p.ppid, errs[0] = strconv.Atoi(f[1])
	p.pgid, errs[1] = strconv.Atoi(f[2])
	p.start, errs[2] = strconv.ParseInt(f[19], 10, 64)
	return p, errors.Join(errs[:]...)
}

// worksIn reports whether the working directory of p is inside one of dirs.
func (p process) worksIn(dirs map[string]bool) bool {
	cwd, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", p.pid))
	if err != nil {
		return false // ended, or another user's process
	}
	cwd = strings.TrimSuffix(cwd, " (deleted)")
	for ; len(cwd) > 1; cwd = filepath.Dir(cwd) {
		if dirs[cwd] {
			return true
		}
	}
	return false
}
