// Package memory tells how much more memory this process and its children may use.
package memory

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strings"
)

// Available returns the bytes that can be used without swapping, within the limits of all control groups of this
// process. It returns 0 if the system does not tell. Only Linux does.
func Available() int64 { return availableIn(os.DirFS("/")) }

// controller names the files of the memory controller in one version of control groups.
type controller struct {
	mount, limit, usage string
	cache               string // the entry of memory.stat for the file pages that the kernel drops first
}

var (
	version1 = controller{"sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file"}
	version2 = controller{"sys/fs/cgroup", "memory.max", "memory.current", "inactive_file"}
)

func availableIn(root fs.FS) int64 {
	kilobytes, _ := number(root, "proc/meminfo", "MemAvailable:")
	available := kilobytes << 10
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // a system without that file has no limits
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		switch {
		case controllers == "":
			available = min(available, version2.room(root, group))
		case slices.Contains(strings.Split(controllers, ","), "memory"):
			available = min(available, version1.room(root, group))
		}
	}
	return max(0, available)
}

// room returns what the tightest limit of a group and its ancestors leaves. A container sees its own group as the root.
func (c controller) room(root fs.FS, group string) int64 {
	room := int64(math.MaxInt64)
	for group = path.Join("/", group); ; group = path.Dir(group) {
		dir := path.Join(c.mount, group)
		if limit, isLimited := number(root, path.Join(dir, c.limit), ""); isLimited {
			usage, _ := number(root, path.Join(dir, c.usage), "")
			cache, _ := number(root, path.Join(dir, "memory.stat"), c.cache+" ")
			room = min(room, limit-max(0, usage-cache))
		}
		if group == "/" {
			return room
		}
	}
}

// number returns the number that follows prefix at the start of a line. ok is false if the file has none.
func number(root fs.FS, file, prefix string) (n int64, ok bool) {
	text, _ := fs.ReadFile(root, file) // a missing file has no number
	for line := range strings.Lines(string(text)) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			_, err := fmt.Sscan(rest, &n)
			return n, err == nil
		}
	}
	return 0, false
}
