package callsite

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// Checkout gives access to the source code of a program. Its methods must not be called concurrently.
type Checkout struct {
	// Folders contain the program's own source. Folders[0] is the folder of the file that describes the program.
	Folders []string
	// Open reads the file that the running program knows as path. text is "" if the file cannot be read.
	// local is the file's path on the user's machine, or "" if that path is unknown.
	Open func(path string) (text, local string)
	// Hide masks the known secrets in a text.
	Hide func(string) string

	// The first call of sources fills these fields.
	realFolders []string // Folders with their symbolic links resolved
	files       []string // the source files in Folders and in the rest of the repository
}

// root returns the root of the Git repository that contains c.Folders[0]. Outside a repository, it returns that folder.
func (c *Checkout) root() string {
	for dir := realPath(c.Folders[0]); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := home.Mode(filepath.Join(dir, ".git")); err == nil {
			return dir
		}
	}
	return realPath(c.Folders[0])
}

// sources returns the sorted paths of the checkout's source files. Only the first call reads the disk.
func (c *Checkout) sources() []string {
	if c.files != nil {
		return c.files
	}
	c.files = []string{}
	for _, folder := range c.Folders {
		c.realFolders = append(c.realFolders, realPath(folder))
	}
	for _, folder := range append(slices.Clone(c.realFolders), c.root()) {
		files, _ := listSources(folder) // a folder that cannot be listed is not searched
		c.files = append(c.files, files...)
	}
	slices.Sort(c.files)
	c.files = slices.Compact(c.files)
	return c.files
}

// isInFolders reports whether file, a result of sources, is under one of c.Folders.
func (c *Checkout) isInFolders(file string) bool {
	return slices.ContainsFunc(c.realFolders, func(folder string) bool { return strings.HasPrefix(file, folder+"/") })
}

// match returns the checkout's file for a path that the program has printed, or "". For example, "/app/src/db.js"
// in a container may be "/home/ada/shop/src/db.js". text is the file's content, or "" if the content is unknown.
// Among several candidates, the longest common suffix of the paths wins, and a tie gives "".
func (c *Checkout) match(path, text string) string {
	best := ""
	longest := 0
	for _, file := range c.sources() {
		if !c.isCandidate(file, path, text) {
			continue
		}
		common := commonSuffix(file, path)
		if common > longest {
			best = file
			longest = common
		} else if common == longest {
			best = ""
		}
	}
	return best
}

// isCandidate reports whether file may be the file that the program knows as path. If text is known, the base names
// and the contents must be equal. Otherwise file must end with path, or path must end with the part of file below c.Folders.
func (c *Checkout) isCandidate(file, path, text string) bool {
	if filepath.Base(file) != filepath.Base(path) {
		return false
	}
	if text != "" {
		return ReadFile(file) == text
	}
	if strings.HasSuffix("/"+file, "/"+strings.TrimPrefix(path, "/")) {
		return true
	}
	return slices.ContainsFunc(c.realFolders, func(folder string) bool {
		return strings.HasPrefix(file, folder+"/") && strings.HasSuffix(path, strings.TrimPrefix(file, folder))
	})
}

// commonSuffix counts the trailing path elements that file and path share.
func commonSuffix(file, path string) int {
	a := strings.Split(file, "/")
	b := strings.Split(strings.TrimPrefix(path, "/"), "/")
	common := 0
	for common < min(len(a), len(b)) && a[len(a)-1-common] == b[len(b)-1-common] {
		common++
	}
	return common
}
