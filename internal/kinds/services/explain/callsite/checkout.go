package callsite

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/home"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Checkout is the source of a program. Its methods must not be called concurrently.
type Checkout struct {
	// Folders have the program's own source. The first is the folder of its description.
	Folders []string
	// Open returns the text of a file by the path that the program knows, or "". local is its path on this machine, or "".
	Open func(path string) (text, local string)
	Hide func(string) string // masks the known secrets

	// sources fills these two at its first call.
	realFolders []string // Folders with their links resolved
	files       []string // the source files in Folders and in the rest of the repository
}

const (
	mostEntries = 100_000 // of the folders that are searched
	longestFile = 2 << 20
)

var (
	sourceFile = regexp.MustCompile(`\.(?:[cm]?[jt]sx?|py|rb|php|go|java|kt|scala|groovy)$`)
	// foreignFolder matches the folders that have installed packages, or files of tools.
	foreignFolder = regexp.MustCompile(`^(?:\..+|node_modules|site-packages|dist-packages|vendor|__pycache__)$`)
)

// The checkout is on the user's machine.
var readSource, listSources, resolveLinks = home.Func(sourceAt), home.Func(sourcesIn), home.Func(filepath.EvalSymlinks)

// ReadFile returns the text of a regular file of source code on the user's machine, or "".
func ReadFile(path string) string {
	text, _ := readSource(path) // after an error, there are no lines to show
	return string(text)
}

func sourceAt(path string) ([]byte, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > longestFile || !sourceFile.MatchString(path) {
		return nil, err
	}
	return os.ReadFile(path)
}

// root returns the root of the repository that has the program's description, or else the folder of that.
func (c *Checkout) root() string {
	for dir := realPath(c.Folders[0]); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := home.Mode(filepath.Join(dir, ".git")); err == nil {
			return dir
		}
	}
	return realPath(c.Folders[0])
}

// realPath resolves the links in a path, if it can.
func realPath(path string) string {
	resolved, _ := resolveLinks(path) // "" after an error
	return cmp.Or(resolved, path)
}

func (c *Checkout) sources() []string {
	if c.files != nil {
		return c.files
	}
	c.files = []string{}
	for _, folder := range c.Folders {
		c.realFolders = append(c.realFolders, realPath(folder))
	}
	for _, folder := range append(slices.Clone(c.realFolders), c.root()) {
		files, _ := listSources(folder) // what cannot be listed is not searched
		c.files = append(c.files, files...)
	}
	slices.Sort(c.files)
	c.files = slices.Compact(c.files)
	return c.files
}

func sourcesIn(folder string) (files []string, err error) {
	seen := 0
	err = filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		switch seen++; {
		case seen > mostEntries:
			return fs.SkipAll
		case err == nil && entry.IsDir() && seen > 1 && foreignFolder.MatchString(entry.Name()):
			return fs.SkipDir
		case err == nil && sourceFile.MatchString(path):
			files = append(files, path)
		}
		return nil
	})
	return files, err
}

// match returns the file in the checkout that a program knows by another path, as in a container, or "". If the text of
// that file is known, the match must have it. Otherwise one path must end with the other. The longest common end wins.
func (c *Checkout) match(path, text string) (best string) {
	longest, own := 0, strings.Split(strings.TrimPrefix(path, "/"), "/")
	for _, file := range c.sources() {
		if filepath.Base(file) != filepath.Base(path) {
			continue
		}
		parts, common := strings.Split(file, "/"), 0
		for common < min(len(parts), len(own)) && parts[len(parts)-1-common] == own[len(own)-1-common] {
			common++
		}
		whole := common == len(own) || slices.ContainsFunc(c.realFolders, func(folder string) bool {
			return strings.HasPrefix(file, folder+"/") && strings.HasSuffix(path, strings.TrimPrefix(file, folder))
		})
		if text == "" && !whole || text != "" && ReadFile(file) != text || common < longest {
			continue
		}
		if best = file; common == longest {
			best = ""
		}
		longest = common
	}
	return best
}

// lineOf returns the line of a frame with those around it. ok is false for the zero value, and if the file has no such line.
func (c *Checkout) lineOf(f frame) (_ servicelog.Line, ok bool) {
	const around, longest = 3, 160
	if f.line == 0 {
		return servicelog.Line{}, false
	}
	text, local := ReadFile(f.path), f.path
	if f.owner != searched {
		text, local = c.Open(f.path)
	}
	if local == "" && !installed.MatchString(f.path) {
		local = c.match(f.path, text)
		text = cmp.Or(text, ReadFile(local))
	}
	line := servicelog.Line{File: cmp.Or(local, f.path), Number: f.line}
	if relative, err := filepath.Rel(c.root(), realPath(local)); local != "" && err == nil && filepath.IsLocal(relative) {
		line.File = relative
	}
	line.File = c.Hide(line.File)
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if text == "" || f.line > len(lines) {
		return line, text == ""
	}
	line.First = max(1, f.line-around)
	for _, code := range lines[line.First-1 : min(len(lines), f.line+around)] {
		masked := []rune(strings.TrimRight(secret.HideInCode(c.Hide(strings.ToValidUTF8(code, "?"))), " \r"))
		if len(masked) > longest {
			masked = append(masked[:longest], '…')
		}
		line.Around = append(line.Around, string(masked))
	}
	return line, true
}
