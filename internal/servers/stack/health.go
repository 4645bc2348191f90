package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// Docker's defaults for health checks.
const defaultInterval, defaultRetries = 30 * time.Second, 3

// healthOf returns the health check of a service: the settings of the file, and else those of the image.
func (s *Stack) healthOf(ctx context.Context, service string) (h container.HealthConfig) {
	c := s.images.built.Services[service]
	if image, err := s.engine.ImageInspect(ctx, c.Image); err == nil && image.Config != nil && image.Config.Healthcheck != nil {
		h = *image.Config.Healthcheck
	}
	own, unset := cmp.Or(c.HealthCheck, &types.HealthCheckConfig{}), new(types.Duration)
	if own.Test != nil {
		h.Test = own.Test
	}
	if own.Disable || len(h.Test) < 2 {
		return container.HealthConfig{}
	}
	h.Interval = cmp.Or(time.Duration(*cmp.Or(own.Interval, unset)), h.Interval, defaultInterval)
	h.StartPeriod = cmp.Or(time.Duration(*cmp.Or(own.StartPeriod, unset)), h.StartPeriod)
	h.Retries = cmp.Or(int(*cmp.Or(own.Retries, new(uint64))), h.Retries, defaultRetries)
	return h
}

// AwaitHealth repeats the service's health check until it passes, or the engine would give up. It returns the
// last failure. The engine does not check a copy, because those calls would mix with the calls of a story.
func (x *Copy) AwaitHealth(ctx context.Context) (failure error) {
	h := x.like.health
	if h.Test == nil {
		return nil
	}
	command := h.Test[1:]
	if h.Test[0] == "CMD-SHELL" {
		command = append([]string{"/bin/sh", "-c"}, command...)
	}
	for end := time.Now().Add(h.StartPeriod + time.Duration(h.Retries)*h.Interval); ; sleep.For(ctx, poll) {
		isLast := time.Now().After(end)
		err := x.exec(ctx, client.ExecCreateOptions{Cmd: command})
		if _, ended := x.MainPID(); err != nil && (ended != nil || ctx.Err() != nil) {
			return cmp.Or(failure, err)
		}
		if failure = err; err == nil || isLast {
			return err
		}
	}
}

func (x *Copy) exec(ctx context.Context, o client.ExecCreateOptions) error {
	engine := x.stack.engine
	o.AttachStdout, o.AttachStderr = true, true
	created, err := engine.ExecCreate(ctx, x.name, o)
	if err != nil {
		return err
	}
	attached, err := engine.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return err
	}
	defer attached.Close()
	defer context.AfterFunc(ctx, attached.Close)()
	var output strings.Builder
	copyOutput(&output, attached.Reader, false)
	result, err := engine.ExecInspect(ctx, created.ID, client.ExecInspectOptions{})
	if err == nil && result.ExitCode != 0 {
		return errors.New(describeCheck(output.String(), result.ExitCode))
	}
	return err
}

func describeCheck(output string, status int) string {
	output = strings.TrimSpace(output)
	return cmp.Or(output[strings.LastIndex(output, "\n")+1:], fmt.Sprint("exit status ", status))
}
