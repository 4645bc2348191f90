package stage

import (
	"fmt"
	"os"
	"strings"

	"github.com/lockcheck/lockcheck/nemesis"
)

// Memory returns how many bytes the processes of the clients and of the servers occupy, or 0 if the
// system does not tell. Shared pages are divided among the processes that use them.
func (s *Stage) Memory() (clients, servers int64) {
	for _, n := range s.nodes {
		processes, ok := n.(nemesis.Processes)
		if !ok {
			continue
		}
		bytes := &servers
		if _, ok := n.(clientNode); ok {
			bytes = &clients
		}
		pids, _ := processes.PIDs() // processes that are not visible do not count
		for _, pid := range pids {
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid))
			_, size, _ := strings.Cut(string(text), "\nPss:")
			var kB int64
			_, _ = fmt.Sscan(size, &kB)
			*bytes += kB << 10
		}
	}
	return clients, servers
}
