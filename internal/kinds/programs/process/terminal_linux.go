package process

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// unlockTerminal makes the other end of a new pseudo-terminal usable, and returns its path.
func unlockTerminal(master int) (string, error) {
	if err := unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0); err != nil {
		return "", err
	}
	number, err := unix.IoctlGetUint32(master, unix.TIOCGPTN)
	return fmt.Sprint("/dev/pts/", number), err
}
