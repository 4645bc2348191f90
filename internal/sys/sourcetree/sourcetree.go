// Package sourcetree lists the files that a project's authors have written.
package sourcetree

import (
	"io/fs"
	"iter"
	"path"
	"slices"
	"strings"
)

var (
	// foreignFolders hold what package managers and lockcheck write.
	foreignFolders = []string{"node_modules", "site-packages", "__pycache__", "lockcheck-runs", "lockcheck-build"}
	// outputFolders hold what compilers and vendoring tools write. Below src, these are ordinary names of packages.
	outputFolders = []string{"target", "build", "dist", "coverage", "vendor"}
)

// Files yields the paths of a project's own files, those nearest to the top first.
// It skips hidden folders, the folders that tools write, and folders that cannot be read.
func Files(project fs.FS) iter.Seq[string] {
	return func(yield func(string) bool) {
		for folders := []string{"."}; len(folders) > 0; folders = folders[1:] {
			entries, _ := fs.ReadDir(project, folders[0])
			for _, entry := range entries {
				file := path.Join(folders[0], entry.Name())
				switch {
				case !entry.IsDir():
					if !yield(file) {
						return
					}
				case !isForeign(file):
					folders = append(folders, file)
				}
			}
		}
	}
}

func isForeign(folder string) bool {
	name := path.Base(folder)
	isBelowSources := strings.Contains("/"+folder, "/src/")
	isOutput := slices.Contains(outputFolders, name) && !isBelowSources
	return isOutput || strings.HasPrefix(name, ".") || slices.Contains(foreignFolders, name)
}
