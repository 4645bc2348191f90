package servers

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
)

// process is a server that runs as a process.
type process struct {
	program Program
	dir     string
	ran     bool // its folder was prepared before
	lives
}

func (p *process) url() string { return p.program.URL() }

func (p *process) pids() ([]int, error) {
	l := p.current()
	if l == nil {
		return nil, nil
	}
	return guard.PIDs(l.cmd)
}

func (p *process) start(ctx context.Context) error {
	name := p.node.Name()
	if _, err := os.Stat(p.dir); errors.Is(err, os.ErrNotExist) {
		if err := p.program.Prepare(ctx, p.ran); err != nil {
			// Remove the partial folder: the next start would take it for a complete
			// one.
			return errors.Join(fmt.Errorf("prepare %s: %w", name, err), p.wipe())
		}
	}
	p.ran = true
	l, err := p.launch()
	if err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	d, described := p.program.(Described)
	if described {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, d.StartLimit(), fmt.Errorf("it took longer than its timeout, %v", d.StartLimit()))
		defer cancel()
	}
	err = p.serve(ctx, l, func(ctx context.Context) error { return p.program.Ready(ctx, l.cmd.Process.Pid) })
	switch {
	case errors.Is(err, errDied):
		for _, port := range p.program.Listens() {
			if portTaken(port) {
				return &portTakenError{server: name, port: port, cause: err}
			}
		}
		if described && errors.Is(err, errExited) {
			err = fmt.Errorf("%w\nif the command starts a daemon, turn that off: the server must stay in the foreground", err)
		}
	case err != nil:
		err = errors.Join(err, p.kill(context.WithoutCancel(ctx)))
	}
	return err
}

// launch starts the process.
func (p *process) launch() (*life, error) {
	cmd, err := p.program.Command()
	if err != nil {
		return nil, err
	}
	log, finishLog, err := p.openLog()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Dir, cmd.Stdout, cmd.Stderr = cmp.Or(cmd.Dir, p.dir), log, log
	start := cmd.Start
	if by := p.node.local.options.Start; by != nil {
		start = func() error { return by(p.node.Name(), cmd) }
	}
	if err := guard.StartBy(cmd, start); err != nil {
		log.Close()
		finishLog()
		return nil, err
	}
	l := p.begin(cmd)
	go func() {
		err := p.reap(cmd)
		finishLog()
		p.end(l, err)
	}()
	return l, nil
}

func (p *process) openLog() (output *os.File, finish func(), err error) {
	if open := p.node.local.options.OpenLog; open != nil {
		return open(p.node.log)
	}
	output, err = os.OpenFile(p.node.log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	return output, func() {}, err
}

// errExited is how a server ends that reports no failure.
var errExited = errors.New("exit status 0")

// reap waits for a process to end, and returns how it ended.
func (p *process) reap(cmd *exec.Cmd) error {
	err := cmd.Wait()
	if err == nil {
		err = errExited
	}
	// Kill surviving children, which could still hold the server's port.
	ctx, cancel := context.WithTimeout(context.Background(), startLimit)
	defer cancel()
	err = errors.Join(err, guard.Kill(ctx, cmd))
	guard.Forget(cmd)
	return errors.Join(err, p.program.Ended())
}

func (p *process) kill(ctx context.Context) error {
	return p.lives.kill(ctx, func(l *life) error { return guard.Kill(ctx, l.cmd) })
}

func (p *process) wipe() error { return os.RemoveAll(p.dir) }

const (
	tailLines = 10
	tailBytes = 4096
)

// tail returns the last lines of a log, for use at the end of a message.
func tail(path string) string {
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	text := strings.TrimSpace(strings.ToValidUTF8(logfile.End(path, tailBytes), "?"))
	if text == "" {
		return fmt.Sprintf("; %s is empty", path)
	}
	lines := strings.Split(text, "\n")
	lines = lines[max(0, len(lines)-tailLines):]
	return fmt.Sprintf("; the end of %s:\n    %s", path, strings.Join(lines, "\n    "))
}

// Output runs a program until it ends, and returns its stdout and stderr combined.
// If the program fails, Output still returns that text, and the error includes it.
func Output(ctx context.Context, cmd *exec.Cmd) (string, error) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := guard.Start(cmd); err != nil {
		return "", err
	}
	defer guard.Forget(cmd)
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	select {
	case err := <-done:
		if err != nil {
			return out.String(), fmt.Errorf("%w: %s", err, strings.TrimSpace(out.String()))
		}
		return out.String(), nil
	case <-ctx.Done():
		err := guard.Kill(context.WithoutCancel(ctx), cmd)
		<-done
		return "", errors.Join(context.Cause(ctx), err)
	}
}
