package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// follow tells the cache about a system call that is about to be executed. It knows write and its kin, sendfile,
// copy_file_range, splice, clones, punched holes, io_submit and shared mappings. Another ioctl or mode of
// fallocate that changes a file cannot be followed.
func (c *Control) follow(n notification) {
	if c.options.Data == "" {
		return
	}
	// The process may have been killed, and the call may name a closed descriptor or a wrong address.
	err := c.followCall(n)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ESRCH) && !errors.Is(err, unix.EFAULT) && !n.dying() {
		c.cache.fail(err)
	}
}

func (c *Control) followCall(n notification) error {
	if n.Arch != unix.AUDIT_ARCH_X86_64 {
		return errors.New("it runs a 32-bit program")
	}
	switch a := n.Args; n.Number {
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		c.WriteBack()
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		return c.followSync(n.descriptor(a[0]))
	case unix.SYS_WRITE:
		return c.followWrite(n, a[0], change{offset: atPosition, length: int64(a[2])})
	case unix.SYS_PWRITE64:
		return c.followWrite(n, a[0], change{offset: int64(a[3]), length: int64(a[2])})
	case unix.SYS_WRITEV:
		return c.followVectors(n, a[0], a[1], a[2], change{offset: atPosition})
	case unix.SYS_PWRITEV:
		return c.followVectors(n, a[0], a[1], a[2], change{offset: int64(a[3])})
	case unix.SYS_PWRITEV2:
		return c.followVectors(n, a[0], a[1], a[2], change{offset: int64(a[3]), flags: uint32(a[5])})
	case unix.SYS_SENDFILE:
		return c.followCopy(n, a[0], 0, a[3])
	case unix.SYS_COPY_FILE_RANGE, unix.SYS_SPLICE:
		return c.followCopy(n, a[2], a[3], a[4])
	case unix.SYS_FALLOCATE:
		return c.followFallocate(n)
	case unix.SYS_IOCTL:
		return c.followIoctl(n)
	case unix.SYS_MMAP:
		return c.followMmap(n)
	case unix.SYS_MPROTECT, unix.SYS_PKEY_MPROTECT:
		return c.followMprotect(n)
	case unix.SYS_MSYNC:
		return c.followMsync(n)
	case unix.SYS_IO_SUBMIT:
		return c.followSubmit(n)
	case unix.SYS_IO_URING_SETUP:
		return checkRingSetup(n)
	case unix.SYS_IO_URING_ENTER:
		return checkRing(n)
	}
	return nil // sync_file_range makes nothing durable
}

// descriptor returns the path of a file that the caller has open.
func (n notification) descriptor(fd uint64) string {
	return fmt.Sprintf("/proc/%d/fd/%d", n.Thread, int32(fd))
}

// describe returns what the kernel says about a file that the caller has open.
func (n notification) describe(fd uint64) (string, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", n.Thread, int32(fd)))
	return string(text), err
}

// dying reports whether the caller has ended so far that it has no program any more. Only root may
// then read its descriptors.
func (n notification) dying() bool {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", n.Thread)) // empty if it is gone
	return len(line) == 0
}

// peek returns count values, at least one, from the memory of the caller.
func peek[T any](n notification, address, count uint64) ([]T, error) {
	all := make([]T, count)
	size := len(all) * int(unsafe.Sizeof(all[0]))
	here := []unix.Iovec{{Base: (*byte)(unsafe.Pointer(&all[0])), Len: uint64(size)}}
	_, err := unix.ProcessVMReadv(int(n.Thread), here, []unix.RemoteIovec{{Base: uintptr(address), Len: size}}, 0)
	return all, err
}

// find returns the regular file at a path in /proc, or nil if something else is there.
func (c *Control) find(link string) (*target, error) {
	path, err := os.Readlink(link)
	if err != nil || !filepath.IsAbs(path) || strings.HasPrefix(path, "/proc/") { // such as a socket or a pipe
		return nil, err
	}
	return c.target(path, link)
}

// target returns the regular file that has a path and can be opened by another, or nil if it is no such file.
func (c *Control) target(path, opens string) (*target, error) {
	info, err := os.Stat(opens)
	if err != nil || !info.Mode().IsRegular() {
		return nil, err
	}
	data, err := filepath.EvalSymlinks(c.options.Data) // the kernel's paths have no links
	name, inside := strings.CutPrefix(path, data+"/")
	return &target{info: info, name: name, opens: opens, inside: inside && err == nil && !unnamed(info)}, nil
}

