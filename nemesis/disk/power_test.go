//go:build linux && amd64

package disk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// old is longer than a block, so that writes can cross the end of one.
var old = strings.Repeat("o", blockSize+2)

// writers change the file "data/f", which has the contents old. want is what a power failure leaves.
var writers = []struct {
	name  string
	flags int
	write func(f *os.File) error
	want  string
	lost  int64
}{
	{"append", os.O_APPEND, func(f *os.File) error { return put(f, "new") }, old, 3},
	{"append after a sync", os.O_APPEND, func(f *os.File) error { return errors.Join(put(f, "a"), f.Sync(), put(f, "bb")) }, old + "a", 2},
	{"overwrite twice", 0, func(f *os.File) error {
		return errors.Join(putAt(f, "first", blockSize-1), putAt(f, "second", blockSize-2))
	}, old, 11},
	{"vectors", 0, func(f *os.File) error {
		_, err := unix.Pwritev(int(f.Fd()), [][]byte{[]byte("a"), []byte("bc")}, blockSize-1)
		return err
	}, old, 3},
	{"fdatasync", 0, func(f *os.File) error { return errors.Join(put(f, "n"), unix.Fdatasync(int(f.Fd()))) }, "n" + old[1:], 0},
	{"syncfs", 0, func(f *os.File) error { return errors.Join(put(f, "n"), unix.Syncfs(int(f.Fd()))) }, "n" + old[1:], 0},
	{"O_DSYNC", unix.O_DSYNC, func(f *os.File) error { return put(f, "n") }, "n" + old[1:], 0},
	{"sync_file_range is no sync", 0, func(f *os.File) error {
		return errors.Join(put(f, "n"), unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE))
	}, old, 1},
	{"replace without a sync", 0, func(*os.File) error {
		return errors.Join(os.WriteFile("data/g", []byte("new"), 0o600), os.Rename("data/g", "data/f"))
	}, "", 3},
	{"replace after a sync through another descriptor", 0, func(*os.File) error {
		err := os.WriteFile("data/g", []byte("new"), 0o600)
		g, _ := os.Open("data/g")
		return errors.Join(err, g.Sync(), os.Rename("data/g", "data/f"))
	}, "new", 0},
	{"truncate", 0, func(f *os.File) error { return errors.Join(put(f, "abc"), f.Truncate(2)) }, "oo", 3},
	{"synced outside the folder", 0, func(f *os.File) error {
		g, err := os.Create("data-not")
		return errors.Join(err, put(f, "n"), put(g, "new"), g.Sync(), os.Rename("data-not", "data/f"))
	}, "new", 0},
	{"standard output", 0, func(f *os.File) error { return errors.Join(unix.Dup2(int(f.Fd()), 1), put(os.Stdout, "new")) }, old, 3},

	{"sendfile", 0, func(f *os.File) error { return failure(unix.Sendfile(int(f.Fd()), source(), nil, 1<<30)) }, old, 3},
	{"copy_file_range", 0, func(f *os.File) error {
		return failure(unix.CopyFileRange(source(), nil, int(f.Fd()), new(int64(blockSize+1)), 3, 0))
	}, old, 3},
	{"copy_file_range and a sync", 0, func(f *os.File) error {
		return errors.Join(failure(unix.CopyFileRange(source(), nil, int(f.Fd()), nil, 3, 0)), f.Sync())
	}, "new" + old[3:], 0},
	{"splice", 0, func(f *os.File) error {
		r, w, err := os.Pipe()
		return errors.Join(err, put(w, "new"), failure(unix.Splice(int(r.Fd()), nil, int(f.Fd()), nil, 3, 0)))
	}, old, 3},
	{"clone or copy", 0, func(f *os.File) error {
		if f.Truncate(0) == nil && unix.IoctlFileClone(int(f.Fd()), source()) == nil {
			return nil
		}
		return put(f, "new") // most file systems cannot clone
	}, "", 3},
	{"punch a hole", 0, func(f *os.File) error {
		return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 1, 3)
	}, old, 3},

	{"map, write and unmap", 0, func(f *os.File) error {
		return mapped(f, unix.PROT_WRITE, func(m []byte) error { copy(m, "new"); return nil })
	}, old, 3},
	{"map and protect", 0, func(f *os.File) error {
		return mapped(f, unix.PROT_READ, func(m []byte) error {
			defer copy(m, "new")
			return unix.Mprotect(m, unix.PROT_READ|unix.PROT_WRITE)
		})
	}, old, 3},
	{"map and write after a sync", 0, func(f *os.File) error {
		return mapped(f, unix.PROT_WRITE, func(m []byte) error {
			copy(m, "a")
			defer copy(m, "bb")
			return f.Sync()
		})
	}, "a" + old[1:], 2},
	{"msync of one page", 0, func(f *os.File) error {
		return mapped(f, unix.PROT_WRITE, func(m []byte) error {
			copy(m[blockSize-1:], "abc")
			return unix.Msync(m[blockSize:], unix.MS_SYNC)
		})
	}, old[:blockSize] + "bc", 1},
	{"msync for a write", 0, func(f *os.File) error {
		return mapped(f, unix.PROT_READ, func(m []byte) error { return errors.Join(put(f, "n"), unix.Msync(m, unix.MS_SYNC)) })
	}, "n" + old[1:], 0},

	{"io_submit writes", 0, func(f *os.File) error { return submit(f, opWrite, "new") }, old, 3},
	{"io_submit syncs", 0, func(f *os.File) error { return errors.Join(put(f, "n"), submit(f, opSync, "")) }, "n" + old[1:], 0},
	{"io_uring does nothing to files", 0, func(f *os.File) error { return errors.Join(put(f, "n"), ring(f, 0, ringNothing)) }, old, 1},
	{"io_uring without indexes is refused", 0, func(f *os.File) error {
		if err := ring(f, ringWithoutIndexes, ringSync); !errors.Is(err, unix.EINVAL) {
			return errors.Join(errors.New("want EINVAL"), err)
		}
		return put(f, "n")
	}, old, 1},
}

