package stack

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"syscall"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/docker"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// pattern is the idle container of a service that runs as copies. Each copy gets its settings.
type pattern struct {
	container.InspectResponse
	service string
	health  container.HealthConfig
}

// Copy is one life of a copy: a new container in that copy's pod. Its methods may be called concurrently.
type Copy struct {
	*docker.Container
	Output io.ReadCloser   // the caller must read it, and close it
	Exited <-chan struct{} // is closed when the container has ended

	stack *Stack
	like  *pattern
	name  string // of the container
	pid   int    // 0 if it had ended before the engine was asked
	start int64  // of that process
	end   error  // valid once Exited is closed
}

// describeCopy returns the pattern with the service's own program, in the pod of a copy.
func (s *Stack) describeCopy(name, nodeOptions string) client.ContainerCreateOptions {
	like, chosen := s.patterns[s.options.Copies[name]], *s.images.config
	service := s.source.Services[like.service]
	if like.service != s.source.Subject {
		chosen.Command, chosen.Ready = nil, ""
	}
	values := standInValues()
	values[program.Copy] = name
	c, host := *like.Config, *like.HostConfig
	c.Entrypoint, c.Cmd, c.Hostname, c.Domainname, c.ExposedPorts, c.Labels = service.Entrypoint, service.Command, "", "", nil, s.engine.Labels
	c.Env, c.Tty = slices.Clone(c.Env), c.Tty || chosen.Ready != ""
	for i, variable := range c.Env {
		if slices.Contains(chosen.Env, variable) { // braces in the file's own variables are text
			c.Env[i], _ = values.Expand(variable)
		}
	}
	c.Env = program.WithLongTraces(c.Env, nodeOptions)
	if len(chosen.Command) > 0 {
		c.Cmd = values.ExpandAll(chosen.Command)
	}
	host.NetworkMode, host.RestartPolicy, host.LogConfig = container.NetworkMode(s.networkOf(s.copies[name])), container.RestartPolicy{}, container.LogConfig{Type: "none"}
	// The pattern's volumes are shared, because the engine would fill each new anonymous one from the image.
	host.VolumesFrom, host.Binds, host.AutoRemove = []string{like.ID}, nil, true
	host.Mounts = slices.DeleteFunc(slices.Clone(host.Mounts), func(m mount.Mount) bool { return m.Type != mount.TypeTmpfs })
	return client.ContainerCreateOptions{Name: s.engine.Name + "-" + like.service + "-" + strings.ToLower(rand.Text()[:8]), Config: &c, HostConfig: &host}
}

// StartCopy starts a copy's service in the pod of that copy. The caller must kill the result unless there is an error.
// nodeOptions is added to NODE_OPTIONS.
func (s *Stack) StartCopy(name, nodeOptions string) (*Copy, error) {
	ctx, cancel := context.WithTimeout(context.Background(), engineLimit) // the engine would go on with a cancelled start
	defer cancel()
	described, err := s.createCopy(ctx, name, nodeOptions)
	if err != nil {
		return nil, err
	}
	attached, err := s.engine.ContainerAttach(ctx, described.Name, client.ContainerAttachOptions{Stream: true, Stdout: true, Stderr: true})
	if err != nil {
		return nil, err
	}
	output, sink := io.Pipe()
	go func() {
		defer sink.Close()
		defer attached.Close()
		copyOutput(sink, attached.Reader, described.Config.Tty)
	}()
	x := &Copy{Container: s.engine.Container(described.Name), Output: output, stack: s, like: s.patterns[s.options.Copies[name]], name: described.Name}
	if err := errors.Join(s.mirrorPorts(), x.run(ctx)); err != nil {
		return nil, errors.Join(err, output.Close(), s.engine.Remove(ctx, x.name))
	}
	s.background.Go(func() { s.createSpare(name, nodeOptions) })
	return x, nil
}

// createCopy returns the spare container of a copy if that has the right variables, and else creates a container.
func (s *Stack) createCopy(ctx context.Context, name, nodeOptions string) (client.ContainerCreateOptions, error) {
	described := s.describeCopy(name, nodeOptions)
	select {
	case spare := <-s.copies[name].spare:
		if slices.Equal(spare.Config.Env, described.Config.Env) { // Close removes any other spare
			return spare, nil
		}
	default:
	}
	_, err := s.engine.ContainerCreate(ctx, described)
	return described, err
}