func (c *Control) followSync(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return c.cache.sync(idOf(info))
}

// atPosition is the offset of a write that goes to the position of its descriptor.
const atPosition = -1

// mostBytes is more than the kernel writes in one call.
const mostBytes = 1 << 31

// followWrite follows a change through a descriptor.
func (c *Control) followWrite(n notification, fd uint64, w change) error {
	t, err := c.find(n.descriptor(fd))
	if t == nil {
		return err
	}
	t.standard = uint32(fd) <= lastStandard
	if !t.inside && t.standard { // its log
		return nil
	}
	text, err := n.describe(fd)
	if err != nil {
		return err
	}
	var position, flags int64
	if _, err := fmt.Sscanf(text, "pos:\t%d\nflags:\t%o", &position, &flags); err != nil {
		return fmt.Errorf("read the position in %s: %w", t.name, err)
	}
	if w.offset < 0 {
		w.offset = position
	}
	if !w.inPlace {
		w.length = int64(min(uint64(w.length), mostBytes))
		w.durable = flags&unix.O_DSYNC != 0 || w.flags&(unix.RWF_DSYNC|unix.RWF_SYNC) != 0
		if flags&unix.O_APPEND != 0 && w.flags&unix.RWF_NOAPPEND == 0 || w.flags&unix.RWF_APPEND != 0 {
			w.offset = t.info.Size()
		}
	}
	return c.cache.write(t, w)
}

// mostVectors is the kernel's limit for the buffers of one write.
const mostVectors = 1024

// followVectors follows a write of the buffers in a list.
func (c *Control) followVectors(n notification, fd, list, count uint64, w change) error {
	if count == 0 {
		return nil
	}
	vectors, err := peek[struct{ base, length uint64 }](n, list, min(count, mostVectors))
	if err != nil {
		return err
	}
	for _, v := range vectors {
		w.length += int64(v.length)
	}
	return c.followWrite(n, fd, w)
}

// followCopy follows a call that copies up to length bytes to a descriptor. where is the address of
// the offset, or 0.
func (c *Control) followCopy(n notification, fd, where, length uint64) error {
	w := change{offset: atPosition, length: int64(length), vague: true}
	if where != 0 {
		offset, err := peek[int64](n, where, 1)
		if err != nil {
			return err
		}
		w.offset = offset[0]
	}
	return c.followWrite(n, fd, w)
}

func (c *Control) followFallocate(n notification) error {
	w := change{offset: int64(n.Args[2]), length: int64(n.Args[3]), vague: true, inPlace: true}
	switch mode := uint32(n.Args[1]) &^ (unix.FALLOC_FL_KEEP_SIZE | unix.FALLOC_FL_UNSHARE_RANGE); mode {
	case 0: // it only reserves space
		return nil
	case unix.FALLOC_FL_PUNCH_HOLE, unix.FALLOC_FL_ZERO_RANGE:
		return c.followWrite(n, n.Args[0], w)
	default:
		return c.refuse(n, fmt.Sprintf("fallocate with mode %#x", mode))
	}
}

// Requests of ioctl that package unix lacks.
const (
	mapExtents    = 0xc020660b // FS_IOC_FIEMAP
	setAttributes = 0x401c5820 // FS_IOC_FSSETXATTR
)

func (c *Control) followIoctl(n notification) error {
	switch request := uint32(n.Args[1]); request {
	case unix.FS_IOC_SETFLAGS, unix.FIDEDUPERANGE, mapExtents, setAttributes: // the contents stay
		return nil
	case unix.FICLONE, unix.FICLONERANGE:
		return c.followWrite(n, n.Args[0], wholeFile)
	default:
		return c.refuse(n, fmt.Sprintf("ioctl %#x", request))
	}
}

// refuse returns an error if the first argument of a call, whose effect is not known, is a data file.
func (c *Control) refuse(n notification, call string) error {
	t, err := c.find(n.descriptor(n.Args[0]))
	if t == nil || !t.inside {
		return err
	}
	return fmt.Errorf("it uses %s on %s", call, t.name)
}
