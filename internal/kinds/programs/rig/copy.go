package rig

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/confine"
	"github.com/lockcheck/lockcheck/nemesis"
)

// Copy is a copy of a program. It keeps its proxies and its ports when it starts again.
type Copy struct {
	Config *program.Config // of its program
	Values program.Values  // with its proxies
	Direct program.Values  // with the servers themselves, for commands that use this copy
	// Launch starts the processes. It is process.Start unless the copy runs elsewhere, as in a container.
	Launch func(process.Command) (*process.Process, error)
	// Forks means that the copy starts new processes all the time, as a script does.
	Forks bool
	// NodeOptions is added to NODE_OPTIONS from the next start on.
	NodeOptions string

	rig *Rig

	// mu is also held while the copy starts, so that a proxy that asks who has opened its first connection waits for the answer.
	mu      sync.Mutex
	latest  *process.Process
	earlier []*process.Process // their children may live on
	pids    []int
	listed  time.Time
}

// NewCopy gives a copy of a program its ports and proxies, and makes it a target for faults. The servers must have their names.
func (r *Rig) NewCopy(name string, config *program.Config) (*Copy, error) {
	c := &Copy{Config: config, Direct: maps.Clone(r.Values), Launch: process.Start, rig: r}
	ports, release, err := servers.ReservePorts(program.FreePorts)
	if err != nil {
		return nil, err
	}
	r.Defer(release)
	r.Defer(c.Stop)
	c.Direct[program.Copy] = name
	for i, port := range ports {
		c.Direct[program.FreePort(i+1)] = strconv.Itoa(port)
	}
	routes, err := r.Stage.Join(name, c)
	c.Values = maps.Clone(c.Direct)
	maps.Copy(c.Values, program.ServerValues(r.Stage.Split(routes)))
	return c, err
}

// LogName returns the name of the copy's log.
func (c *Copy) LogName() string { return "copy-" + c.Direct[program.Copy] }

// Start starts the copy's processes. It calls see with each line of their output, and then done unless that is nil.
// Earlier processes stay until Stop.
func (c *Copy) Start(see func(line string), done func()) (*process.Process, error) {
	log, err := c.rig.Log(c.LogName())
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	x, err := c.Launch(process.Command{
		Args: c.Values.ExpandAll(c.Config.Command), Dir: c.Config.Dir,
		Env:      program.WithLongTraces(environmentOf(c.Config, c.Values), c.NodeOptions),
		Terminal: c.Config.Ready != "" || c.Config.Work != "" && !c.Config.ByData(), Done: done,
		Fence: c.rig.Config.Fence, Subject: confine.Subject{Name: "replica " + c.Direct[program.Copy]},
		Line: func(line string) string {
			see(line)
			return c.rig.keep(line, log)
		},
	})
	if err != nil {
		return nil, fmt.Errorf("the program cannot start: %w", err)
	}
	c.earlier, c.latest = append(c.earlier, c.latest), x
	return x, nil
}

// Stop kills the copy's processes, if it has any.
func (c *Copy) Stop() (err error) {
	c.mu.Lock()
	all := append(c.earlier, c.latest)
	c.earlier, c.latest = nil, nil
	c.mu.Unlock()
	for _, x := range all {
		if x != nil {
			err = errors.Join(err, x.End())
		}
	}
	return err
}

// Process returns the result of the latest Start, or nil after Stop.
func (c *Copy) Process() *process.Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

var errStopped = errors.New("it does not run")

// PIDs implements stage.Copy.
func (c *Copy) PIDs() ([]int, error) {
	if x := c.Process(); x != nil {
		return x.PIDs()
	}
	return nil, errStopped
}

// MainPID implements stage.Copy.
func (c *Copy) MainPID() (int, error) {
	if x := c.Process(); x != nil {
		return x.MainPID()
	}
	return 0, errStopped
}

// Container implements nemesis.Contained.
func (c *Copy) Container() (contained nemesis.Container) {
	if x := c.Process(); x != nil {
		contained, _ = x.Family.(nemesis.Container)
	}
	return contained
}

// Runs reports whether the copy's main process runs.
func (c *Copy) Runs() bool {
	_, err := c.MainPID()
	return err == nil
}

// Processes returns the copy's processes, and notes them for Runnable. A copy that has ended has none.
func (c *Copy) Processes() []int {
	pids, _ := c.PIDs()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pids, c.listed = pids, time.Now()
	return pids
}

// Runnable reports whether any thread of the copy is running, or waits for a processor or a disk. It is also true
// between the end of the main process and the news of that. It lists the processes only now and then, because that takes
// too long to be done at each message.
func (c *Copy) Runnable() bool {
	const often, seldom = 20 * time.Millisecond, 250 * time.Millisecond
	main, err := c.MainPID()
	c.mu.Lock()
	pids, age := c.pids, time.Since(c.listed)
	c.mu.Unlock()
	if err == nil && !slices.Contains(pids, main) || age > seldom || c.Forks && age > often {
		pids = c.Processes()
	}
	return process.Runnable(pids) || err == nil && process.HasEnded(main)
}

// RemotePorts returns the ports to which the copy has connections. One to a server's own port passes no proxy, so no fault reaches it.
func (c *Copy) RemotePorts() []int { return process.RemotePorts(c.Processes()) }
