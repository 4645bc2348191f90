package disk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/seccomp"
)

// New returns a control of a healthy disk. The caller must close it.
func New(o Options) (*Control, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("make a socket for a disk: %w", err)
	}
	return &Control{
		options: o,
		changed: make(chan struct{}),
		held:    new(sync.WaitGroup),
		ours:    os.NewFile(uintptr(pair[0]), "disk control"),
		theirs:  os.NewFile(uintptr(pair[1]), "disk control"),
	}, nil
}

// Available returns nil if the system calls of processes can be intercepted
// here, or else an error that says what is missing. To find out, it intercepts a test
// process.
func Available() error {
	if err := execstop.Available(); err != nil {
		return err
	}
	c, err := New(Options{})
	if err != nil {
		return err
	}
	exe, err := os.Executable()
	if err != nil {
		return errors.Join(fmt.Errorf("find this program, to try seccomp on it: %w", err), c.Close())
	}
	// The child is killed at its exec stop, before its first instruction.
	err = execstop.Start(exec.Command(exe), execstop.Options{}, c, trial{})
	if !errors.Is(err, errTrial) {
		return errors.Join(fmt.Errorf("seccomp user notification does not work here (it needs Linux 5.5, and may be forbidden in a container): %w", err), c.Close())
	}
	return c.Close()
}

// trial is a patch that always fails. It ends the test process of Available after the
// patches before it have succeeded.
type trial struct{}

var errTrial = errors.New("the trial ends here")

func (trial) Files() []*os.File                   { return nil }
func (trial) Apply(*execstop.Tracee, []int) error { return errTrial }

// Files and Apply implement execstop.Patch.
func (c *Control) Files() []*os.File { return []*os.File{c.theirs} }

// Apply makes the process install the filter and send back the descriptor
// through which we answer its calls.
func (c *Control) Apply(t *execstop.Tracee, fds []int) error {
	_, option := c.Kind()
	if err := apply(t, fds, option); err != nil {
		return err
	}
	return c.Applied()
}

// Kind and Applied implement execstop.Portable, together with Files and Apply.
func (c *Control) Kind() (name, option string) {
	switch {
	case c.options.Data != "":
		option = withPower
	case c.options.Writes:
		option = withWrites
	}
	return patchKind, option
}

const (
	patchKind  = "disk"
	withWrites = "writes"
	withPower  = "power"
)

func init() {
	execstop.RegisterKind(patchKind, func(files []*os.File, option string) execstop.Patch {
		return given{files, option}
	})
}

// given holds the socket of a disk whose Control belongs to another process.
type given struct {
	files  []*os.File
	option string
}

// Files implements execstop.Patch.
func (g given) Files() []*os.File { return g.files }

// Apply implements execstop.Patch. The process that owns the Control receives the descriptor
// of the seccomp listener.
func (g given) Apply(t *execstop.Tracee, fds []int) error { return apply(t, fds, g.option) }

func apply(t *execstop.Tracee, fds []int, option string) error {
	if err := install(t, uintptr(fds[0]), option); err != nil {
		return fmt.Errorf("intercept system calls of process %d: %w", t.PID(), err)
	}
	return nil
}

func install(t *execstop.Tracee, socket uintptr, option string) error {
	program := filter(option)
	code, err := t.Push(memory(program))
	if err != nil {
		return err
	}
	// struct sock_fprog: length, then at offset 8 the address.
	header := binary.NativeEndian.AppendUint64(nil, uint64(len(program)))
	prog, err := t.Push(binary.NativeEndian.AppendUint64(header, uint64(code)))
	if err != nil {
		return err
	}
	// Without this, only CAP_SYS_ADMIN may install filters.
	if _, err := t.Syscall(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	// Once we have received a call, only a fatal signal may interrupt it.
	// Otherwise the call and its delay would start again.
	flags := uintptr(unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV)
	listener, err := t.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, prog)
	if errors.Is(err, unix.EINVAL) { // before Linux 5.19
		flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER
		listener, err = t.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, prog)
	}
	if err != nil {
		return err
	}
	if err := send(t, socket, listener); err != nil {
		return err
	}
	for _, fd := range []uintptr{listener, socket} {
		if _, err := t.Syscall(unix.SYS_CLOSE, fd); err != nil {
			return err
		}
	}
	return nil
}

// memory returns the bytes of a filter as laid out in memory.
func memory(program []unix.SockFilter) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(&program[0])), len(program)*int(unsafe.Sizeof(program[0])))
}

// send makes the traced process pass its file descriptor fd to us over socket.
func send(t *execstop.Tracee, socket, fd uintptr) error {
	rights := unix.UnixRights(int(fd))
	control, err := t.Push(rights)
	if err != nil {
		return err
	}
	// The message must contain at least one byte.
	vec := binary.NativeEndian.AppendUint64(nil, uint64(control))
	iov, err := t.Push(binary.NativeEndian.AppendUint64(vec, 1))
	if err != nil {
		return err
	}
	// struct msghdr: name, its length, iovecs, their number, control, its
	// length, flags.
	var msg []byte
	for _, word := range []uint64{0, 0, uint64(iov), 1, uint64(control), uint64(len(rights)), 0} {
		msg = binary.NativeEndian.AppendUint64(msg, word)
	}
	addr, err := t.Push(msg)
	if err != nil {
		return err
	}
	_, err = t.Syscall(unix.SYS_SENDMSG, socket, addr, 0)
	return err
}

