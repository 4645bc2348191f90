package process

import (
	"fmt"
	"os"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/sockets"
)

// RemotePorts returns the ports to which processes have TCP connections.
func RemotePorts(pids []int) (ports []int) {
	for _, s := range sockets.OwnedBy(pids) {
		if !s.Listens {
			ports = append(ports, int(s.Remote.Port()))
		}
	}
	return ports
}

// Listeners returns the TCP addresses on which processes listen.
func Listeners(pids []int) (addresses []string) {
	for _, s := range sockets.OwnedBy(pids) {
		if s.Listens {
			addresses = append(addresses, s.Local.String())
		}
	}
	return addresses
}

// WorkingFolders returns the working folders of some processes.
func WorkingFolders(pids []int) []string { return readLinks(pids, "cwd") }

// Executables returns the paths of the programs that some processes run.
func Executables(pids []int) []string { return readLinks(pids, "exe") }

func readLinks(pids []int, name string) (paths []string) {
	for _, pid := range pids {
		if path, err := os.Readlink(fmt.Sprintf("/proc/%d/%s", pid, name)); err == nil {
			paths = append(paths, path)
		}
	}
	return paths
}

// HasEnded reports whether a process is gone, or is a zombie.
func HasEnded(pid int) bool {
	state, _, err := guard.State(pid)
	return err != nil || state == 'Z'
}

// Runnable reports whether any thread of some processes is running, or waits for a processor or a disk.
func Runnable(pids []int) bool { return guard.Runnable(pids) }
