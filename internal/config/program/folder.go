package program

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// mostFiles limits the files that WatchFolder looks at.
const mostFiles = 20_000

// WatchFolder notes the files in the folder in which the commands run, and those that they name. The returned function names
// one that has been written since, or returns "". Stories that share a file would disturb each
// other. out is the folder for results.
func (c *Config) WatchFolder(out string) (changed func() string) {
	out, _ = filepath.Abs(out) // without it, the stories only run one at a time
	before := c.modificationTimes(out)
	return func() string {
		after := c.modificationTimes(out)
		for _, name := range slices.Sorted(maps.Keys(after)) {
			if was, known := before[name]; known && !was.Equal(after[name]) || !known && len(before) < mostFiles {
				return name
			}
		}
		return ""
	}
}

var absolutePath = regexp.MustCompile(`/[\w./-]+`)

// modificationTimes has the files by their relative paths, the shallow ones first if there are too many.
func (c *Config) modificationTimes(out string) map[string]time.Time {
	times := map[string]time.Time{}
	for _, path := range absolutePath.FindAllString(strings.Join(slices.Concat(c.Texts(), c.Env), " "), -1) {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && !isOwnOutput(info) {
			times[path] = info.ModTime()
		}
	}
	for folders := []string{"."}; len(folders) > 0 && len(times) < mostFiles; folders = folders[1:] {
		entries, _ := os.ReadDir(filepath.Join(c.Dir, folders[0])) // what cannot be read is not watched
		for _, e := range entries {
			name := filepath.Join(folders[0], e.Name())
			if e.IsDir() {
				if !isCache(e.Name()) && filepath.Join(c.Dir, name) != out {
					folders = append(folders, name)
				}
			} else if info, err := e.Info(); err == nil && !isOwnOutput(info) {
				times[name] = info.ModTime()
			}
		}
	}
	return times
}

func isCache(name string) bool {
	return slices.Contains([]string{".git", ".cache", "node_modules", "__pycache__"}, name) || strings.HasPrefix(name, guard.Prefix)
}

func isOwnOutput(file fs.FileInfo) bool {
	return slices.ContainsFunc([]*os.File{os.Stdout, os.Stderr}, func(f *os.File) bool {
		own, err := f.Stat()
		return err == nil && os.SameFile(own, file)
	})
}

// SharedFileNote tells the user why the stories ran one at a time.
func SharedFileNote(file string) string {
	return "the stories ran one at a time, because they all write to " + file + "; with such files in {dir}, several can run at once"
}
