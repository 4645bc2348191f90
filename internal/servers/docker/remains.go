package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/home"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// Labels of everything that a run creates in an engine.
const (
	runLabel   = "org.lockcheck.run"   // unique name of the run
	ownerLabel = "org.lockcheck.owner" // process that owns the run, see self
)

// self returns an identifier of this process: machine, process id, start
// time. With it, other processes on this machine can find out whether this one still
// runs.
func self() (string, error) {
	machine, err := machine()
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s/%d/%s", machine, os.Getpid(), startTime(os.Getpid())), nil
}

// findOwner returns the owner of what this process creates. That of an outpost is the lockcheck on the user's machine.
var findOwner = home.Func(ownerOfRuns)

func ownerOfRuns(struct{}) (string, error) { return self() }

// machine returns an identifier of this machine that changes when it boots. A container with its own process ids counts as another machine.
func machine() (string, error) {
	if b, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil {
		const first = "4026531836"                  // the kernel's number for the namespace that is no container's
		link, _ := os.Readlink("/proc/self/ns/pid") // a kernel without namespaces has none
		if space := strings.Trim(link, "pid:[]"); space != first && space != "" {
			return strings.TrimSpace(string(b)) + "+" + space, nil
		}
		return strings.TrimSpace(string(b)), nil
	}
	name, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("find the name of this machine: %w", err)
	}
	return name, nil
}

// startTime returns when a process started, in the system's units, or "" if
// there is no such process.
func startTime(pid int) string {
	state, start, err := guard.State(pid)
	if err != nil || state == 'Z' {
		return ""
	}
	return strconv.FormatInt(start, 10)
}

// dead reports whether the labels belong to a run of this machine whose
// process is gone.
func dead(labels map[string]string) bool {
	here, err := machine()
	if err != nil {
		return false
	}
	parts := strings.Split(labels[ownerLabel], "/")
	if len(parts) != 3 || parts[0] != here || parts[2] == "" {
		return false
	}
	pid, err := strconv.Atoi(parts[1])
	if err != nil {
		return false
	}
	return startTime(pid) != parts[2]
}

// abandoned returns a function that is like dead, but is also true for the runs of any machine whose outpost has ended.
func abandoned(ctx context.Context, e *Engine) func(labels map[string]string) bool {
	ended, _ := e.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: Labelled(outpostLabel).Add("status", "exited")}) // a sweep reports the error
	return func(labels map[string]string) bool {
		return dead(labels) || slices.ContainsFunc(ended.Items, func(c container.Summary) bool { return c.Labels[ownerLabel] == labels[ownerLabel] })
	}
}

// Remains lists what runs have created in an engine, whether it is left over or still in
// use.
type Remains struct {
	Containers, Networks, Volumes, Images []string // names
}

// Empty reports whether there are no remains.
func (r Remains) Empty() bool {
	return len(r.Containers)+len(r.Networks)+len(r.Volumes)+len(r.Images) == 0
}

// Cleanup removes what killed runs of this machine have left in the engine. If all is
// set, it also removes everything that belongs to active runs and to runs of other
// machines. It returns what it removed.
func Cleanup(ctx context.Context, all bool) (Remains, error) {
	e, err := Connect(ctx)
	if err != nil {
		return Remains{}, err
	}
	defer e.Close()
	// A removal can fail once because another process removes the same object, or a run dies during the sweep.
	const attempts = 3
	var r Remains
	isLeft := abandoned(ctx, e)
	for attempt := 1; ; attempt++ {
		more, err := sweep(ctx, e, func(labels map[string]string) bool { return all || isLeft(labels) })
		r = Remains{append(r.Containers, more.Containers...), append(r.Networks, more.Networks...), append(r.Volumes, more.Volumes...), append(r.Images, more.Images...)}
		if err == nil || attempt == attempts || !sleep.For(ctx, sweepInterval) {
			return r, err
		}
	}
}

// sweep removes the objects that runs have created, if chosen returns true for their
// labels.
func sweep(ctx context.Context, e *Engine, chosen func(labels map[string]string) bool) (Remains, error) {
	var r Remains
	filters := Labelled(runLabel)
	containers, err := e.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	if err != nil {
		return r, err
	}
	var errs []error
	// remove removes one object and records its name, unless chosen returns false for it.
	remove := func(names *[]string, name string, labels map[string]string, do func() error) {
		if !chosen(labels) {
			return
		}
		if err := Existing(do()); err != nil {
			errs = append(errs, err)
			return
		}
		*names = append(*names, name)
	}
	// One at a time: Docker can miscount the containers that leave a network at once, and then never removes it.
	for _, c := range containers.Items {
		name := strings.TrimPrefix(slices.Concat(c.Names, []string{c.ID})[0], "/")
		remove(&r.Containers, name, c.Labels, func() error { return e.Remove(ctx, c.ID) })
	}
	networks, err := e.NetworkList(ctx, client.NetworkListOptions{Filters: filters})
	errs = append(errs, err)
	for _, n := range networks.Items {
		remove(&r.Networks, n.Name, n.Labels, func() error {
			_, err := e.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{})
			return err
		})
	}
	volumes, err := e.VolumeList(ctx, client.VolumeListOptions{Filters: filters})
	errs = append(errs, err)
	for _, v := range volumes.Items {
		remove(&r.Volumes, v.Name, v.Labels, func() error {
			_, err := e.VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{})
			return err
		})
	}
	images, err := e.ImageList(ctx, client.ImageListOptions{Filters: Labelled(ownerLabel)}) // an interrupted build may have set only this label
	errs = append(errs, err)
	for _, i := range images.Items {
		remove(&r.Images, slices.Concat(i.RepoTags, []string{i.ID})[0], i.Labels, func() error {
			_, err := e.ImageRemove(ctx, i.ID, client.ImageRemoveOptions{Force: true, PruneChildren: true})
			return err
		})
	}
	return r, errors.Join(errs...)
}

// freezer returns the kernel's freezer state of a process's control group.
func freezer(pid int) (string, error) {
	groups, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(groups)) {
		f := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(f) != 3 {
			continue
		}
		switch {
		case f[1] == "freezer": // version 1 of control groups
			b, err := os.ReadFile("/sys/fs/cgroup/freezer" + f[2] + "/freezer.state")
			if err != nil {
				return "", fmt.Errorf("%w: %w", errNoFreezer, err)
			}
			return strings.TrimSpace(string(b)), nil
		case f[0] == "0":
			b, err := os.ReadFile("/sys/fs/cgroup" + f[2] + "/cgroup.events")
			if err != nil {
				return "", fmt.Errorf("%w: %w", errNoFreezer, err)
			}
			if strings.Contains(string(b), "frozen 1") {
				return frozen, nil
			}
		}
	}
	return "", errNoFreezer
}

// frozen is the state of a frozen control group.
const frozen = "FROZEN"

// errNoFreezer means that this machine does not show whether a process is frozen.
var errNoFreezer = errors.New("the control groups of the process do not show whether it is frozen")
