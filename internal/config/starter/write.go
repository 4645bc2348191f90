package starter

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
)

// InTheWayError means that a starter cannot be written without replacing something.
type InTheWayError struct {
	Obstacles []string // each with its reason, such as "adapter.py has other content"
}

func (e InTheWayError) Error() string {
	return "nothing was written, because " + strings.Join(e.Obstacles, ", and ")
}

// Write creates the files in dir, and returns the paths of those that were there already with the
// same content. It overwrites nothing. After an error, such as [InTheWayError], dir is as it was.
func (s Starter) Write(dir string) (kept []string, err error) {
	var obstacles []string
	if path, _ := settings.In(dir); filepath.Base(path) != settings.FileName {
		obstacles = []string{filepath.Base(path) + " exists already"} // the new file would hide it
	}
	for _, f := range s.Files {
		same, obstacle := inspect(dir, f)
		if same {
			kept = append(kept, f.Path)
		} else if obstacle != "" && !slices.Contains(obstacles, obstacle) {
			obstacles = append(obstacles, obstacle)
		}
	}
	if obstacles != nil {
		return nil, InTheWayError{obstacles}
	}
	var w writer
	for _, f := range s.Files {
		if slices.Contains(kept, f.Path) {
			continue
		}
		if err := w.create(filepath.Join(dir, f.Path), f.Text); err != nil {
			return nil, errors.Join(fmt.Errorf("nothing was written: %w", err), w.undo())
		}
	}
	return kept, nil
}

// inspect reports whether dir has the file already, or else what is in its way, if anything.
func inspect(dir string, f File) (same bool, obstacle string) {
	name := ""
	for element := range strings.SplitSeq(f.Path, "/") {
		name = filepath.Join(name, element)
		path := filepath.Join(dir, name)
		if _, err := os.Lstat(path); err != nil {
			return false, "" // unless the file is missing, writing fails with the reason
		}
		info, err := os.Stat(path)
		switch {
		case err != nil:
			return false, name + " is a link that leads nowhere"
		case name != f.Path && !info.IsDir():
			return false, name + " is not a folder"
		case name == f.Path && !info.Mode().IsRegular():
			return false, name + " is not a file"
		}
	}
	if text, err := os.ReadFile(filepath.Join(dir, f.Path)); err != nil || !bytes.Equal(text, f.Text) {
		return false, f.Path + " exists with other content"
	}
	return true, ""
}

// writer creates files and folders, and can remove them again.
type writer struct{ created []string }

func (w *writer) create(path string, text []byte) error {
	if err := w.mkdir(filepath.Dir(path)); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		return err
	}
	w.created = append(w.created, path)
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

func (w *writer) mkdir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := w.mkdir(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o777); err != nil {
		return err
	}
	w.created = append(w.created, dir)
	return nil
}

func (w *writer) undo() (err error) {
	for _, path := range slices.Backward(w.created) {
		err = errors.Join(err, os.Remove(path))
	}
	return err
}
