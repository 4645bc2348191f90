package stage

import (
	"fmt"
	"os"
	"strings"

	"github.com/lockcheck/lockcheck/nemesis"
)

// Memory returns how many bytes the processes of the servers and clients occupy, or 0 if the system
// does not tell. Shared pages are divided among the processes that use them.
func (s *Stage) Memory() int64 { return memoryOf[node](s) }

// ClientMemory is Memory without the servers.
func (s *Stage) ClientMemory() int64 { return memoryOf[clientNode](s) }

// memoryOf returns the memory of the nodes of one type.
func memoryOf[N node](s *Stage) (bytes int64) {
	for _, n := range s.nodes {
		processes, ok := n.(nemesis.Processes)
		if _, counts := n.(N); !ok || !counts {
			continue
		}
		pids, _ := processes.PIDs() // processes that are not visible do not count
		for _, pid := range pids {
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid))
			_, size, _ := strings.Cut(string(text), "\nPss:")
			var kB int64
			_, _ = fmt.Sscan(size, &kB)
			bytes += kB << 10
		}
	}
	return bytes
}
