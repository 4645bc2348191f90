package copies

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// helperInterval is the pause between two runs of a probe or of the load.
const helperInterval = 200 * time.Millisecond

// command is one of the user's shell commands.
type command struct {
	*player
	script string
	values program.Values
	log    *logfile.File
}

func (p *player) newCommand(name, script string, v program.Values) (*command, error) {
	log, err := p.openLog(name)
	script, _ = v.Expand(script) // program.Config.Check reports placeholders without a value
	return &command{p, script, v, log}, err
}

// start runs the command until its main process or ctx ends. failure is "" after exit status 0.
// The caller must call end, which kills what is left.
func (c *command) start(ctx context.Context) (failure string, end func() error, err error) {
	x, err := process.Start(process.Command{
		Args: shell.Script(c.script), Dir: c.config.Dir, Env: c.config.Environment(c.values), Line: func(line string) string { return c.keep(line, c.log) },
	})
	if err != nil {
		return "", nil, err
	}
	if failure, err = x.Wait(ctx); err != nil {
		return "", nil, errors.Join(err, x.End())
	}
	return failure, x.End, nil
}

// run is like start, but it kills the command's remaining processes before it returns.
func (c *command) run(ctx context.Context) (failure string, err error) {
	failure, end, err := c.start(ctx)
	if err != nil {
		return "", err
	}
	return failure, end()
}

// setUp runs the user's set-up. What that starts in the background runs until the story ends.
func (p *player) setUp() error {
	if p.config.Setup == "" {
		return nil
	}
	c, err := p.newCommand("setup", p.config.Setup, p.values)
	if err != nil {
		return err
	}
	ctx, cancel := p.config.Limited(p.ctx)
	defer cancel()
	failure, end, err := c.start(ctx)
	if err != nil {
		return fmt.Errorf("the set-up failed: %w", err)
	}
	p.cleanups = append(p.cleanups, end)
	if failure != "" {
		return fmt.Errorf("the set-up failed: %s", failure)
	}
	return nil
}

// checkInvariant returns how the invariant fails, or "" if it holds or there is none.
func (p *player) checkInvariant() (failure string, err error) {
	if p.config.Invariant == "" {
		return "", nil
	}
	c, err := p.newCommand("invariant", p.config.Invariant, p.values)
	if err != nil {
		return "", err
	}
	ctx, cancel := p.config.Limited(p.ctx)
	defer cancel()
	if failure, err = c.run(ctx); err != nil {
		return "", fmt.Errorf("the invariant could not be checked: %w", err)
	}
	return failure, nil
}

// startHelpers starts the load, the probes and the search for connections around the proxies.
func (p *player) startHelpers() error {
	ctx, cancel := context.WithCancel(p.ctx)
	var helpers sync.WaitGroup
	p.stopHelpers = func() { cancel(); helpers.Wait() }
	helpers.Go(func() {
		for sleep.For(ctx, bypassInterval) {
			p.lookForBypass()
		}
	})
	if p.config.Load != "" {
		c, err := p.newCommand("load", p.config.Load, p.values)
		if err != nil {
			return err
		}
		helpers.Go(func() { p.repeatLoad(ctx, c) })
	}
	if p.config.Probe == "" {
		return nil
	}
	for _, r := range []*programCopy{p.a, p.b} {
		c, err := p.newCommand("probe-"+r.name, p.config.Probe, r.direct)
		if err != nil {
			return err
		}
		if p.Alone && p.probe(ctx, c) {
			return errors.New("the probe succeeds although no copy runs, so it proves nothing. Make it send a request to one copy, for example at {port1}, and fail unless that copy does the work")
		}
		helpers.Go(func() { p.repeatProbe(ctx, r, c) })
	}
	return nil
}

// repeatLoad runs the load again and again. It may fail, as while no copy is ready.
func (p *player) repeatLoad(ctx context.Context, c *command) {
	for succeeded, more := false, true; more; more = sleep.For(ctx, helperInterval) {
		failure, err := c.run(ctx)
		if err == nil && !succeeded {
			succeeded = failure == ""
			p.update(func() { p.loadFails = failure })
		}
	}
}

func (p *player) probe(ctx context.Context, c *command) (works bool) {
	ctx, cancel := p.config.Limited(ctx)
	defer cancel()
	failure, err := c.run(ctx)
	return failure == "" && err == nil
}

// repeatProbe probes a copy from its first start on. Successes in a row are one stretch.
func (p *player) repeatProbe(ctx context.Context, r *programCopy, c *command) {
	s := &stretch{player: p, of: r}
	defer s.close()
	for sleep.For(ctx, helperInterval) {
		if asked := p.now(); p.holds(func() bool { return r.execution != nil }) && p.probe(ctx, c) {
			s.add(sign{from: asked, to: p.now()})
		} else {
			s.close()
		}
	}
}
