package secret

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// Keep stores data in a file that only the user can read, and returns the name for Load. The
// name says nothing about the data. Runs with the same data share a file.
var Keep = home.Func(keep)

// Load returns the data that Keep stored under a name.
var Load = home.Func(load)

func keep(data []byte) (name string, err error) {
	dir, err := storeDir()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	for _, f := range files {
		if kept, err := load(f.Name()); err == nil && bytes.Equal(kept, data) {
			return f.Name(), nil
		}
	}
	name = rand.Text()
	return name, os.WriteFile(filepath.Join(dir, name), data, 0o600)
}

func load(name string) ([]byte, error) {
	dir, err := storeDir()
	if err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(dir, filepath.Base(name)))
}

// storeDir is neither among the runs nor in the user's cache, because CI jobs upload both.
func storeDir() (string, error) {
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) {
		home, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		state = filepath.Join(home, ".local", "state")
	}
	return filepath.Join(state, "lockcheck", "secrets"), nil
}
