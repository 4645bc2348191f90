package process

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// unlockTerminal makes the other end of a new pseudo-terminal usable, and returns its path. Both
// ends have the same minor number.
func unlockTerminal(master int) (string, error) {
	var device unix.Stat_t
	err := errors.Join(unix.IoctlSetInt(master, unix.TIOCPTYGRANT, 0), unix.IoctlSetInt(master, unix.TIOCPTYUNLK, 0), unix.Fstat(master, &device))
	return fmt.Sprintf("/dev/ttys%03d", unix.Minor(uint64(device.Rdev))), err
}
