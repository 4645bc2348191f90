package guard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// A Family is a program with all processes that it starts. On Linux that includes those that leave
// their parent and their process group, as daemons do: a process of ours, the adopter, becomes
// their parent. Its methods may be called concurrently.
type Family struct {
	// Exited is closed when the main process has ended, and Gone when all processes have.
	Exited, Gone <-chan struct{}

	adopter *exec.Cmd
	main    int
	status  syscall.WaitStatus // valid once Exited is closed
}

// news is a message from the adopter. The first one has the id of the main process, or an error.
// The second one has that process's exit status.
type news struct {
	PID    int                `json:"pid,omitempty"`
	Error  string             `json:"error,omitempty"`
	Status syscall.WaitStatus `json:"status"`
}

const adopterRole = "adopter"

func init() { selfexec.RegisterEarly(adopterRole, adopt) }

// StartFamily starts a command in the folder dir, with the environment env. The command has no
// input and no controlling terminal, and both its outputs go to output. The caller must call Kill.
func StartFamily(command []string, dir string, env []string, output *os.File) (*Family, error) {
	argv, err := selfexec.Command(adopterRole, command...)
	if err != nil {
		return nil, err
	}
	told, tell, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = dir, env, output, output, []*os.File{tell}
	cmd.SysProcAttr = outliveParent() // the guard finds the orphans through the adopter
	err = Start(cmd)
	tell.Close()
	if err != nil {
		told.Close()
		return nil, err
	}
	exited, gone := make(chan struct{}), make(chan struct{})
	f, in := &Family{Exited: exited, Gone: gone, adopter: cmd}, json.NewDecoder(told)
	var first news
	err = in.Decode(&first)
	f.main = first.PID
	go func() {
		defer told.Close()
		last := news{Status: syscall.WaitStatus(syscall.SIGKILL)}
		_ = in.Decode(&last) // it fails if the adopter was killed together with the main process
		f.status = last.Status
		close(exited)
		_ = cmd.Wait() // the status of the adopter means nothing
		Forget(cmd)
		close(gone)
	}()
	if first.Error != "" {
		err = errors.New(first.Error)
	}
	if err != nil {
		<-gone
		return nil, err
	}
	return f, nil
}

// adopt is the adopter. It ends when it has no child left.
func adopt(command []string) int {
	const pipe = 3
	syscall.CloseOnExec(pipe)
	tell := json.NewEncoder(os.NewFile(pipe, "news"))
	signal.Notify(make(chan os.Signal, 1), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP) // children would inherit an ignored signal
	if len(command) == 0 {
		return 2
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	err := adoptOrphans(cmd)
	if err == nil {
		err = cmd.Start()
	}
	// If the harness is gone, it needs no news, and the guard ends the family.
	if err != nil {
		_ = tell.Encode(news{Error: err.Error()})
		return 1
	}
	_ = tell.Encode(news{PID: cmd.Process.Pid})
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case pid == cmd.Process.Pid:
			_ = tell.Encode(news{Status: status})
		case errors.Is(err, syscall.ECHILD):
			awaitGroup()
			return 0
		}
	}
}

// MainPID returns the id of the main process, or an error if it has ended.
func (f *Family) MainPID() (int, error) {
	select {
	case <-f.Exited:
		return 0, errors.New("its main process has ended")
	default:
		return f.main, nil
	}
}

// PIDs returns the ids of the running processes, the main one first.
func (f *Family) PIDs() ([]int, error) {
	pids, err := PIDs(f.adopter)
	pids = slices.DeleteFunc(pids, func(pid int) bool { return pid == f.adopter.Process.Pid })
	if i := slices.Index(pids, f.main); i > 0 {
		pids[0], pids[i] = pids[i], pids[0]
	}
	return pids, err
}

// Err waits until the main process has ended. It returns nil if its exit status is 0, and otherwise
// an error such as "exit status 1" or "signal: killed".
func (f *Family) Err() error {
	<-f.Exited
	switch {
	case f.status.Signaled():
		return fmt.Errorf("signal: %v", f.status.Signal())
	case f.status.ExitStatus() != 0:
		return fmt.Errorf("exit status %d", f.status.ExitStatus())
	}
	return nil
}

// Kill kills all processes, and returns when they are gone.
func (f *Family) Kill(ctx context.Context) error {
	if err := Kill(ctx, f.adopter); err != nil {
		return err
	}
	<-f.Gone
	return nil
}
