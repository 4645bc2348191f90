package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/nemesis/starve"
)

// effectTimeout limits the wait for a starvation fault to take effect on a
// busy machine.
const effectTimeout = 10 * time.Second

// waitUntil calls condition repeatedly until it returns true or an error. what
// completes the message after a timeout: "could not confirm that the kernel ...".
func waitUntil(ctx context.Context, what string, condition func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, effectTimeout)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		if done, err := condition(); done || err != nil {
			return err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("could not confirm that %s: %w", what, ctx.Err())
		}
	}
}

// runningProcesses returns the target as Processes, and its running processes.
func runningProcesses(t Target) (Processes, []process, error) {
	if containerOf(t) != nil {
		return nil, nil, Unsuitable("it is a container, and only its engine may move its processes to another control group")
	}
	ps, ok := t.(Processes)
	if !ok {
		return nil, nil, Unsuitable("it is not made of processes")
	}
	all, err := running(ps)
	return ps, all, err
}

// tryGroup creates a control group, configures it with limit, and removes it.
func tryGroup(c starve.Controller, limit func(*starve.Group) error) error {
	g, err := c.NewGroup(os.Getpid())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), effectTimeout)
	defer cancel()
	return errors.Join(limit(g), g.Remove(ctx))
}

// enclosure is a control group that holds the processes of a target.
type enclosure struct {
	*starve.Group
	target    string
	processes []process // the processes that were moved
}

// String returns the processes and the name of the group.
func (e *enclosure) String() string {
	pids := make([]string, len(e.processes))
	for i, p := range e.processes {
		pids[i] = strconv.Itoa(p.pid)
	}
	return fmt.Sprintf("%s: process %s in control group %s", e.target, strings.Join(pids, ", "), e.Name())
}

// enclose moves a target's processes to a new control group. Before that, limit
// configures the group and checks the settings. It returns when all processes are in the
// group. Processes that they start later join it too. The caller must release the result,
// if any, even after an error.
func enclose(ctx context.Context, c starve.Controller, t Target, limit func(*starve.Group) error) (*enclosure, error) {
	ps, first, err := runningProcesses(t)
	if err != nil {
		return nil, err
	}
	home, err := c.Home(first[0].pid)
	if err != nil {
		return nil, err
	}
	g, err := c.NewGroup(first[0].pid)
	if err != nil {
		return nil, err
	}
	e := &enclosure{Group: g, target: t.Name()}
	if err := limit(g); err != nil {
		return e, err
	}
	// A process may have forked before it was moved, so look again.
	return e, waitUntil(ctx, "all its processes are in control group "+g.Name(), func() (bool, error) {
		now, err := running(ps)
		if err != nil {
			return false, err
		}
		members, err := g.Members()
		if err != nil {
			return false, err
		}
		all := true
		for _, p := range now {
			if slices.Contains(members, p.pid) {
				continue
			}
			all = false
			switch at, err := c.Home(p.pid); {
			case starve.Gone(err):
				continue
			case err != nil:
				return false, err
			case at != home:
				return false, fmt.Errorf("its processes are in control groups %s and %s, from which they cannot be moved together", home, at)
			}
			if err := g.Add(p.pid); err != nil {
				return false, err
			}
		}
		e.processes = now
		return all, nil
	})
}

// release moves all processes back and removes the group. It may be called repeatedly.
func (e *enclosure) release(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, effectTimeout)
	defer cancel()
	if err := e.Remove(ctx); err != nil {
		return "", fmt.Errorf("%s: remove control group %s: %w", e.target, e.Name(), err)
	}
	for _, p := range e.processes {
		s, err := processState(p.pid)
		if err != nil || s.start != p.start || s.code == 'Z' {
			continue // gone
		}
		home, err := e.IsHome(p.pid)
		if err == nil && !home {
			err = errors.New("it is not back in its original control group")
		}
		if err != nil && !starve.Gone(err) {
			return "", fmt.Errorf("%s: process %d: %w", e.target, p.pid, err)
		}
	}
	return fmt.Sprintf("%s: control group %s is removed, and its processes are back in their old group", e.target, e.Name()), nil
}
