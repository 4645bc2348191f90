package run

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// historyWriter writes the history of a run's folder.
type historyWriter struct {
	file     *os.File
	tolerant bool   // what the file does not take stays in memory, and is no error
	rest     []byte // what the file has not taken
	err      error  // why not
}

func createHistory(dir string, tolerant bool) (*historyWriter, error) {
	f, err := os.OpenFile(filepath.Join(dir, historyFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create history: %w", err)
	}
	return &historyWriter{file: f, tolerant: tolerant}, nil
}

func (w *historyWriter) Write(b []byte) (n int, _ error) {
	if w.err == nil {
		n, w.err = w.file.Write(b)
	}
	if !w.tolerant {
		return n, w.err
	}
	w.rest = append(w.rest, b[n:]...)
	return len(b), nil
}

func (w *historyWriter) Close() error { return w.file.Close() }

// useSpare replaces the run's folder, which has no room, with a temporary one.
func (r *journal) useSpare(full error) (err error) {
	r.spare = errors.Join(full, r.removeFolder())
	if r.summary.Dir, err = guard.TempDir(); err != nil {
		return r.spare
	}
	if r.file, err = createHistory(r.summary.Dir, true); err != nil {
		return errors.Join(r.spare, r.removeSpare())
	}
	return nil
}

// removeFolder removes the run's own folder, and the command that needs it.
func (r *journal) removeFolder() error {
	dir := r.summary.Dir
	r.summary.Dir, r.summary.Replay = "", r.options.Replay
	return os.RemoveAll(dir)
}

// removeSpare removes the temporary folder, if the run has one.
func (r *journal) removeSpare() error {
	if r.spare == nil {
		return nil
	}
	dir := r.summary.Dir
	r.summary.Dir = ""
	return guard.RemoveDir(dir)
}

// rescue is check for a run that has a temporary folder, or a part of its history in memory.
func (r *journal) rescue() error {
	text, err := os.ReadFile(r.file.file.Name())
	if err := errors.Join(err, r.removeSpare()); err != nil {
		return err
	}
	why := r.spare
	if why == nil {
		why = r.withFolder(fmt.Errorf("history is incomplete: %w", r.file.err))
	}
	return r.checkUnsaved(append(text, r.file.rest...), why)
}

// checkUnsaved is check for a history that could not be written.
func (r *journal) checkUnsaved(text []byte, why error) error {
	read := history.ReadOptions{Name: historyFile, Size: int64(len(text))}
	h, err := history.Decode(bytes.NewReader(text), read)
	if err == nil {
		_, err = judge(&r.summary, h, bytes.NewReader(text), &verdict.Reading{}, CheckOptions{Read: read})
	}
	if err != nil {
		return errors.Join(why, err)
	}
	r.summary.Unsaved = suggestSpace(why)
	return nil
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// suggestSpace adds advice to an error that a full disk caused.
func suggestSpace(err error) error {
	if isFull(err) {
		return fmt.Errorf("%w (free some space, or choose another place with --out)", err)
	}
	return err
}
