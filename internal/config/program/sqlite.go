package program

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// WrittenSQLite returns the base names of the SQLite databases that have been written since some time. It looks at the
// files that WatchFolder does, at those in the folder dir, and at some open ones.
func (c *Config) WrittenSQLite(since time.Time, dir string, open []string) (names []string) {
	paths := slices.Clone(open)
	for _, place := range []*Config{c, {Dir: dir}} {
		for path := range place.modificationTimes("") {
			if !filepath.IsAbs(path) {
				path = filepath.Join(place.Dir, path)
			}
			paths = append(paths, path)
		}
	}
	for _, path := range paths {
		info, err := os.Stat(path)
		if database := strings.TrimSuffix(path, "-wal"); err == nil && info.Mode().IsRegular() && info.ModTime().After(since) && isSQLite(database) {
			names = append(names, filepath.Base(database))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func isSQLite(path string) bool {
	const header = "SQLite format 3\x00"
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	begin, err := io.ReadAll(io.LimitReader(f, int64(len(header))))
	return err == nil && string(begin) == header
}
