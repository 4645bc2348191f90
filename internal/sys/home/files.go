package home

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// ReadFile is [os.ReadFile] on the user's machine.
var ReadFile = Func(os.ReadFile)

// Mode returns the mode of a file of the user's machine. It follows links.
var Mode = Func(func(path string) (fs.FileMode, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	return info.Mode(), nil
})

type opening struct {
	Path string
	Flag int
	Mode fs.FileMode
}

// OpenFile is [os.OpenFile] on the user's machine, for writing. If this process is away, Close returns the errors of the writes.
func OpenFile(path string, flag int, mode fs.FileMode) (io.WriteCloser, error) {
	if !Away() {
		return os.OpenFile(path, flag, mode)
	}
	s, err := openAtHome(opening{path, flag, mode})
	if err != nil {
		return nil, err
	}
	if _, err := Await[bool](s); err != nil {
		s.Close()
		return nil, err
	}
	return upload{s}, nil
}

var openAtHome = Service(func(_ context.Context, o opening, s *Stream) {
	f, err := os.OpenFile(o.Path, o.Flag, o.Mode)
	if Reply(s, true, err); err == nil {
		_, err = io.Copy(f, s)
		finishUpload(s, errors.Join(err, f.Close()))
	}
})

// upload is a stream whose other end says whether it has stored the bytes.
type upload struct{ *Stream }

func (u upload) Close() error {
	_ = u.CloseWrite() // after an error, the reply fails too
	_, err := Await[bool](u.Stream)
	return err
}

func finishUpload(s *Stream, err error) {
	_, _ = io.Copy(io.Discard, s) // the sender reads the reply only when it has sent everything
	Reply(s, true, err)
}

// WriteFile writes a file of the user's machine, and gives it exactly this mode.
func WriteFile(path string, text []byte, mode fs.FileMode) error {
	_, err := writeAtHome(content{path, text, mode})
	return err
}

type content struct {
	Path string
	Text []byte
	Mode fs.FileMode
}

var writeAtHome = Func(func(c content) (bool, error) {
	return true, errors.Join(os.WriteFile(c.Path, c.Text, 0o600), os.Chmod(c.Path, c.Mode))
})

// twins is the folder of the user's machine that has the results of Twin.
var twins string

// Twin returns the folder of the user's machine that stands for a temporary folder of this process. Unless this process
// is away, that is the folder itself. Otherwise it is empty after each call, and [Serve] removes it.
func Twin(dir string) (string, error) {
	if !Away() {
		return dir, nil
	}
	return emptyTwin(strings.TrimPrefix(dir, os.TempDir()))
}

var emptyTwin = Func(func(name string) (string, error) {
	dir := filepath.Join(twins, name)
	return dir, errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700))
})

// Fetch copies a file or a folder of the user's machine to a path of this process, which must be away. The copies get the
// times, modes and owners of the originals, after adjust has seen them. Files that the user cannot read are left out of a folder.
func Fetch(ctx context.Context, from, to string, adjust func(*tar.Header)) error {
	s, err := packAtHome(from)
	if err != nil {
		return err
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { s.Close() })()
	if _, err := Await[bool](s); err != nil {
		return err
	}
	if err := unpack(s, to, adjust); err != nil {
		return err
	}
	_, err = Await[bool](s)
	return err
}

var packAtHome = Service(func(_ context.Context, path string, s *Stream) {
	if _, err := os.Stat(path); Reply(s, true, err) {
		w := bufio.NewWriterSize(s, chunk)
		err = pack(w, path, func(string, fs.FileInfo) bool { return true })
		Reply(s, true, errors.Join(err, w.Flush()))
	}
})

// chunk is the size of the writes with which archives are sent.
const chunk = 256 << 10

// mirrored has the modification time of each file that Mirror has copied, by its absolute path.
var mirrored sync.Map

// Mirror makes a file or a folder of the user's machine readable at the same path in this process. It ignores a missing one.
func Mirror(ctx context.Context, path string) error {
	if !Away() {
		return nil
	}
	whole, err := filepath.Abs(path)
	if err == nil {
		err = Fetch(ctx, path, whole, func(h *tar.Header) { mirrored.Store(filepath.Join(whole, h.Name), h.ModTime) })
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("copy %s to the engine: %w", path, err)
	}
	return nil
}

// Deliver copies what this process, which must be away, has written at a path to the same path of the user's machine.
// The other files there stay as they are.
func Deliver(path string) error {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	s, err := unpackAtHome(path)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(s, chunk)
	err = pack(w, path, func(file string, info fs.FileInfo) bool {
		whole, _ := filepath.Abs(file) // without it, the file is sent
		copied, known := mirrored.Load(whole)
		return !known || info.IsDir() || !info.ModTime().Equal(copied.(time.Time))
	})
	if err := errors.Join(err, w.Flush(), upload{s}.Close()); err != nil {
		return fmt.Errorf("copy %s from the engine: %w", path, err)
	}
	return nil
}

var unpackAtHome = Service(func(_ context.Context, path string, s *Stream) { finishUpload(s, unpack(s, path, nil)) })
