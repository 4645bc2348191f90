package guard

import (
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// EffortOf returns the effort of some processes. It asks ps, because the table of processes has
// neither their times nor the states of their threads.
func EffortOf(pids []int) (e Effort) {
	if len(pids) == 0 {
		return e
	}
	args := []string{"-o", "state=", "-o", "time="}
	for _, pid := range pids {
		args = append(args, "-p", strconv.Itoa(pid))
	}
	out, _ := exec.Command("/bin/ps", args...).Output() // they may have ended
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line) // such as "R+ 0:01.25"
		if len(fields) != 2 {
			continue
		}
		used, err := time.ParseDuration(strings.Replace(fields[1], ":", "m", 1) + "s")
		if err != nil {
			continue
		}
		e.Used += used
		e.Runnable = e.Runnable || strings.ContainsAny(fields[0], "RU")
	}
	return e
}

// Threads counts the threads of some processes. Here it counts one for each process.
func Threads(pids []int) int64 { return int64(len(pids)) }
