package guard

import (
	"fmt"
	"os"
	"strconv"
)

// EffortOf returns the effort of some processes, and of the children that they have waited for.
func EffortOf(pids []int) Effort {
	e := Effort{Runnable: Runnable(pids)}
	for _, pid := range pids {
		p, _ := lookup(pid) // it may have ended
		e.Used += p.used
	}
	return e
}

// Runnable reports whether any thread of some processes is running, or waits for a processor or a disk.
func Runnable(pids []int) bool {
	for _, pid := range pids {
		threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // it may have ended
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name())
			if state, _, err := State(id); err == nil && (state == 'R' || state == 'D') {
				return true
			}
		}
	}
	return false
}

// Threads counts the threads of some processes.
func Threads(pids []int) (n int64) {
	for _, pid := range pids {
		threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // it may have ended
		n += int64(len(threads))
	}
	return n
}
