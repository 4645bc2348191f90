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

// follow tells the cache about a system call that is about to be executed.
func (c *Control) follow(n notification) {
	if c.options.Data == "" {
		return
	}
	var err error
	switch n.nr {
	case unix.SYS_SYNC_FILE_RANGE, unix.SYS_FALLOCATE: // one makes nothing durable, the other writes nothing
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		c.WriteBack()
	case unix.SYS_MSYNC:
		err = c.followMsync(n)
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		err = c.followSync(n.descriptor())
	default:
		err = c.followWrite(n)
	}
	// The process may have been killed, and the call may name a closed descriptor or a wrong address.
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ESRCH) && !errors.Is(err, unix.EFAULT) && !n.dying() {
		c.cache.fail(err)
	}
}

// descriptor returns the path of the file that the call's first argument names.
func (n notification) descriptor() string {
	return fmt.Sprintf("/proc/%d/fd/%d", n.pid, int32(n.args[0]))
}

// dying reports whether the caller has ended so far that it has no program any more. Only root may
// then read its descriptors.
func (n notification) dying() bool {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", n.pid)) // empty if it is gone
	return len(line) == 0
}

func (c *Control) followSync(path string) error {
	info, err := os.Stat(path)
	if err == nil {
		c.cache.sync(idOf(info))
	}
	return err
}

func (c *Control) followMsync(n notification) error {
	if n.args[2]&unix.MS_SYNC == 0 {
		return nil
	}
	all, err := mappings(int(n.pid))
	for _, m := range all {
		if m.from <= n.args[0] && n.args[0] < m.to {
			return c.followSync(m.path)
		}
	}
	return err
}

func (c *Control) followWrite(n notification) error {
	path, err := os.Readlink(n.descriptor())
	if err != nil || !filepath.IsAbs(path) { // a socket or a pipe
		return err
	}
	info, err := os.Stat(n.descriptor())
	if err != nil || !info.Mode().IsRegular() || unnamed(info) || strings.HasPrefix(path, "/proc/") {
		return err
	}
	name, inside := c.within(path)
	if !inside {
		c.cache.bypass(path)
		return nil
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", n.pid, int32(n.args[0])))
	if err != nil {
		return err
	}
	var offset, flags int64
	if _, err := fmt.Sscanf(string(text), "pos:\t%d\nflags:\t%o", &offset, &flags); err != nil {
		return fmt.Errorf("read the position in %s: %w", name, err)
	}
	if n.nr != unix.SYS_WRITE && n.nr != unix.SYS_WRITEV && int64(n.args[3]) >= 0 {
		offset = int64(n.args[3])
	}
	var once uint64 // flags of this write alone
	if n.nr == unix.SYS_PWRITEV2 {
		once = n.args[5]
	}
	if flags&unix.O_APPEND != 0 || once&unix.RWF_APPEND != 0 {
		offset = atEnd
	}
	length, err := n.length()
	if err != nil {
		return err
	}
	err = c.cache.write(info, name, func() (*os.File, error) { return os.OpenFile(n.descriptor(), os.O_RDWR, 0) }, offset, length)
	if flags&unix.O_DSYNC != 0 || once&(unix.RWF_DSYNC|unix.RWF_SYNC) != 0 {
		c.cache.sync(idOf(info))
	}
	return err
}

// within returns the name of a file within the data folder. The kernel's paths have no links.
func (c *Control) within(path string) (name string, ok bool) {
	data, err := filepath.EvalSymlinks(c.options.Data)
	name, ok = strings.CutPrefix(path, data+"/")
	return name, ok && err == nil
}

// mostVectors is the kernel's limit for the buffers of one write.
const mostVectors = 1024

// length returns how many bytes a write has.
func (n notification) length() (total int64, err error) {
	if n.nr == unix.SYS_WRITE || n.nr == unix.SYS_PWRITE64 || n.args[2] == 0 {
		return int64(n.args[2]), nil
	}
	vectors := make([]struct{ base, length uint64 }, min(n.args[2], mostVectors))
	size := len(vectors) * int(unsafe.Sizeof(vectors[0]))
	here := []unix.Iovec{{Base: (*byte)(unsafe.Pointer(&vectors[0])), Len: uint64(size)}}
	if _, err := unix.ProcessVMReadv(int(n.pid), here, []unix.RemoteIovec{{Base: uintptr(n.args[1]), Len: size}}, 0); err != nil {
		return 0, err
	}
	for _, v := range vectors {
		total += int64(v.length)
	}
	return total, nil
}

// mapping is a part of a file that a process can change through its memory.
type mapping struct {
	from, to uint64 // addresses
	path     string
}

func mappings(pid int) (all []mapping, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	for line := range strings.Lines(string(text)) {
		var m mapping
		var rights string
		_, failed := fmt.Sscanf(line, "%x-%x %s", &m.from, &m.to, &rights)
		if path := strings.IndexByte(line, '/'); failed == nil && rights == "rw-s" && path >= 0 {
			m.path = strings.TrimSuffix(line[path:], "\n")
			all = append(all, m)
		}
	}
	return all, err
}

// noteMapped records and returns the data files that a process can change through its memory.
func (c *Control) noteMapped(pid int) (names []string) {
	all, _ := mappings(pid) // it may have ended
	for _, m := range all {
		if name, ok := c.within(m.path); ok {
			c.cache.bypass(name)
			names = append(names, name)
		}
	}
	return names
}
