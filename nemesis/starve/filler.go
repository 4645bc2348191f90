package starve

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

const fillerRole = "memory-filler"

func init() { selfexec.Register(fillerRole, fill) }

// fill allocates as many bytes as the first line of its input says, and keeps them until the
// input ends.
func fill([]string) int {
	var size uint
	if _, err := fmt.Scanln(&size); err != nil {
		return 1
	}
	memory := make([]byte, size)
	for i := 0; i < len(memory); i += os.Getpagesize() {
		memory[i] = 1
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	runtime.KeepAlive(memory)
	return 0
}

// Filler is a process that allocates memory on request. It ends when this program ends, if
// not before.
type Filler struct {
	cmd  *exec.Cmd
	in   io.Writer
	size int64
}

// StartFiller starts a process that will allocate size bytes. The caller must call Close.
func StartFiller(size int64) (*Filler, error) {
	argv, err := selfexec.Command(fillerRole)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = "/"
	cmd.Env = append(os.Environ(), "GODEBUG=asyncpreemptoff=1") // a signal kills a process that has no memory for it
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := guard.Start(cmd); err != nil {
		return nil, fmt.Errorf("start a process that allocates memory: %w", err)
	}
	return &Filler{cmd, in, size}, nil
}

// PID returns the process id.
func (f *Filler) PID() int { return f.cmd.Process.Pid }

// Fill tells the process to allocate the memory, and does not wait for it.
func (f *Filler) Fill() error {
	_, err := fmt.Fprintln(f.in, f.size)
	return err
}

// Close ends the process, which frees its memory.
func (f *Filler) Close(ctx context.Context) error { return end(ctx, f.cmd) }
