package copies

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// remotePorts returns the ports to which processes have TCP connections; see proc_net(5).
func remotePorts(pids []int) (ports []int) {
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
