package hooks

import (
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
)

//go:embed jvm python/hooks.py node/hooks.cjs
var sources embed.FS

// unpackings has a function for each folder of sources, which unpacks the folder only once.
var unpackings sync.Map

// unpacked returns the path of a folder of sources in the user's cache. build, which may be nil, completes a new copy.
func unpacked(folder string, build func(dir string) error) (string, error) {
	once, _ := unpackings.LoadOrStore(folder, sync.OnceValues(func() (string, error) { return unpack(folder, build) }))
	return once.(func() (string, error))()
}

func unpack(folder string, build func(dir string) error) (string, error) {
	files, err := fs.Sub(sources, folder)
	if err != nil {
		return "", err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	cache = filepath.Join(cache, "lockcheck", "hooks")
	dir := filepath.Join(cache, fmt.Sprintf("%s-%.6x", folder, digest(files)))
	if isWhole(dir, files) {
		return dir, nil
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	draft, err := os.MkdirTemp(cache, "draft")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(draft)
	if err := os.CopyFS(draft, files); err != nil {
		return "", err
	}
	if build != nil {
		if err := build(draft); err != nil {
			return "", err
		}
	}
	if isWhole(dir, files) { // another process was quicker
		return dir, nil
	}
	err = errors.Join(os.RemoveAll(dir), os.Rename(draft, dir))
	if isWhole(dir, files) {
		return dir, nil
	}
	return "", err
}

// isWhole reports whether a folder has the files. A cleaner of caches may remove single ones.
func isWhole(dir string, files fs.FS) bool {
	names, _ := fs.Glob(files, "*") // the pattern is valid
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			return false
		}
	}
	return true
}

func digest(files fs.FS) []byte {
	sum := sha256.New()
	names, _ := fs.Glob(files, "*") // the pattern is valid
	for _, name := range names {
		text, _ := fs.ReadFile(files, name) // it is embedded
		sum.Write(text)
	}
	return sum.Sum(nil)
}