// createSpare creates the container for the next start of a copy, so that no story waits for that.
func (s *Stack) createSpare(name, nodeOptions string) {
	ctx, cancel := context.WithTimeout(context.Background(), engineLimit)
	defer cancel()
	described := s.describeCopy(name, nodeOptions)
	if _, err := s.engine.ContainerCreate(ctx, described); err != nil {
		return // the next start tries again, and reports the error
	}
	select {
	case s.copies[name].spare <- described:
	default: // there is one already, and Close removes this one
	}
}

func (x *Copy) run(ctx context.Context) error {
	engine, exited := x.stack.engine, make(chan struct{})
	wait := engine.ContainerWait(context.WithoutCancel(ctx), x.name, client.ContainerWaitOptions{Condition: container.WaitConditionNextExit})
	x.Exited = exited
	go func() {
		defer close(exited)
		select {
		case x.end = <-wait.Error:
		case result := <-wait.Result:
			x.end = exitError(int(result.StatusCode))
		}
	}()
	if err := engine.Start(ctx, x.name); err != nil {
		return err
	}
	c, err := engine.Inspect(ctx, x.name)
	if err != nil {
		return docker.Existing(err) // a short job is removed already
	}
	x.pid = c.State.Pid
	_, x.start, _ = guard.State(x.pid) // MainPID notices if it has ended
	for _, hook := range x.stack.source.Services[x.like.service].PostStart {
		o := client.ExecCreateOptions{Cmd: hook.Command, User: hook.User, Privileged: hook.Privileged, WorkingDir: hook.WorkingDir, Env: hook.Environment.ToMapping().Values()}
		if err := x.exec(ctx, o); err != nil {
			return fmt.Errorf("post_start: %w", err)
		}
	}
	return nil
}

// exitError describes an exit status as package guard does. The engine reports a signal as 128 plus its number.
func exitError(status int) error {
	if signal := syscall.Signal(status - 128); signal == syscall.SIGKILL || signal == syscall.SIGTERM {
		return fmt.Errorf("signal: %v", signal)
	} else if status != 0 {
		return fmt.Errorf("exit status %d", status)
	}
	return nil
}

// Err waits until the container has ended, and returns nil if its exit status is 0.
func (x *Copy) Err() error {
	<-x.Exited
	return x.end
}

// MainPID returns the host PID of the container's main process, or an error if the container has ended.
func (x *Copy) MainPID() (int, error) {
	if state, start, err := guard.State(x.pid); err != nil || start != x.start || state == 'Z' {
		return 0, errors.New("its container has ended")
	}
	return x.pid, nil
}

// PIDs returns the ids of the container's processes. It reads them from the kernel, because the engine takes much longer.
func (x *Copy) PIDs() ([]int, error) {
	if _, err := x.MainPID(); err != nil {
		return nil, nil
	}
	return guard.Tree(x.pid)
}

// Kill kills the container, and returns when it has ended. The engine then removes it.
func (x *Copy) Kill(ctx context.Context) (err error) {
	if _, ended := x.MainPID(); ended == nil {
		err = x.Container.Kill(ctx)
	}
	select {
	case <-x.Exited:
		return nil
	case <-ctx.Done():
		return cmp.Or(err, context.Cause(ctx))
	}
}

// AskToStop sends the container its stop signal, as a deployment does.
func (x *Copy) AskToStop(ctx context.Context) (proof string, err error) {
	signal := cmp.Or(x.like.Config.StopSignal, "SIGTERM")
	_, err = x.stack.engine.ContainerKill(ctx, x.name, client.ContainerKillOptions{Signal: signal})
	return fmt.Sprintf("the engine has sent %s to container %s", signal, x.name), err
}

// AddressOf returns the address at which a copy takes requests, or an error that says why it has none yet.
func (s *Stack) AddressOf(name string) (string, error) {
	open := map[int]string{}
	for _, at := range reachable(s.copies[name].pid, s.copies[name].address) {
		open[int(at.Port())] = at.String()
		s.copies[name].opened.Store(at.Port(), true)
	}
	only, several := compose.OnlyPort(slices.Collect(maps.Keys(open)))
	switch wanted := cmp.Or(s.source.Port, only); {
	case open[wanted] != "":
		return open[wanted], nil
	case several != nil:
		return "", several
	case only != 0:
		return "", fmt.Errorf("listens on port %d, and not on %d: choose the port with --port", only, wanted)
	}
	return "", errors.New("has opened no port: let it listen on 0.0.0.0, and not on localhost. If it needs longer, raise --timeout")
}
