// Package seccomp receives and answers the system calls that a filter of Linux passes to a listener.
// See seccomp_unotify(2).
package seccomp

import (
	"errors"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Call is a system call that waits for its answer. It has the layout of struct seccomp_notif.
type Call struct {
	ID     uint64
	Thread uint32
	_      uint32 // flags
	Number uint32
	Arch   uint32
	_      uint64 // instruction pointer
	Args   [6]uint64
}

// response is struct seccomp_notif_resp.
type response struct {
	id    uint64
	_     int64 // value
	error int32
	flags uint32
}

// Listener extracts a filter's listener from the control message of a Unix socket. The caller must close the listener.
func Listener(control []byte) (*os.File, error) {
	messages, err := unix.ParseSocketControlMessage(control)
	if err != nil || len(messages) != 1 {
		return nil, fmt.Errorf("receive the descriptor: %d messages: %w", len(messages), err)
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil || len(fds) != 1 {
		return nil, fmt.Errorf("receive the descriptor: got %d descriptors: %w", len(fds), err)
	}
	// Go polls only a non-blocking file, and only then can Close interrupt a wait for the next call.
	if err := unix.SetNonblock(fds[0], true); err != nil {
		return nil, errors.Join(err, unix.Close(fds[0]))
	}
	return os.NewFile(uintptr(fds[0]), "seccomp listener"), nil
}

// Serve passes each call to handle, until all processes with the filter have ended or the listener is closed.
// It then closes the listener. Each call needs an [Answer], which may come after handle has returned.
func Serve(listener *os.File, handle func(Call)) {
	defer listener.Close()
	conn, err := listener.SyscallConn()
	if err != nil {
		return // closed
	}
	for ended := false; !ended; {
		var c Call
		var got bool
		err := conn.Read(func(fd uintptr) bool {
			var events int16
			events, got, ended = next(fd, &c)
			return events != 0
		})
		if err != nil {
			return // closed
		}
		if got {
			handle(c)
		}
	}
}

// next receives a call, but never waits for one. If events is 0, there is none at present.
func next(fd uintptr, c *Call) (events int16, got, ended bool) {
	p := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
	if _, err := unix.Poll(p, 0); err != nil {
		return unix.POLLIN, false, false // EINTR: look again
	}
	if p[0].Revents&unix.POLLIN != 0 {
		// This fails if the process has ended meanwhile.
		return p[0].Revents, ioctl(fd, unix.SECCOMP_IOCTL_NOTIF_RECV, c) == nil, false
	}
	return p[0].Revents, false, p[0].Revents != 0
}

// Answer lets a call continue, or fail with e if e is not 0. It does nothing if the process is gone.
func Answer(listener *os.File, id uint64, e unix.Errno) {
	r := response{id: id, error: -int32(e)}
	if e == 0 {
		r.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	conn, err := listener.SyscallConn()
	if err != nil {
		return // closed
	}
	_ = conn.Control(func(fd uintptr) { _ = ioctl(fd, unix.SECCOMP_IOCTL_NOTIF_SEND, &r) })
}

func ioctl[T any](fd uintptr, request uintptr, arg *T) error {
	if _, _, e := unix.Syscall(unix.SYS_IOCTL, fd, request, uintptr(unsafe.Pointer(arg))); e != 0 {
		return e
	}
	return nil
}
