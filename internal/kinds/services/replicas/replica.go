package replicas

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers"
)

// Names of the copies.
const First, Second = "A", "B"

// replica is a copy of the service. It keeps its proxies and its ports when it starts again.
type replica struct {
	name    string         // workers and schedulers exchange their names
	log     string         // its key in session.logs
	values  program.Values // with its proxies
	direct  program.Values // with the servers themselves, for requests
	address string         // at which it listens
	process atomic.Pointer[process.Process]
	earlier []*process.Process // runs of a job, whose children may live on
	pids    []int              // as of listProcesses
}

func (s *session) newReplica(name string) *replica {
	r := &replica{name: name, log: "copy-" + name, direct: maps.Clone(s.values)}
	ports, release, err := servers.ReservePorts(program.FreePorts)
	if s.fail(err); err != nil {
		return r
	}
	s.cleanups = append(s.cleanups, release, r.stop)
	r.direct[program.Copy] = name
	for i, port := range ports {
		r.direct[program.FreePort(i+1)] = strconv.Itoa(port)
	}
	routes, err := s.stage.Join(name, r)
	s.fail(err)
	r.values = maps.Clone(r.direct)
	maps.Copy(r.values, program.ServerValues(s.stage.Split(routes)))
	r.values[program.API], err = s.stage.Route(name, servicelog.API, s.values[program.API])
	s.fail(err)
	return r
}

var errStopped = errors.New("it does not run")

// PIDs implements stage.Copy.
func (r *replica) PIDs() ([]int, error) {
	if x := r.process.Load(); x != nil {
		return x.PIDs()
	}
	return nil, errStopped
}

// MainPID implements stage.Copy.
func (r *replica) MainPID() (int, error) {
	if x := r.process.Load(); x != nil {
		return x.MainPID()
	}
	return 0, errStopped
}

// listProcesses notes the copy's processes. That takes too long to be done at each message.
func (r *replica) listProcesses() {
	r.pids, _ = r.PIDs() // a copy that has ended has none
}

func (r *replica) runs() bool {
	_, err := r.MainPID()
	return err == nil
}

// stop kills the copy's processes, if it has any.
func (r *replica) stop() (err error) {
	for _, x := range append(r.earlier, r.process.Swap(nil)) {
		if x != nil {
			err = errors.Join(err, x.End())
		}
	}
	r.earlier = nil
	return err
}

// spawn starts the processes of a copy, and passes each line of their output to see.
func (s *session) spawn(r *replica, see func(line string)) (*process.Process, error) {
	log := s.logTo(r.log)
	x, err := s.site.startCopy(r, func(line string) string {
		see(line)
		return log(line)
	})
	if err != nil {
		return nil, fmt.Errorf("the program cannot start: %w", err)
	}
	r.earlier = append(r.earlier, r.process.Swap(x))
	return x, nil
}

// start starts a copy, and waits until it is ready: a service listens, and a worker or a scheduler talks to a server.
func (s *session) start(r *replica) {
	var ready atomic.Bool
	ready.Store(s.config.Ready == "")
	isReady, err := regexp.Compile(s.config.Ready)
	if s.fail(errors.Join(err, r.stop())); s.failed() {
		return
	}
	began, since := time.Now(), s.traffic.Now()
	_, err = s.spawn(r, func(line string) { ready.Store(ready.Load() || isReady.MatchString(line)) })
	if s.fail(err); err != nil {
		return
	}
	s.site.awaitStart(r, startSigns{ready.Load, func() bool {
		return len(s.traffic.Sent(r.name, func(c *traffic.Call, _ bool) bool { return c.Sent > since })) > 0
	}})
	s.awaitIdle(r, s.config.Timeout/4) // many servers open their port before they load the application
	s.Start = time.Since(began)
}

// revive starts the copies that have ended. What they write while they start belongs to the initial data.
func (s *session) revive() {
	for _, r := range []*replica{s.a, s.b} {
		if !r.runs() {
			s.fail(r.stop())
			s.do(func() { s.restore(everything) }, func() { s.start(r) }, func() { s.fail(s.data.Mark(s.ctx)) }, func() { s.warm(r) })
		}
	}
}

// lookForBypass ends the story if a copy has a connection that passes no proxy.
func (s *session) lookForBypass(r *replica) {
	r.listProcesses()
	s.site.findBypass(r)
}
