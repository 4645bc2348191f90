// Package guard ensures that nothing outlives the harness: no process that it
// started and no folder that it made, even if it is killed with SIGKILL.
//
// It uses two mechanisms. On Linux, the kernel kills every child when its
// parent dies. On all systems, a second process, the guard, reads from a pipe
// that only the harness can write to. When the pipe closes, the harness is
// gone, and the guard kills and removes everything that is still registered.
// The guard runs this same program, so main and TestMain must call
// [selfexec.Main] first.
//
// The guard starts with the first process or folder. All functions may be
// called concurrently.
package guard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"

	"github.com/lockcheck/lockcheck/internal/sys/fresh"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// Prefix is the beginning of the names of all temporary folders.
const Prefix = "lockcheck-"

// Start starts cmd as [exec.Cmd.Start] does, in its own process group, and
// makes it die with this process. The caller must call cmd.Wait, then [Forget].
func Start(cmd *exec.Cmd) error { return StartBy(cmd, cmd.Start) }

// StartBy is [Start] with another function that starts cmd, for example one that traces it
// first. start runs on the operating system thread that starts all children. Until it
// returns, no other child can start.
func StartBy(cmd *exec.Cmd, start func() error) error {
	g, err := thisGuardian()
	if err != nil {
		return err
	}
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
	dieWithParent(cmd.SysProcAttr)
	if err := g.fork(start); err != nil {
		return err
	}
	p, err := lookup(cmd.Process.Pid)
	if err == nil {
		err = g.send(order{Kill: &identity{p.pid, p.start}})
	}
	if err != nil {
		err = errors.Join(err, cmd.Process.Kill())
		_ = cmd.Wait() // always fails: the process was killed
		return fmt.Errorf("protect process %d of %s: %w", cmd.Process.Pid, cmd.Path, err)
	}
	g.mu.Lock()
	g.started[cmd] = identity{p.pid, p.start}
	g.mu.Unlock()
	return nil
}

// Forget ends the protection of a process that has ended and was waited for. It
// does nothing if [Start] did not start cmd, or if cmd is already forgotten.
func Forget(cmd *exec.Cmd) {
	g, err := thisGuardian()
	if err != nil {
		return
	}
	g.mu.Lock()
	id, ok := g.started[cmd]
	delete(g.started, cmd)
	g.mu.Unlock()
	if ok {
		// A lost message does no harm: the guard compares start times, so it never kills a
		// later process with the same id.
		_ = g.send(order{Forget: &id})
	}
}

// Kill sends SIGKILL to the process of cmd, which [Start] must have started, to
// all its descendants and to its process group, including stopped processes. It
// returns when all have ended. The caller must still call cmd.Wait.
func Kill(ctx context.Context, cmd *exec.Cmd) error {
	g, err := thisGuardian()
	if err != nil {
		return err
	}
	id, ok := g.identityOf(cmd)
	if !ok {
		return nil // the process has ended, and the caller called Forget
	}
	return kill(ctx, readTable, func(all []process) []process { return tree(all, id) })
}

// PIDs returns the ids of the process of cmd, its descendants, and the other members
// of its process group, without zombies. It returns none if [Start] did not start
// cmd, or if cmd is forgotten: the id may belong to another process by now, and
// faults must not reach it.
func PIDs(cmd *exec.Cmd) ([]int, error) {
	g, err := thisGuardian()
	if err != nil {
		return nil, err
	}
	id, ok := g.identityOf(cmd)
	if !ok {
		return nil, nil
	}
	all, err := readTable()
	if err != nil {
		return nil, err
	}
	return ids(tree(all, id)), nil
}

func ids(all []process) (pids []int) {
	for _, p := range all {
		pids = append(pids, p.pid)
	}
	return pids
}

// Tree returns the ids of a process, its descendants, and the other members of
// its process group; zombies are left out. It is empty if the process is gone.
func Tree(pid int) ([]int, error) {
	trees, err := Trees([]int{pid})
	return trees[pid], err
}

// Trees returns the [Tree] of each of some processes, for the price of one.
func Trees(pids []int) (map[int][]int, error) {
	all, err := readTable()
	if err != nil {
		return nil, err
	}
	trees := map[int][]int{}
	for _, p := range all {
		if slices.Contains(pids, p.pid) {
			trees[p.pid] = ids(tree(all, identity{p.pid, p.start}))
		}
	}
	return trees, nil
}

