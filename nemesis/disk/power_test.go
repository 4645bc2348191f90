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

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/internal/execstop"
	"github.com/lockcheck/lockcheck/internal/guard"
	"github.com/lockcheck/lockcheck/internal/selfexec"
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
	{"outside the folder", 0, func(f *os.File) error {
		return errors.Join(put(f, "n"), os.WriteFile("data-not", []byte("new"), 0o600), os.Rename("data-not", "data/f"))
	}, "new", 0},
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
	for _, w := range writers {
		selfexec.Register("write "+w.name, func([]string) int {
			f, err := os.OpenFile("data/f", os.O_WRONLY|w.flags, 0)
			if err = errors.Join(err, w.write(f)); err != nil {
				fmt.Fprintln(os.Stderr, err)
				return 1
			}
			return 0
		})
	}
}

func TestPowerFailureUndoesExactlyWhatWasNotSynced(t *testing.T) {
	if err := Available(); err != nil {
		t.Skip(err)
	}
	for _, w := range writers {
		t.Run(w.name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			dir := t.TempDir()
			file := filepath.Join(dir, "data", "f")
			must(errors.Join(os.Mkdir(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(old), 0o600)))
			c, err := New(Options{Writes: true, Data: filepath.Dir(file)})
			must(err)
			defer c.Close()
			argv, err := selfexec.Command("write " + w.name)
			must(err)
			cmd := exec.Command(argv[0], argv[1:]...)
			cmd.Dir, cmd.Stderr = dir, os.Stderr
			must(guard.StartBy(cmd, func() error { return execstop.Start(cmd, execstop.Options{}, c) }))
			defer guard.Forget(cmd)
			must(cmd.Wait())

			loss, err := c.LosePower()
			must(err)
			got, err := os.ReadFile(file)
			must(err)
			if string(got) != w.want {
				t.Errorf("the file is %q, want %q", strings.ReplaceAll(string(got), old[5:], "…"), strings.ReplaceAll(w.want, old[5:], "…"))
			}
			if (w.lost > 0) != slices.ContainsFunc(loss.Files, func(l LostWrites) bool { return l.Bytes == w.lost }) || len(loss.Files) > 1 {
				t.Errorf("the loss is %+v, want %d bytes", loss, w.lost)
			}
		})
	}
}
