package starve

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

const burnerRole = "burner"

func init() { selfexec.Register(burnerRole, burn) }

// burn uses up processor time until it is killed.
func burn([]string) int {
	debug.SetGCPercent(-1)
	fmt.Println("ready")
	for n := uint64(0); ; n++ {
	}
}

// Burner is a process that uses up processor time. It ends when this program ends, if not
// before.
type Burner struct{ cmd *exec.Cmd }

// StartBurner returns when the burner is ready. The caller must call Close.
func StartBurner(ctx context.Context) (*Burner, error) {
	argv, err := selfexec.Command(burnerRole)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = "/"
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	err = guard.StartBy(cmd, func() error {
		// Some kernels share processor time among sessions, so each burner gets its own.
		cmd.SysProcAttr.Setpgid, cmd.SysProcAttr.Setsid = false, true
		return cmd.Start()
	})
	if err != nil {
		return nil, fmt.Errorf("start a process that uses up processor time: %w", err)
	}
	b := &Burner{cmd}
	defer context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })() // ends the read below
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		return nil, errors.Join(fmt.Errorf("process %d, which should use up processor time, is not ready: %w", b.PID(), err),
			ctx.Err(), b.Close(context.WithoutCancel(ctx)))
	}
	return b, nil
}

// PID returns the process id.
func (b *Burner) PID() int { return b.cmd.Process.Pid }

// Used returns the processor time of all threads. It is the first number in the schedstat
// file of each thread, see sched-stats in the kernel's documentation.
func (b *Burner) Used() (time.Duration, error) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", b.PID()))
	if err != nil || len(threads) == 0 {
		return 0, errors.Join(fmt.Errorf("process %d has ended", b.PID()), err)
	}
	var sum time.Duration
	for _, file := range threads {
		text, err := os.ReadFile(file)
		if err != nil {
			return 0, err
		}
		first, _, _ := strings.Cut(string(text), " ")
		ns, err := strconv.ParseInt(first, 10, 64)
		if err != nil {
			return 0, fmt.Errorf("processor time of process %d: %w", b.PID(), err)
		}
		sum += time.Duration(ns)
	}
	return sum, nil
}

// Close ends the burner. It may be called repeatedly.
func (b *Burner) Close(ctx context.Context) error { return end(ctx, b.cmd) }

// end kills a process that the guard started, and waits for it.
func end(ctx context.Context, cmd *exec.Cmd) error {
	if err := guard.Kill(ctx, cmd); err != nil {
		return err
	}
	_ = cmd.Wait() // always fails: the process was killed
	guard.Forget(cmd)
	return nil
}
