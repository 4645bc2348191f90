package confine

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// role installs the filter, passes its listener to the fence, and then becomes the user's program.
// Its arguments are the address of the fence, and the command.
const role = "confined"

// ready is the role's message unless the command cannot start.
const ready = "ready"

func init() {
	selfexec.RegisterEarly(role, func(args []string) int {
		const cannotExecute = 126
		fmt.Fprintln(os.Stderr, "lockcheck:", become(args))
		return cannotExecute
	})
}

// become returns only after an error.
func become(args []string) error {
	if len(args) < 2 {
		return errors.New("expected an address and a command")
	}
	runtime.LockOSThread() // only this thread gets the filter
	fence, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: args[0]})
	if err != nil {
		return err
	}
	command := args[1:]
	path, err := exec.LookPath(command[0])
	message := ready
	var rights []byte
	if err != nil {
		message = err.Error()
	} else if listener, err := installFilter(); err == nil {
		rights = unix.UnixRights(listener)
	}
	if _, _, err := fence.WriteMsgUnix([]byte(message), rights, nil); err != nil {
		return err
	}
	// Wait for the fence to close the connection, which shows that the fence has read the message.
	_, _ = io.Copy(io.Discard, fence)
	return syscall.Exec(path, command, os.Environ())
}

// installFilter lets each connect(2) of this thread and its children wait for an answer. The listener closes at exec.
func installFilter() (listener int, _ error) {
	arch, isSupported := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	if !isSupported {
		return 0, errors.ErrUnsupported
	}
	const numberOffset, archOffset = 0, 4 // in struct seccomp_data
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: archOffset},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: arch, Jf: 3},
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: numberOffset},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_CONNECT, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	// Without this, only CAP_SYS_ADMIN may install filters.
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	// The second flag, of Linux 5.19, keeps a signal from interrupting a call that the fence has received.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	fd, _, failure := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(program)))
	if failure != 0 {
		return 0, failure
	}
	return int(fd), nil
}
