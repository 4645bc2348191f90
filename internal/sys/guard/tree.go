package guard

import (
	"context"
	"fmt"
	"syscall"
	"time"
)

// A process is an entry of the process table.
type process struct {
	pid, ppid, pgid int
	start           int64 // in the system's units; with pid it identifies the process
	state           byte  // as shown by ps(1): R, S, D, T, Z, ...

	used time.Duration // processor time, with that of its reaped children; only on Linux
}

// ended reports whether the process has ended, reaped by its parent or not.
func (p process) ended() bool { return p.state == 'Z' || p.state == 'X' }

// State returns the state of a process as shown by ps(1), such as T for stopped,
// and its start time in the system's units. The id and the start time identify the
// process.
func State(pid int) (state byte, start int64, err error) {
	p, err := lookup(pid)
	return p.state, p.start, err
}

// tree selects a process, its descendants and the other members of its
// process group from all, without zombies. It ignores a later process with
// the same id.
func tree(all []process, root identity) []process {
	selected := map[int]bool{}
	for _, p := range all {
		switch {
		case p.pid == root.PID && p.start != root.Start:
			return nil // the id, and so the group's id, belongs to another process now
		case p.pid == root.PID, p.pgid == root.PID && p.start >= root.Start:
			selected[p.pid] = true
		}
	}
	// Parents need not precede their children in the table.
	for grown := true; grown; {
		grown = false
		for _, p := range all {
			if selected[p.ppid] && !selected[p.pid] {
				selected[p.pid], grown = true, true
			}
		}
	}
	var found []process
	for _, p := range all {
		if selected[p.pid] && !p.ended() {
			found = append(found, p)
		}
	}
	return found
}

// poll is the interval for checking whether killed processes have ended.
const poll = time.Millisecond

// kill sends SIGKILL to the processes that victims selects from the table, and
// repeats this until there are none. It stops them first, because a running process could
// fork a child that the table does not contain.
func kill(ctx context.Context, table func() ([]process, error), victims func(all []process) []process) error {
	for stopped := map[identity]bool{}; ; {
		all, err := table()
		if err != nil {
			return err
		}
		fresh := false
		for _, p := range victims(all) {
			if id := (identity{p.pid, p.start}); !stopped[id] {
				stopped[id], fresh = true, true
				_ = syscall.Kill(p.pid, syscall.SIGSTOP) // fails if the process has just ended, as the next table shows
			}
		}
		if fresh {
			continue
		}
		// End every process that was stopped, not only the current victims: when its parent
		// has died, victims may no longer recognize it.
		var living []process
		for _, p := range all {
			if stopped[identity{p.pid, p.start}] && !p.ended() {
				living = append(living, p)
			}
		}
		if len(living) == 0 {
			return nil
		}
		for _, p := range living {
			if err := syscall.Kill(p.pid, syscall.SIGKILL); err != nil && err != syscall.ESRCH {
				return fmt.Errorf("kill process %d: %w", p.pid, err)
			}
		}
		for _, p := range living {
			if err := awaitEnd(ctx, p); err != nil {
				return err
			}
		}
	}
}

// awaitEnd returns when a killed process has ended. It looks up only that process, because
// reading the whole table takes longer than most processes take to end.
func awaitEnd(ctx context.Context, p process) error {
	for {
		now, err := lookup(p.pid)
		if err != nil || now.start != p.start || now.ended() {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("process %d is still there after SIGKILL: %w", p.pid, context.Cause(ctx))
		case <-time.After(poll):
		}
	}
}
