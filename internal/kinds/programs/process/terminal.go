package process

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// openTerminal returns both ends of a new pseudo-terminal. It uses no library, because every user
// of package locktest would have to download that.
func openTerminal() (output, sink *os.File, err error) {
	// Close interrupts a read only on a non-blocking file.
	master, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	path, err := unlockTerminal(master)
	if err == nil {
		sink, err = os.OpenFile(path, os.O_RDWR|unix.O_NOCTTY, 0)
	}
	if err != nil {
		return nil, nil, errors.Join(err, unix.Close(master))
	}
	// Programs wrap their lines at the width, and choose one themselves if this fails.
	_ = unix.IoctlSetWinsize(master, unix.TIOCSWINSZ, &unix.Winsize{Row: 50, Col: 1000})
	return os.NewFile(uintptr(master), "terminal"), sink, nil
}
