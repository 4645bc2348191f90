package disk

import (
	"errors"
	"fmt"
	"regexp"

	"golang.org/x/sys/unix"
)

// This file follows asynchronous I/O, or says that it cannot.

// request is struct iocb.
type request struct {
	_      uint64 // data
	_      uint32 // key
	flags  uint32
	opcode uint16
	_      int16 // priority
	fd     uint32
	buffer uint64
	count  uint64
	offset int64
	_      [2]uint64
}

// Opcodes of a request.
const (
	opWrite        = 1
	opSync         = 2
	opDataSync     = 3
	opWriteVectors = 8
)

// mostRequests is the default limit of the kernel for all requests in flight.
const mostRequests = 1 << 16

// followSubmit follows the requests of io_submit, in their order.
func (c *Control) followSubmit(n notification) error {
	if n.Args[1] == 0 {
		return nil
	}
	addresses, err := peek[uint64](n, n.Args[2], min(n.Args[1], mostRequests))
	for i := 0; err == nil && i < len(addresses); i++ {
		err = c.followRequest(n, addresses[i])
	}
	return err
}

func (c *Control) followRequest(n notification, address uint64) error {
	read, err := peek[request](n, address, 1)
	if err != nil {
		return err
	}
	switch q, fd := read[0], uint64(read[0].fd); q.opcode {
	case opWrite:
		return c.followWrite(n, fd, change{offset: q.offset, length: int64(q.count), flags: q.flags})
	case opWriteVectors:
		return c.followVectors(n, fd, q.buffer, q.count, change{offset: q.offset, flags: q.flags})
	case opSync, opDataSync:
		return c.followSync(n.descriptor(fd))
	}
	return nil
}

var (
	// ringLength and ringEntry match the number of requests that wait in a ring, and each of them.
	ringLength = regexp.MustCompile(`(?m)^SQEs:\s+(\d+)$`)
	ringEntry  = regexp.MustCompile(`(?m)^ *\d+: opcode:(\w+),`)
	// harmless matches the requests that neither change the contents of a file nor sync it.
	harmless = regexp.MustCompile(`^(NOP|READ|RECV|SEND|ACCEPT|CONNECT|SOCKET|BIND|LISTEN|SHUTDOWN|E?POLL|(LINK_)?TIMEOUT|ASYNC_CANCEL|OPENAT|CLOSE|STATX|(PROVIDE|REMOVE)_BUFFERS)`)

	errHiddenRing = errors.New("it uses io_uring, and the kernel does not show for what: turn that off in the server")
)

// ringFlags returns the flags of an io_uring_setup.
func ringFlags(n notification) (uint32, error) {
	params, err := peek[struct{ _, _, flags uint32 }](n, n.Args[1], 1)
	return params[0].flags, err
}

// checkRingSetup returns an error for a ring whose requests need no system call.
func checkRingSetup(n notification) error {
	const polledByKernel = 1 << 1 // IORING_SETUP_SQPOLL
	flags, err := ringFlags(n)
	if err == nil && flags&polledByKernel != 0 {
		return errHiddenRing
	}
	return err
}

// asksForUnlistedRing reports whether a call sets up a ring whose requests /proc does not list. Linux rejects such a
// call before 6.6, so libraries have a fallback: liburing asks for an ordinary ring, and libuv goes without one.
func asksForUnlistedRing(n notification) bool {
	const withoutIndexes = 1 << 16 // IORING_SETUP_NO_SQARRAY
	if n.Arch != unix.AUDIT_ARCH_X86_64 || n.Number != unix.SYS_IO_URING_SETUP {
		return false
	}
	flags, err := ringFlags(n)
	return err == nil && flags&withoutIndexes != 0
}

// checkRing returns an error unless all the requests that io_uring_enter submits are harmless.
func checkRing(n notification) error {
	const byIndex = 1 << 4 // IORING_ENTER_REGISTERED_RING: the first argument is no descriptor
	if uint32(n.Args[1]) == 0 {
		return nil
	}
	if n.Args[3]&byIndex != 0 {
		return errHiddenRing
	}
	text, err := n.describe(n.Args[0])
	if err != nil {
		return err
	}
	length, entries := ringLength.FindStringSubmatch(text), ringEntry.FindAllStringSubmatch(text, -1)
	if length == nil || length[1] != fmt.Sprint(len(entries)) {
		return errHiddenRing
	}
	for _, entry := range entries {
		if !harmless.MatchString(entry[1]) {
			return fmt.Errorf("it uses io_uring for the operation %s: turn that off in the server", entry[1])
		}
	}
	return nil
}
