package guard

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// strayRounds limits how often EndStrays looks. One pass may miss a child that is forked
// during that pass. This many passes in a row will not.
const strayRounds = 20

// EndStrays kills all processes that were started with the environment variable, which has
// the form "NAME=value". A process that sets a unique variable for its children can thus
// find all its descendants, even if they left its process group and their parent is gone.
func EndStrays(variable string) {
	for range strayRounds {
		files, _ := filepath.Glob("/proc/[0-9]*/environ")
		found := false
		for _, file := range files {
			pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			if err == nil && hasVariable(file, variable) && killIfMarked(pid, file, variable) {
				found = true
			}
		}
		if !found {
			return
		}
	}
}

// hasVariable reports whether a running process has the variable.
func hasVariable(file, variable string) bool {
	env, err := os.ReadFile(file)
	return err == nil && bytes.Contains(append([]byte{0}, env...), append([]byte{0}, variable+"\x00"...))
}

// killIfMarked kills a process, but never a later one with the same id.
func killIfMarked(pid int, file, variable string) bool {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	return hasVariable(file, variable) && unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0) == nil
}
