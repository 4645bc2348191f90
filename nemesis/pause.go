package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

func init() {
	Register(Kind{
		Name:    "pause",
		Virtual: true,
		Summary: "pause processes or containers, as a long garbage collection or a suspended machine does. lockcheck uses `SIGSTOP` for a process, and the cgroup freezer for a container",
		New:     func(map[string]string) (Fault, error) { return &pause{}, nil },
		Random: func(d Draw) ([]string, map[string]string) {
			target := d.HolderOrServer(0.2)
			if target == "holder" && d.Chance(0.1) {
				target = "waiter"
			}
			return []string{target}, nil
		},
		AtMessage: &AtMessage{
			Describe: func(m Message) string { return fmt.Sprintf("%s paused for %v", m.Client, m.For) },
			Holds:    true, // as if the client had not sent or read the message yet
		},
		FreezesClients: true,
	})
}

// stateTimeout limits the wait for the kernel to stop or resume a process,
// which takes about a millisecond.
const stateTimeout = 5 * time.Second

// pause freezes all processes of its targets. In virtual time it holds all their traffic,
// which looks the same to everybody else.
type pause struct {
	frozen     []process
	containers []Container
}

// process is an operating system process. Its start time distinguishes it from
// a later one with the same id.
type process struct {
	pid   int
	start int64
}

// Inject stops every process of the targets and waits until the system reports
// each one as stopped. It ignores processes that end meanwhile, if at least one
// process of each target is stopped.
func (p *pause) Inject(ctx context.Context, targets []Target) (Proof, error) {
	if len(targets) == 0 {
		return "", errors.New("pause: no target")
	}
	var proof []string
	for _, t := range targets {
		stopped, err := p.freeze(ctx, t)
		if err != nil {
			return "", fmt.Errorf("pause %s: %w", t.Name(), err)
		}
		proof = append(proof, stopped...)
	}
	return Proof(strings.Join(proof, ", ")), nil
}

func (p *pause) freeze(ctx context.Context, t Target) (proof []string, err error) {
	if c := containerOf(t); c != nil {
		p.containers = append(p.containers, c)
		said, err := c.Freeze(ctx)
		return []string{said}, err
	}
	ps, ok := t.(Processes)
	if !ok {
		return nil, errors.New("it is not made of processes")
	}
	// A process may start a child before it stops, so look again until there is no new one.
	for seen := map[int]bool{}; ; {
		pids, err := ps.PIDs()
		if err != nil {
			return nil, err
		}
		if pids = slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return seen[pid] }); len(pids) == 0 {
			break
		}
		for _, pid := range pids {
			seen[pid] = true
		}
		stopped, err := p.stop(ctx, pids)
		if err != nil {
			return nil, err
		}
		proof = append(proof, stopped...)
	}
	if len(proof) == 0 {
		return nil, errors.New("no process is running")
	}
	return proof, nil
}

// stop stops processes, and returns the proof for each that has not ended.
func (p *pause) stop(ctx context.Context, pids []int) (proof []string, err error) {
	var stopping []process
	for _, pid := range pids {
		s, err := processState(pid)
		if err != nil {
			continue // the process has ended
		}
		switch err := syscall.Kill(pid, syscall.SIGSTOP); {
		case errors.Is(err, syscall.ESRCH):
		case err != nil:
			return nil, fmt.Errorf("stop process %d: %w", pid, err)
		default:
			stopping = append(stopping, process{pid, s.start})
		}
	}
	p.frozen = append(p.frozen, stopping...)
	for _, f := range stopping {
		switch s, err := awaitState(ctx, f, func(s state) bool { return s.code == 'T' }); {
		case errors.Is(err, errEnded):
		case err != nil:
			return nil, err
		default:
			proof = append(proof, fmt.Sprintf("process %d in state %c", f.pid, s.code))
		}
	}
	return proof, nil
}

// Heal resumes every stopped process and waits until none is stopped any
// more. It ignores processes that are gone.
func (p *pause) Heal(ctx context.Context) (Proof, error) {
	var proof []string
	var errs []error
	for _, f := range p.frozen {
		s, err := processState(f.pid)
		if err == nil && s.start == f.start {
			if err = syscall.Kill(f.pid, syscall.SIGCONT); err == nil {
				s, err = awaitState(ctx, f, func(s state) bool { return s.code != 'T' })
			}
		} else {
			err = errEnded
		}
		switch {
		case errors.Is(err, errEnded), errors.Is(err, syscall.ESRCH):
			proof = append(proof, fmt.Sprintf("process %d is gone", f.pid))
		case err != nil:
			errs = append(errs, fmt.Errorf("continue process %d: %w", f.pid, err))
		default:
			proof = append(proof, fmt.Sprintf("process %d in state %c", f.pid, s.code))
		}
	}
	p.frozen = nil
	for _, c := range p.containers {
		said, err := c.Thaw(ctx)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		proof = append(proof, said)
	}
	p.containers = nil
	return Proof(strings.Join(proof, ", ")), errors.Join(errs...)
}

// state is a process's state as reported by the system.
type state struct {
	code  byte // R, S, D, T, Z, ...
	start int64
}

func processState(pid int) (s state, err error) {
	s.code, s.start, err = guard.State(pid)
	return s, err
}

// errEnded means that a process has ended.
var errEnded = errors.New("the process has ended")

// awaitState waits until ok returns true for the state of p. It returns errEnded
// if the process ends first.
func awaitState(ctx context.Context, p process, ok func(state) bool) (state, error) {
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	tick := time.NewTicker(200 * time.Microsecond)
	defer tick.Stop()
	for {
		s, err := processState(p.pid)
		if err != nil || s.start != p.start || s.code == 'Z' {
			return s, errEnded
		}
		if ok(s) {
			return s, nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return s, fmt.Errorf("process %d is still in state %c: %w", p.pid, s.code, ctx.Err())
		}
	}
}

// awaitEnd waits until p has ended. A zombie counts as ended.
func awaitEnd(ctx context.Context, p process) error {
	_, err := awaitState(ctx, p, func(state) bool { return false })
	if errors.Is(err, errEnded) {
		return nil
	}
	return err
}