// TempDir creates a temporary folder, which is removed at the latest when
// this process ends. Its name begins with [Prefix]; its mode is 0700.
func TempDir() (string, error) {
	g, err := thisGuardian()
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", Prefix)
	if err == nil {
		// Resolve links: the guard compares the path with the one that the kernel reports.
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return "", fmt.Errorf("create a temporary folder (TMPDIR names its parent): %w", err)
	}
	if err := g.send(order{Remove: dir}); err != nil {
		return "", errors.Join(err, os.Remove(dir))
	}
	return dir, nil
}

// RemoveDir removes a folder made by [TempDir] and everything in it. It
// returns nil if the folder does not exist.
func RemoveDir(dir string) error {
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	g, err := thisGuardian()
	if err != nil {
		return err
	}
	return g.send(order{Removed: dir})
}

// KeepSegment registers a System V shared memory segment for removal if this
// process ends before it calls [RemoveSegment]. Killed servers leave their
// segments behind.
func KeepSegment(id int) error {
	g, err := thisGuardian()
	if err != nil {
		return err
	}
	return g.send(order{Segment: &id})
}

// RemoveSegment removes a System V shared memory segment. It returns nil if
// the segment does not exist.
func RemoveSegment(id int) error {
	if err := removeSegment(id); err != nil {
		return err
	}
	g, err := thisGuardian()
	if err != nil {
		return err
	}
	return g.send(order{SegmentGone: &id})
}

// An order is a line from the harness to the guard. Exactly one field is set.
type order struct {
	Kill        *identity `json:"kill,omitempty"`
	Forget      *identity `json:"forget,omitempty"`
	Remove      string    `json:"remove,omitempty"`
	Removed     string    `json:"removed,omitempty"`
	Segment     *int      `json:"segment,omitempty"`
	SegmentGone *int      `json:"segment_gone,omitempty"`
	Group       *group    `json:"group,omitempty"`
	GroupGone   string    `json:"group_gone,omitempty"`
	Command     *command  `json:"command,omitempty"`
	CommandGone int64     `json:"command_gone,omitempty"`
}

// An identity distinguishes a process from a later one with the same id.
type identity struct {
	PID   int   `json:"pid"`
	Start int64 `json:"start"`
}

// A guardian lets the harness control the guard process.
type guardian struct {
	forks chan func()

	mu      sync.Mutex
	pipe    io.Writer
	started map[*exec.Cmd]identity
}

// readTable returns all processes that exist at some time after the call. The caller must not change
// the result. A reading takes long on a busy machine, so callers share it.
var readTable = fresh.Shared(table)

// thisGuardian returns the guard of this process, and starts it if necessary.
var thisGuardian = sync.OnceValues(newGuardian)

// isGuard is an environment variable that only the guard process gets. If newGuardian finds
// it, this process should be the guard, but main did not call selfexec.Main. Without this
// check, each guard would start another one.
const isGuard = "LOCKCHECK_IS_GUARD"

func newGuardian() (*guardian, error) {
	if os.Getenv(isGuard) != "" {
		return nil, errors.New("this program runs parts of itself as processes, but its main (or TestMain) does not call selfexec.Main")
	}
	argv, err := selfexec.Command(role)
	if err != nil {
		return nil, err
	}
	// The guard does not inherit output files. Otherwise a reader of the harness's output
	// would wait for the guard to end.
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), isGuard+"=1")
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	pipe, err := cmd.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("start the guard process: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the guard process: %w", err)
	}
	g := &guardian{forks: make(chan func()), pipe: pipe, started: map[*exec.Cmd]identity{}}
	// Both goroutines run until this process ends. guardtest knows them by name.
	go g.reap(cmd)
	go g.runForks()
	return g, nil
}

// reap waits for the guard process, in case another process kills it.
func (*guardian) reap(guard *exec.Cmd) { _ = guard.Wait() }

// runForks starts all children on one thread, which never ends. The kernel kills children
// when the thread that forked them ends.
func (g *guardian) runForks() {
	runtime.LockOSThread()
	for f := range g.forks {
		f()
	}
}

// identityOf returns the identity of a started process that is not forgotten.
func (g *guardian) identityOf(cmd *exec.Cmd) (identity, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	id, ok := g.started[cmd]
	return id, ok
}

// fork calls start on the thread that starts all children.
func (g *guardian) fork(start func() error) error {
	done := make(chan error)
	g.forks <- func() { done <- start() }
	return <-done
}

// send sends an order to the guard. The guard receives it even if this process is
// killed right afterwards.
func (g *guardian) send(o order) error {
	line, err := json.Marshal(o)
	if err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, err := g.pipe.Write(append(line, '\n')); err != nil {
		return fmt.Errorf("the guard process is gone, so processes could outlive this program: %w", err)
	}
	return nil
}
