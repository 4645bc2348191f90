package guard

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

const role = "guard"

// patience is how long the guard tries to clean up.
const patience = 10 * time.Second

func init() {
	selfexec.RegisterEarly(role, func([]string) int {
		// A signal to the harness, such as Ctrl-C, may also reach the guard, which must
		// stay alive to clean up.
		signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGTSTP)
		if !watch(os.Stdin).cleanUp(patience) {
			return 1
		}
		return 0
	})
}

// belongings are the things that the guard must end and remove.
type belongings struct {
	processes map[identity]bool
	dirs      map[string]bool
	segments  map[int]bool
	groups    map[string]group // by folder
	commands  map[int64]command
}

// watch reads orders until the harness ends, and returns what it has left behind.
func watch(orders io.Reader) belongings {
	b := belongings{map[identity]bool{}, map[string]bool{}, map[int]bool{}, map[string]group{}, map[int64]command{}}
	for d := json.NewDecoder(orders); ; {
		var o order
		// Any error means that the harness has ended. If it was killed while it wrote, the
		// last line is incomplete.
		if err := d.Decode(&o); err != nil {
			return b
		}
		switch {
		case o.Kill != nil:
			b.processes[*o.Kill] = true
		case o.Forget != nil:
			delete(b.processes, *o.Forget)
		case o.Remove != "":
			b.dirs[o.Remove] = true
		case o.Removed != "":
			delete(b.dirs, o.Removed)
		case o.Segment != nil:
			b.segments[*o.Segment] = true
		case o.SegmentGone != nil:
			delete(b.segments, *o.SegmentGone)
		case o.Group != nil:
			b.groups[o.Group.Dir] = *o.Group
		case o.GroupGone != "":
			delete(b.groups, o.GroupGone)
		case o.Command != nil:
			b.commands[o.Command.ID] = *o.Command
		case o.CommandGone != 0:
			delete(b.commands, o.CommandGone)
		}
	}
}

// cleanUp ends and removes everything, and reports whether nothing is left.
func (b belongings) cleanUp(patience time.Duration) bool {
	healed := runAll(b.commands) // first, because a command may need the processes
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	gone := true
	// Remove groups first: a process in a group without processor time takes long to die.
	free, stop := context.WithTimeout(ctx, patience/2)
	defer stop()
	for _, g := range b.groups {
		gone = g.remove(free) == nil && gone
	}
	dead := kill(ctx, table, b.victims) == nil
	for dir := range b.dirs {
		gone = os.RemoveAll(dir) == nil && gone
	}
	for id := range b.segments {
		gone = removeSegment(id) == nil && gone
	}
	return healed && dead && gone
}

// victims returns the processes to kill: the registered ones with all their descendants,
// and those whose working folder is in b.dirs. The folder reveals processes whose parent
// died first and that have their own group, as Postgres processes do.
func (b belongings) victims(all []process) []process {
	found := map[int]process{}
	for id := range b.processes {
		for _, p := range tree(all, id) {
			found[p.pid] = p
		}
	}
	for _, p := range all {
		if len(b.dirs) > 0 && p.worksIn(b.dirs) {
			found[p.pid] = p
		}
	}
	delete(found, os.Getpid())
	living := make([]process, 0, len(found))
	for _, p := range found {
		living = append(living, p)
	}
	return living
}

func removeSegment(id int) error {
	_, err := unix.SysvShmCtl(id, unix.IPC_RMID, nil)
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EIDRM) {
		return nil
	}
	return err
}
