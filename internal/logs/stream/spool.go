package stream

import (
	"bytes"
	"errors"
	"io"
	"os"
)

// spoolMemory is how many bytes a spool keeps in memory.
const spoolMemory = 1 << 20

// Spool keeps what is written to it. Large contents go to a temporary file without a name, so that
// nothing stays behind if lockcheck is killed. If no such file can be made, they stay in memory.
type Spool struct {
	memory []byte
	file   *os.File
	size   int64
}

func (s *Spool) Write(p []byte) (int, error) {
	grewLarge := s.size <= spoolMemory && s.size+int64(len(p)) > spoolMemory
	if s.size += int64(len(p)); grewLarge {
		if err := s.moveToFile(); err != nil {
			return 0, err
		}
	}
	if s.file != nil {
		return s.file.Write(p)
	}
	s.memory = append(s.memory, p...)
	return len(p), nil
}

func (s *Spool) moveToFile() error {
	f, err := os.CreateTemp("", "lockcheck-")
	if err != nil {
		return nil // as in a read-only container
	}
	_, err = f.Write(s.memory)
	s.file, s.memory = f, nil
	return errors.Join(err, os.Remove(f.Name()))
}

// Size returns the number of bytes written.
func (s *Spool) Size() int64 { return s.size }

func (s *Spool) ReadAt(p []byte, offset int64) (int, error) {
	if s.file != nil {
		return s.file.ReadAt(p, offset)
	}
	return bytes.NewReader(s.memory).ReadAt(p, offset)
}

func (s *Spool) Close() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// Replay makes a pipe a Source, which takes from the pipe only what is asked for.
func Replay(pipe io.ReadCloser) Source { return &replay{pipe: pipe} }

type replay struct {
	pipe  io.ReadCloser
	seen  Spool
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
