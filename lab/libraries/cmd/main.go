// Command cmd measures the named locks of the catalogue, or all, and writes the table of libraries.
// `make libraries` runs it. The other locks keep their rows.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/lab/libraries"
)

type options struct {
	libraries.Runner
	parallel int
	stagger  time.Duration
}

func main() {
	o := options{Runner: libraries.Runner{Progress: os.Stdout}}
	flag.StringVar(&o.Program, "lockcheck", "bin/lockcheck", "program that makes the runs")
	flag.StringVar(&o.Out, "out", "", "parent of the runs' folders; runs that are there are not repeated (default: a new folder)")
	flag.IntVar(&o.parallel, "parallel", 7, "runs at the same time; they mostly wait")
	flag.DurationVar(&o.stagger, "stagger", 8*time.Second, "time between the first runs of two locks, which install and start programs")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := o.make(ctx, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "libraries:", err)
		os.Exit(1)
	}
}

func (o options) make(ctx context.Context, names []string) error {
	locks, err := libraries.Choose(names)
	if err != nil {
		return err
	}
	if o.Out == "" {
		if o.Out, err = os.MkdirTemp("", "lockcheck-libraries-"); err != nil {
			return err
		}
	}
	fmt.Println("the reports go into", o.Out)

	var running sync.WaitGroup
	var pages sync.Mutex
	slots := make(chan struct{}, max(1, o.parallel))
	failures := make([]error, len(locks))
	for i, l := range locks {
		slots <- struct{}{}
		running.Go(func() {
			row, err := o.Measure(ctx, l)
			<-slots
			if err != nil {
				failures[i] = err
				return
			}
			pages.Lock()
			defer pages.Unlock()
			failures[i] = libraries.Publish(".", row)
		})
		if !sleep.For(ctx, o.stagger) {
			break
		}
	}
	running.Wait()
	if ctx.Err() != nil {
		return errors.New("interrupted: the other locks keep their rows")
	}
	return errors.Join(failures...)
}
