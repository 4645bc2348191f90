package confine

import (
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/sockets"
)

func listeners() (all []listener) {
	for _, s := range sockets.Of(os.Getpid()) {
		if s.Listens {
			all = append(all, listener{address: s.Local, id: s.Inode})
		}
	}
	return all
}

// connectionsOf returns the addresses to which some processes have opened TCP connections.
func connectionsOf(pids []int) (remote []netip.AddrPort) {
	own := sockets.OwnedBy(pids)
	listening := map[uint16]bool{}
	for _, s := range own {
		listening[s.Local.Port()] = listening[s.Local.Port()] || s.Listens
	}
	for _, s := range own {
		if !listening[s.Local.Port()] {
			remote = append(remote, s.Remote)
		}
	}
	return remote
}

// programOf returns the name of the process that has a listener. It returns "" for a process of another user.
func programOf(l listener) string {
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, folder := range processes {
		pid, _ := strconv.Atoi(filepath.Base(folder))
		if sockets.Inodes([]int{pid})[l.id] {
			name, _ := os.ReadFile(folder + "/comm")
			return strings.TrimSpace(string(name))
		}
	}
	return ""
}
