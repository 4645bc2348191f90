package guard

import (
	"context"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// A command is a shell command that cleans up after a fault.
type command struct {
	ID     int64    `json:"id"`
	Script string   `json:"script"`
	Dir    string   `json:"dir"`
	Env    []string `json:"env"` // added to the guard's environment
}

// commandPatience is how long the guard lets a command run.
const commandPatience = 30 * time.Second

var lastCommand atomic.Int64

// KeepCommand registers a shell command that the guard runs if this process ends before it
// calls forget. env is added to the environment of this process.
func KeepCommand(script string, env []string) (forget func() error, err error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	g, err := thisGuardian()
	if err != nil {
		return nil, err
	}
	id := lastCommand.Add(1)
	forget = func() error { return g.send(order{CommandGone: id}) }
	return forget, g.send(order{Command: &command{id, script, dir, env}})
}

// run runs the command and reports whether it succeeded.
func (c command) run() bool {
	ctx, cancel := context.WithTimeout(context.Background(), commandPatience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", c.Script)
	cmd.Dir, cmd.Env = c.Dir, append(os.Environ(), c.Env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd.Run() == nil
}

// runAll runs all commands at once and reports whether all succeeded.
func runAll(commands map[int64]command) bool {
	var failed atomic.Bool
	var all sync.WaitGroup
	for _, c := range commands {
		all.Go(func() {
			if !c.run() {
				failed.Store(true)
			}
		})
	}
	all.Wait()
	return !failed.Load()
}
