package guard

import (
	"fmt"
	"os"
	"path/filepath"
)

// OpenFiles returns the paths of the files that some processes have open. A socket is "socket:[INODE]".
// It sees no files on other systems than Linux.
func OpenFiles(pids []int) (paths []string) {
	for _, pid := range pids {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
		for _, file := range files {
			if to, err := os.Readlink(file); err == nil {
				paths = append(paths, to)
			}
		}
	}
	return paths
}
