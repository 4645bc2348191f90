// Package logfile keeps the output of other programs in files of bounded size.
package logfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"sync"
)

// Sizes of a log, in bytes.
const (
	// Largest is the size that a log never exceeds once a write has returned.
	Largest = 16 << 20
	// KeptStart and KeptEnd are what remains of a log that has outgrown Largest. It then grows again.
	KeptStart = 1 << 20
	KeptEnd   = 4 << 20
)

// A line of these parts stands for the middle of a log. The number of missing bytes is between them.
const (
	gapStart = "\n[lockcheck left out "
	gapEnd   = " bytes here, because this log grew too large]\n"
)

// File is a log that loses its middle when it grows too large, and says so there. Secrets must be
// hidden before they are written. Its methods may be called concurrently.
type File struct {
	mu      sync.Mutex
	file    *os.File
	size    int64
	written int64 // since Open
}

// Open opens the log at path for appending, and creates it if necessary. The caller must close it.
func Open(path string) (*File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	size, _ := file.Seek(0, io.SeekEnd) // what cannot seek has no earlier content
	return &File{file: file, size: size}, nil
}

// Write implements io.Writer.
func (f *File) Write(b []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.file.Write(b)
	f.size += int64(n)
	f.written += int64(n)
	if err == nil && f.size > Largest {
		err = f.shorten()
	}
	return n, err
}

// shorten drops the middle of the log, at the ends of lines if there are any. It takes the count
// of missing bytes from the file, because a restarted program continues its predecessor's log.
func (f *File) shorten() error {
	size, err := f.file.Seek(0, io.SeekEnd)
	if f.size = size; err != nil || size <= Largest {
		return err
	}
	start, end := make([]byte, KeptStart+len(gapStart)+len(gapEnd)+20), make([]byte, KeptEnd)
	if _, err := f.file.ReadAt(start, 0); err != nil {
		return err
	}
	if _, err := f.file.ReadAt(end, size-KeptEnd); err != nil {
		return err
	}
	if i := bytes.IndexByte(end[:KeptEnd/2], '\n'); i >= 0 {
		end = end[i+1:]
	}
	var missing int64
	cut := bytes.Index(start, []byte(gapStart))
	if cut >= 0 {
		_, _ = fmt.Sscan(string(start[cut+len(gapStart):]), &missing) // a program may print anything
		missing -= int64(len(gap(missing)))
	} else if cut = bytes.LastIndexByte(start[:KeptStart], '\n') + 1; cut == 0 {
		cut = KeptStart
	}
	if err := f.file.Truncate(int64(cut)); err != nil {
		return err
	}
	n, err := io.Copy(f.file, io.MultiReader(bytes.NewReader(gap(missing+size-int64(cut+len(end)))), bytes.NewReader(end)))
	f.size = int64(cut) + n
	return err
}

func gap(missing int64) []byte { return fmt.Append(nil, gapStart, missing, gapEnd) }

// Close implements io.Closer.
func (f *File) Close() error { return f.file.Close() }

// End is like the function End, but omits what the log had before Open. It works after Close, too.
func (f *File) End(most int64) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return End(f.file.Name(), min(most, f.written))
}

// End returns the last bytes of the file at path, up to most. It returns what can be read, and ""
// if there is no such file.
func End(path string, most int64) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return ""
	}
	text, _ := io.ReadAll(io.NewSectionReader(f, max(0, size-most), most))
	return string(text)
}
