package replicas

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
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

// listens looks for the copy's port. A program that listens on "localhost" may have chosen either address.
func (r *replica) listens() bool {
	for _, host := range []string{"127.0.0.1", "::1"} {
		address := net.JoinHostPort(host, r.direct[program.FreePort(1)])
		if c, err := net.DialTimeout("tcp", address, time.Second); err == nil {
			r.address = address
			return c.Close() == nil
		}
	}
	return false
}

// spawn starts the processes of a copy, and passes each line of their output to see.
func (s *session) spawn(r *replica, see func(line string)) (*process.Process, error) {
	log := s.logTo(r.log)
	x, err := process.Start(process.Command{
		Args: r.values.ExpandAll(s.config.Command), Dir: s.config.Dir, Env: s.copyEnvironment(r.values), Terminal: s.config.Ready != "",
		Line: func(line string) string {
			see(line)
			return log(line)
		},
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
	began, since, isUp := time.Now(), s.traffic.Now(), r.listens
	if s.config.Kind.FindsWork() {
		isUp = func() bool {
			return len(s.traffic.Sent(r.name, func(c *traffic.Call, _ bool) bool { return c.Sent > since })) > 0
		}
	}
	x, err := s.spawn(r, func(line string) { ready.Store(ready.Load() || isReady.MatchString(line)) })
	if s.fail(err); err != nil {
		return
	}
	for r.runs() && !(ready.Load() && isUp()) && time.Since(began) < s.config.Timeout && sleep.For(s.ctx, 10*time.Millisecond) {
	}
	switch {
	case !r.runs() && s.config.Kind.FindsWork():
		failure, _ := x.Wait(s.ctx) // it has ended
		s.fail(fmt.Errorf("copy %s has ended: %s. If the program is a job, add --once. A %s must stay in the foreground, and each copy needs its own ports and files: {port1}, {dir}, {copy}",
			r.name, cmp.Or(failure, succeeded), s.config.Kind))
	case !r.runs():
		failure, _ := x.Wait(s.ctx) // it has ended
		s.fail(fmt.Errorf("copy %s ended before it opened its port: %s. A service must stay in the foreground, and each copy needs its own ports and files: {port1}, {port2}, {dir}, {copy}",
			r.name, cmp.Or(failure, succeeded)))
	case !ready.Load():
		s.fail(fmt.Errorf("copy %s printed no line that matches --ready within %v (see copy-%[1]s.log)", r.name, s.config.Timeout))
	case isUp():
	case s.config.Kind.FindsWork():
		s.lookForBypass(r)
		s.doubt("copy %s sent nothing through its proxies within %v: give it {url}, in an argument or with --env. If it is a service, add --request", r.name, s.config.Timeout)
	default:
		s.fail(fmt.Errorf("copy %s did not open its port within %v (see copy-%[1]s.log): let it listen on {port1} of 127.0.0.1. If it needs longer, raise --timeout", r.name, s.config.Timeout))
	}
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

// usualPorts has the ports to which clients connect if they get no address.
var usualPorts = map[int]string{2379: "etcd", 3306: "MySQL", 5432: "PostgreSQL", 6379: "Redis"}

// lookForBypass ends the story if a copy has a connection that passes no proxy.
func (s *session) lookForBypass(r *replica) {
	direct := maps.Clone(usualPorts)
	maps.Copy(direct, s.stage.Ports())
	r.listProcesses()
	for _, port := range process.RemotePorts(r.pids) {
		if software := direct[port]; software != "" {
			s.doubt("copy %s goes around the proxies: it is connected to %s on port %d. Give it only the addresses in the placeholders, such as {url} and {data.url}", r.name, software, port)
		}
	}
}
