package client

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"syscall"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// Command returns the command that runs one client of a backend.
func Command(b backends.Backend) ([]string, error) {
	if b.Command != nil {
		return b.Command()
	}
	return selfexec.Command("worker", b.Name)
}

const workerUsage = `usage: lockcheck worker BACKEND

Run lockcheck's own client of a backend, which speaks the client protocol:
  lockcheck run ci --backend redis --client 'lockcheck worker redis'`

func init() {
	selfexec.Register("worker", worker)
	selfexec.Describe("worker", workerUsage)
}

// worker runs the client process of a built-in backend.
func worker(args []string) int {
	if len(args) != 1 {
		fmt.Fprintln(os.Stderr, workerUsage)
		return 2
	}
	b, err := backends.Find(args[0])
	if err != nil {
		fmt.Fprintln(os.Stderr, "lockcheck worker:", err)
		return 2
	}
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1) // the client mostly waits, so more processors would only cost time
	}
	if err := Serve(context.Background(), pollable(os.Stdin), os.Stdout, b, nil); err != nil {
		fmt.Fprintf(os.Stderr, "lockcheck worker %s: %v\n", b.Name, err)
		return 1
	}
	return 0
}

// pollable returns the input as a file that the runtime polls, if it is a pipe. A read that
// waits for input then does not block a thread.
func pollable(in *os.File) *os.File {
	info, err := in.Stat()
	if err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return in // polling a terminal would change its mode for other processes
	}
	fd := in.Fd()
	if syscall.SetNonblock(int(fd), true) != nil {
		return in
	}
	return os.NewFile(fd, in.Name())
}
