package guard

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// WaitsForTimeOfDay reports whether a thread of some processes sleeps in the kernel until a time of the wall clock.
// The caller needs permission to trace the processes.
func WaitsForTimeOfDay(pids []int) bool {
	for _, pid := range pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/syscall", pid)) // the pattern is valid
		for _, thread := range threads {
			call, _ := os.ReadFile(thread) // it may have ended
			if endsAtTimeOfDay(string(call)) {
				return true
			}
		}
	}
	return false
}

// endsAtTimeOfDay reads a system call with its arguments, such as "202 0x7f20 0x189 0x0 0x7ffe".
func endsAtTimeOfDay(call string) bool {
	const futexClockRealtime = 0x100
	var number int
	var args [4]uint64
	if _, err := fmt.Sscan(call, &number, &args[0], &args[1], &args[2], &args[3]); err != nil {
		return false // the thread runs
	}
	switch number {
	case unix.SYS_FUTEX:
		hasTimeout := args[3] != 0
		return hasTimeout && args[1]&futexClockRealtime != 0
	case unix.SYS_CLOCK_NANOSLEEP:
		return args[0] == unix.CLOCK_REALTIME && args[1]&unix.TIMER_ABSTIME != 0
	}
	return false
}
