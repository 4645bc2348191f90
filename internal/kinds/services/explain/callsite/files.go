package callsite

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

const (
	mostEntries = 100_000 // the search of one folder stops after this many files and subfolders
	longestFile = 2 << 20 // in bytes
)

var (
	sourceFile = regexp.MustCompile(`\.(?:[cm]?[jt]sx?|py|rb|php|go|java|kt|scala|groovy)$`)
	// foreignFolder matches the folders that are not searched: hidden folders, caches and installed packages.
	foreignFolder = regexp.MustCompile(`^(?:\..+|node_modules|site-packages|dist-packages|vendor|__pycache__)$`)
)

// These functions run on the user's machine, because the checkout is there.
var (
	readSource   = home.Func(sourceAt)
	listSources  = home.Func(sourcesIn)
	resolveLinks = home.Func(filepath.EvalSymlinks)
)

// ReadFile returns the text of the file at path on the user's machine.
// It returns "" if the file is unreadable, too large, or not a regular source file.
func ReadFile(path string) string {
	text, _ := readSource(path) // after an error, there are no lines to show
	return string(text)
}

func sourceAt(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	isSource := info.Mode().IsRegular() && sourceFile.MatchString(path)
	if !isSource || info.Size() > longestFile {
		return nil, nil
	}
	return os.ReadFile(path)
}

// sourcesIn lists the source files under folder. It skips foreign subfolders and unreadable entries.
func sourcesIn(folder string) (files []string, err error) {
	seen := 0
	err = filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		seen++
		if seen > mostEntries {
			return fs.SkipAll
		}
		if err != nil {
			return nil
		}
		isSubfolder := entry.IsDir() && seen > 1
		if isSubfolder && foreignFolder.MatchString(entry.Name()) {
			return fs.SkipDir
		}
		if sourceFile.MatchString(path) {
			files = append(files, path)
		}
		return nil
	})
	return files, err
}

// realPath resolves the symbolic links in path. After an error, it returns path unchanged.
func realPath(path string) string {
	resolved, _ := resolveLinks(path) // "" after an error
	return cmp.Or(resolved, path)
}
