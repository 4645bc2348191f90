package client

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// drainTimeout is how long to read the output of a process that has ended,
// in case another process keeps its pipe open.
const drainTimeout = time.Second

// Options say which program to run as a client.
type Options struct {
	Name     string     // name of the client in the history, such as "A"
	Command  []string   // program and arguments
	Dir      string     // "" means the current folder
	Env      []string   // added to the harness's environment
	Files    []*os.File // the program gets them from file descriptor 3 on; Start closes them
	Stderr   string     // file to which the program's standard error is appended; "" discards it
	Recorder *history.Recorder
	Secrets  secret.Set // to hide in what the program writes
	// Space is a prefix that requests to the program add to lock names. Histories do not
	// contain it.
	Space string
	// Start starts the process, for example to trace it first; nil means
	// cmd.Start. It runs on the thread that all children are bound to, see
	// guard.StartBy.
	Start func(cmd *exec.Cmd) error
	// Via lists the hosts and ports that the client may have to reach through the harness,
	// because it runs on another machine. This needs an agent.
	Via []string
}

// Proc is the harness's side of a client that is a process.
type Proc struct {
	*Conversation
	process *process
}

// process is the program of a Proc. It leads a process group.
type process struct {
	log       *logfile.File // its standard error, nil for none
	finishLog func()        // see OpenLog
	cmd       *exec.Cmd
	stdin     *os.File
	stdout    *os.File
	via       []string

	output   *bufio.Reader         // of stdout
	answered bool                  // the program has begun to answer; only Read uses it
	agent    atomic.Pointer[Agent] // nil if the program is the client itself
}

// Start runs a client in its own process group. The caller must close it.
func Start(o Options) (*Proc, error) {
	if len(o.Command) == 0 {
		return nil, fmt.Errorf("start client %s: no command", o.Name)
	}
	cmd := exec.Command(o.Command[0], o.Command[1:]...)
	cmd.Dir = o.Dir
	cmd.Env = slices.Concat(os.Environ(), []string{raceOptions()}, o.Env)
	cmd.ExtraFiles = o.Files

	childFiles := slices.Clone(o.Files) // this process's copies of the child's file descriptors
	defer func() {
		for _, f := range childFiles {
			f.Close()
		}
	}()
	stdinR, stdinW, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start client %s: %w", o.Name, err)
	}
	childFiles = append(childFiles, stdinR)
	stdoutR, stdoutW, err := os.Pipe()
	if err != nil {
		stdinW.Close()
		return nil, fmt.Errorf("start client %s: %w", o.Name, err)
	}
	childFiles = append(childFiles, stdoutW)
	cmd.Stdin, cmd.Stdout = stdinR, stdoutW
	var log *logfile.File
	finishLog := func() {}
	if o.Stderr != "" {
		var stderr *os.File
		if log, err = logfile.Open(o.Stderr); err == nil {
			stderr, finishLog, err = pipeTo(log, o.Secrets, &raceReader{client: o.Name, rec: o.Recorder})
		}
		if err != nil {
			stdinW.Close()
			stdoutR.Close()
			return nil, fmt.Errorf("start client %s: %w", o.Name, err)
		}
		childFiles = append(childFiles, stderr)
		cmd.Stderr = stderr
	}
	start := cmd.Start
	if o.Start != nil {
		start = func() error { return o.Start(cmd) }
	}
	if err := guard.StartBy(cmd, start); err != nil {
		stdinW.Close()
		stdoutR.Close()
		return nil, fmt.Errorf("start client %s: %w", o.Name, err)
	}
	p := &process{log: log, finishLog: finishLog, cmd: cmd, stdin: stdinW, stdout: stdoutR, via: o.Via, output: bufio.NewReader(stdoutR)}
	c, read := converse(o, p)
	go p.reap(c, read)
	return &Proc{c, p}, nil
}

// PIDs returns the processes of the client's group, including its children,
// or none if the client has ended.
func (p *Proc) PIDs() ([]int, error) {
	select {
	case <-p.gone:
		return nil, nil
	default:
	}
	return guard.PIDs(p.process.cmd)
}

// MainPID returns the id of the client's own process, or an error if it has ended.
func (p *Proc) MainPID() (int, error) {
	select {
	case <-p.gone:
		return 0, ErrEnded
	default:
		return p.process.cmd.Process.Pid, nil
	}
}

// Agent returns the agent that runs the client on another machine, or nil if there is none.
func (p *Proc) Agent() *Agent { return p.process.agent.Load() }

// Read implements program. The beginning of the output shows whether there is an agent.
func (p *process) Read(b []byte) (int, error) {
	if !p.answered {
		if greeted(p.output) {
			a, err := newAgent(p.output, p.stdin, p.via)
			if err != nil {
				return 0, err
			}
			p.agent.Store(a)
		}
		p.answered = true
	}
	a := p.agent.Load()
	if a == nil {
		return p.output.Read(b)
	}
	n, err := a.client.Read(b)
	if err != nil {
		p.lose(a)
	}
	return n, err
}

// lose ends the program that led to an agent, if it does not end by itself.
func (p *process) lose(a *Agent) {
	time.AfterFunc(drainTimeout, p.kill)
	a.session.Close() // returns when the output ends
}

// Write implements program.
func (p *process) Write(b []byte) (int, error) {
	if a := p.agent.Load(); a != nil {
		return a.client.Write(b)
	}
	return p.stdin.Write(b)
}

// writeNow implements program. It writes as much as fits into the pipe.
func (p *process) writeNow(l []byte) (n int) {
	if a := p.agent.Load(); a != nil {
		return connection{a.client}.writeNow(l)
	}
	raw, err := p.stdin.SyscallConn()
	if err != nil {
		return len(l)
	}
	err = raw.Write(func(fd uintptr) bool {
		var failed error
		n, failed = syscall.Write(int(fd), l)
		if failed == syscall.EAGAIN || failed == syscall.EINTR {
			n = 0
		} else if failed != nil {
			n = len(l) // read notices that the process ended
		}
		return true
	})
	if err != nil {
		return len(l)
	}
	return n
}

// killTimeout is how long killed processes may take to end.
const killTimeout = 10 * time.Second

// kill implements program. It also ends everything that the process started.
func (p *process) kill() {
	ctx, cancel := context.WithTimeout(context.Background(), killTimeout)
	defer cancel()
	// If a process survives this, the guard kills it when the harness ends.
	_ = guard.Kill(ctx, p.cmd)
}

// reap waits for the process to end, kills what it left behind, and ends the
// conversation.
func (p *process) reap(c *Conversation, read <-chan struct{}) {
	ended := p.cmd.Wait()
	// The id still belongs to this group: it is not reused while the group has members.
	_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
	guard.Forget(p.cmd)
	p.stdin.Close()
	p.stdout.SetReadDeadline(time.Now().Add(drainTimeout))
	<-read
	p.stdout.Close()
	why := "exit status 0"
	if ended != nil {
		why = ended.Error()
	}
	p.finishLog()
	var uncaught record.Thrower
	if p.log != nil {
		log := p.log.End(lastWordsWithin)
		if words := LastWordsIn(log); words != "" {
			why += ": " + words
		}
		if p.cmd.ProcessState.ExitCode() > 0 {
			uncaught = throwerIn(log, filesOf(p.cmd))
		}
	}
	c.end(why, uncaught)
}
