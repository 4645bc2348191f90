package logs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// spoolMemory is how many bytes a spool keeps in memory.
const spoolMemory = 16 << 20

// spool keeps what is written to it. Large contents go to a temporary file without a name, so that
// nothing stays behind if lockcheck is killed.
type spool struct {
	memory []byte
	file   *os.File
	size   int64
}

func (s *spool) Write(p []byte) (int, error) {
	s.size += int64(len(p))
	if s.size <= spoolMemory {
		s.memory = append(s.memory, p...)
		return len(p), nil
	}
	if s.file == nil {
		f, err := os.CreateTemp("", "lockcheck-")
		if err != nil {
			return 0, fmt.Errorf("a large log needs a temporary file: set TMPDIR: %w", err)
		}
		_, err = f.Write(s.memory)
		s.file, s.memory = f, nil
		if err := errors.Join(err, os.Remove(f.Name())); err != nil {
			return 0, err
		}
	}
	return s.file.Write(p)
}

func (s *spool) ReadAt(p []byte, offset int64) (int, error) {
	if s.file != nil {
		return s.file.ReadAt(p, offset)
	}
	return bytes.NewReader(s.memory).ReadAt(p, offset)
}

func (s *spool) Close() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// replay makes a pipe a source. It takes from the pipe only what is asked for.
type replay struct {
	pipe  io.ReadCloser
	seen  spool
	ended bool
}

func (r *replay) ReadAt(p []byte, offset int64) (int, error) {
	if missing := offset + int64(len(p)) - r.seen.size; missing > 0 && !r.ended {
		_, err := io.CopyN(&r.seen, r.pipe, missing)
		if r.ended = err == io.EOF; err != nil && !r.ended {
			return 0, err
		}
	}
	return r.seen.ReadAt(p, offset)
}

func (r *replay) Close() error { return errors.Join(r.pipe.Close(), r.seen.Close()) }