// hiders change "data/f" in ways that cannot be followed. why is a part of the error.
var hiders = []struct {
	name  string
	write func(f *os.File) error
	why   string
}{
	{"io_uring syncs", func(f *os.File) error { return errors.Join(put(f, "n"), ring(f, 0, ringSync)) }, "io_uring"},
	{"io_uring without calls", func(f *os.File) error { return ring(f, ringPolled, ringNothing) }, "io_uring"},
	{"moved into the folder", func(f *os.File) error {
		return errors.Join(put(f, "n"), os.WriteFile("data-not", []byte("new"), 0o600), os.Rename("data-not", "data/f"))
	}, "before that file was in its data folder"},
	{"only outside the folder", func(*os.File) error { return os.WriteFile("data-not", []byte("new"), 0o600) }, "outside its data folder"},
	{"an unknown ioctl", func(f *os.File) error {
		_ = unix.IoctlSetPointerInt(int(f.Fd()), 0x4004ffff, 0) // no file system knows it either
		return nil
	}, "ioctl 0x4004ffff on f"},
	{"collapse", func(f *os.File) error {
		_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_COLLAPSE_RANGE, 0, blockSize) // not every file system can
		return nil
	}, "fallocate"},
	{"map and O_DSYNC", func(f *os.File) error {
		return mapped(f, unix.PROT_WRITE, func([]byte) error {
			return failure(unix.Pwritev2(int(f.Fd()), [][]byte{[]byte("n")}, 0, unix.RWF_DSYNC))
		})
	}, "through memory"},
}

func failure[T any](_ T, err error) error { return err }

// source returns a descriptor of a file that has the contents "new", or -1.
func source() int {
	fd, _ := unix.Open("source", unix.O_RDONLY, 0)
	return fd
}

