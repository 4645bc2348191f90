package guard

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// A group is a Linux control group.
type group struct {
	Dir  string `json:"dir"`  // its folder
	Home string `json:"home"` // folder of the group that gets the processes when this one is removed
}

// KeepGroup registers a control group for removal if this process ends before
// it calls [RemoveGroup]. The guard then moves the group's processes to the group home
// before it removes the group. The folder dir need not exist yet.
func KeepGroup(dir, home string) error {
	g, err := thisGuardian()
	if err != nil {
		return err
	}
	return g.send(order{Group: &group{dir, home}})
}

// RemoveGroup moves the processes of a control group to the group home and
// removes the group. It returns nil if the group does not exist. It retries
// until ctx ends, since processes may fork meanwhile and take a while to end.
func RemoveGroup(ctx context.Context, dir, home string) error {
	if err := (group{dir, home}).remove(ctx); err != nil {
		return err
	}
	g, err := thisGuardian()
	if err != nil {
		return err
	}
	return g.send(order{GroupGone: dir})
}

func (g group) remove(ctx context.Context) error {
	for {
		procs, err := os.ReadFile(filepath.Join(g.Dir, "cgroup.procs"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for _, pid := range strings.Fields(string(procs)) {
			if err := os.WriteFile(filepath.Join(g.Home, "cgroup.procs"), []byte(pid), 0); err != nil && !errors.Is(err, syscall.ESRCH) {
				return err
			}
		}
		err = syscall.Rmdir(g.Dir)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if !errors.Is(err, syscall.EBUSY) {
			return &fs.PathError{Op: "rmdir", Path: g.Dir, Err: err}
		}
		select {
		case <-ctx.Done():
			return &fs.PathError{Op: "rmdir", Path: g.Dir, Err: err}
		case <-time.After(poll):
		}
	}
}
