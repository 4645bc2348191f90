package process

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// RemotePorts returns the ports to which processes have TCP connections; see proc_net(5).
func RemotePorts(pids []int) (ports []int) {
	sockets := map[string]bool{} // by inode
	for _, pid := range pids {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
		for _, file := range files {
			if to, err := os.Readlink(file); err == nil && strings.HasPrefix(to, "socket:[") {
				sockets[strings.Trim(to, "socket:[]")] = true
			}
		}
	}
	if len(sockets) == 0 {
		return nil
	}
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(table) // there may be no IPv6
		for line := range strings.Lines(string(text)) {
			const remote, inode = 2, 9
			if f := strings.Fields(line); len(f) > inode && sockets[f[inode]] {
				_, hex, _ := strings.Cut(f[remote], ":")
				if port, err := strconv.ParseUint(hex, 16, 16); err == nil && port > 0 {
					ports = append(ports, int(port))
				}
			}
		}
	}
	return ports
}

// Runnable reports whether any thread of some processes is running, or waits for a processor or a disk.
func Runnable(pids []int) bool {
	for _, pid := range pids {
		threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // it may have ended
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name())
			if state, _, err := guard.State(id); err == nil && (state == 'R' || state == 'D') {
				return true
			}
		}
	}
	return false
}