// mapped maps a file for as long as use runs.
func mapped(f *os.File, protection int, use func([]byte) error) error {
	m, err := unix.Mmap(int(f.Fd()), 0, len(old), protection, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	return errors.Join(use(m), unix.Munmap(m))
}

// submit makes one request with io_submit, and waits for its end.
func submit(f *os.File, opcode uint16, text string) error {
	var context uintptr
	if _, _, e := unix.Syscall(unix.SYS_IO_SETUP, 1, uintptr(unsafe.Pointer(&context)), 0); e != 0 {
		return e
	}
	q := &request{opcode: opcode, fd: uint32(f.Fd()), count: uint64(len(text))}
	if text != "" {
		q.buffer = uint64(uintptr(unsafe.Pointer(unsafe.StringData(text)))) // a constant does not move
	}
	if _, _, e := unix.Syscall(unix.SYS_IO_SUBMIT, context, 1, uintptr(unsafe.Pointer(&q))); e != 0 {
		return e
	}
	var event struct{ _, _, result, _ int64 }
	for {
		_, _, e := unix.Syscall6(unix.SYS_IO_GETEVENTS, context, 1, 1, uintptr(unsafe.Pointer(&event)), 0, 0)
		if e == 0 && event.result == int64(len(text)) {
			return nil
		} else if e != unix.EINTR {
			return fmt.Errorf("result %d: %w", event.result, e)
		}
	}
}

// Opcodes and flags of io_uring.
const ringNothing, ringSync, ringPolled, ringWithoutIndexes = 0, 3, 2, 1 << 16

// ring submits one request with io_uring.
func ring(f *os.File, flags uint32, opcode byte) error {
	params := [30]uint32{2: flags}
	const tail, array = 11, 16 // where params has these offsets in the ring
	fd, _, e := unix.Syscall(unix.SYS_IO_URING_SETUP, 1, uintptr(unsafe.Pointer(&params)), 0)
	if e != 0 {
		return e
	}
	queue, err := unix.Mmap(int(fd), 0, int(params[array])+4, unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	entry, err := unix.Mmap(int(fd), 0x10000000, 64, unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	entry[0], entry[4], queue[params[tail]] = opcode, byte(f.Fd()), 1
	if _, _, e := unix.Syscall6(unix.SYS_IO_URING_ENTER, fd, 1, 0, 0, 0, 0); e != 0 {
		return e
	}
	return nil
}

func put(f *os.File, text string) error {
	_, err := f.WriteString(text)
	return err
}

func putAt(f *os.File, text string, offset int64) error {
	_, err := f.WriteAt([]byte(text), offset)
	return err
}

func init() {
	register := func(name string, flags int, write func(*os.File) error) {
		selfexec.Register("write "+name, func([]string) int {
			f, err := os.OpenFile("data/f", os.O_RDWR|flags, 0)
			if err = errors.Join(err, write(f)); err != nil {
				fmt.Fprintln(os.Stderr, err)
				return 1
			}
			return 0
		})
	}
	for _, w := range writers {
		register(w.name, w.flags, w.write)
	}
	for _, h := range hiders {
		register(h.name, 0, h.write)
	}
}

// losePowerAfter runs a writer or a hider, and returns what "data/f" has after a power failure.
func losePowerAfter(t *testing.T, name string) (contents string, loss Loss, refusal error) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	if strings.HasPrefix(name, "io_uring") {
		if _, _, e := unix.Syscall(unix.SYS_IO_URING_SETUP, 1, 0, 0); e != unix.EFAULT {
			t.Skipf("io_uring is not allowed here: %v", e)
		}
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "data", "f")
	must(errors.Join(os.Mkdir(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(old), 0o600), os.WriteFile(filepath.Join(dir, "source"), []byte("new"), 0o600)))
	c, err := New(Options{Writes: true, Data: filepath.Dir(file)})
	must(err)
	defer c.Close()
	argv, err := selfexec.Command("write " + name)
	must(err)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	must(guard.StartBy(cmd, func() error { return execstop.Start(cmd, execstop.Options{}, c) }))
	defer guard.Forget(cmd)
	must(cmd.Wait())

	loss, refusal = c.LosePower()
	got, err := os.ReadFile(file)
	must(err)
	return string(got), loss, refusal
}

func TestPowerFailureUndoesExactlyWhatWasNotSynced(t *testing.T) {
	if err := Available(); err != nil {
		t.Skip(err)
	}
	for _, w := range writers {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			got, loss, err := losePowerAfter(t, w.name)
			if err != nil {
				t.Fatal(err)
			}
			if got != w.want {
				t.Errorf("the file is %q, want %q", strings.ReplaceAll(got, old[5:], "…"), strings.ReplaceAll(w.want, old[5:], "…"))
			}
			if (w.lost > 0) != slices.ContainsFunc(loss.Files, func(l LostWrites) bool { return l.Bytes == w.lost }) || len(loss.Files) > 1 {
				t.Errorf("the loss is %+v, want %d bytes", loss, w.lost)
			}
		})
	}
}

func TestPowerFailureSaysWhatItCannotFollow(t *testing.T) {
	if err := Available(); err != nil {
		t.Skip(err)
	}
	for _, h := range hiders {
		t.Run(h.name, func(t *testing.T) {
			t.Parallel()
			if _, loss, err := losePowerAfter(t, h.name); err == nil || !strings.Contains(err.Error(), h.why) {
				t.Errorf("the loss is %+v with the error %v, want one about %q", loss, err, h.why)
			}
		})
	}
}