// Applied receives a descriptor from a process and serves it. All processes share one
// socket, so the descriptor may come from another process that starts at the same time.
// That is fine, since every descriptor is received and served once.
func (c *Control) Applied() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return os.ErrClosed
	}
	space := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := unix.Recvmsg(int(c.ours.Fd()), make([]byte, 1), space, unix.MSG_CMSG_CLOEXEC|unix.MSG_DONTWAIT)
	if err != nil {
		return fmt.Errorf("receive the descriptor: %w", err)
	}
	f, err := seccomp.Listener(space[:n])
	if err != nil {
		return err
	}
	c.listeners = append(c.listeners, f)
	c.serving.Go(func() { seccomp.Serve(f, func(call seccomp.Call) { c.handle(f, notification(call)) }) })
	return nil
}

// notification is an intercepted system call.
type notification seccomp.Call

// handle decides how to answer a call.
func (c *Control) handle(f *os.File, n notification) {
	if c.options.Data != "" && asksForUnlistedRing(n) {
		seccomp.Answer(f, n.ID, unix.EINVAL)
		return
	}
	if !n.behaves() {
		c.follow(n)
		seccomp.Answer(f, n.ID, 0)
		return
	}
	c.mu.Lock()
	b, changed, held := c.behaviour, c.changed, c.held
	isSync := slices.Contains(syncCalls, n.Number)
	if isSync && b.Delay > 0 {
		held.Add(1) // must happen before Set waits for held calls
	}
	c.mu.Unlock()

	if !isSync {
		c.writes.Add(1)
		if b.Full && toRegularFile(n) {
			c.refused.Add(1)
			seccomp.Answer(f, n.ID, unix.ENOSPC)
			return
		}
		c.follow(n)
		seccomp.Answer(f, n.ID, 0)
		return
	}
	c.syncs.Add(1)
	if b.Delay == 0 {
		c.finish(f, n, b)
		return
	}
	c.delayed.Add(1)
	go func() {
		defer held.Done()
		timer := time.NewTimer(b.Delay)
		defer timer.Stop()
		select {
		case <-timer.C:
			c.finish(f, n, b)
		case <-changed: // healed: the call continues normally
			c.finish(f, n, Behaviour{})
		}
	}()
}

func (c *Control) finish(f *os.File, n notification, b Behaviour) {
	if b.Fail != 0 {
		c.failed.Add(1)
	} else {
		c.follow(n)
	}
	seccomp.Answer(f, n.ID, unix.Errno(b.Fail))
}

// toRegularFile reports whether the call's first argument is a regular file.
func toRegularFile(n notification) bool {
	fi, err := os.Stat(n.descriptor(n.Args[0]))
	return err == nil && fi.Mode().IsRegular()
}

// memoryFile creates a file in memory.
func memoryFile() (*os.File, error) {
	fd, err := unix.MemfdCreate("lockcheck-probe", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("memfd_create: %w", err)
	}
	return os.NewFile(uintptr(fd), "probe"), nil
}

// intercepted reports whether system calls of a running process pass through one
// of our filters. In a container, all processes start with the container's own filters.
// So ours is present if the process has more filters than the first process of the
// container.
func intercepted(pid int) (bool, error) {
	s, err := statusOf(pid)
	if err != nil {
		return false, err
	}
	first := s
	for !first.first && first.parent > 0 {
		if first, err = statusOf(first.parent); err != nil {
			return false, fmt.Errorf("find the first process in the namespace of process %d: %w", pid, err)
		}
	}
	return s.filters > first.filters, nil
}

// status is a process's status as reported by the kernel.
type status struct {
	parent  int
	first   bool // the first process of its namespace
	filters int  // number of system call filters
}

func statusOf(pid int) (status, error) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
	if err != nil {
		return status{}, err
	}
	return parseStatus(string(text))
}

func parseStatus(text string) (status, error) {
	s := status{filters: -1}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(line, ":")
		fields := strings.Fields(value)
		if len(fields) == 0 {
			continue
		}
		// The last id is the one in its own namespace.
		last := fields[len(fields)-1]
		var err error
		switch name {
		case "PPid":
			s.parent, err = strconv.Atoi(last)
		case "NSpid":
			s.first = last == "1"
		case "Seccomp_filters":
			s.filters, err = strconv.Atoi(last)
		}
		if err != nil {
			return s, fmt.Errorf("parse the status of a process: %w", err)
		}
	}
	if s.filters < 0 {
		return s, errors.New("this kernel does not report how many seccomp filters a process has: Linux 5.9 or later is needed")
	}
	return s, nil
}
