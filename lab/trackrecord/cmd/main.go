// Command cmd reproduces the public reports of locks that failed, and writes
// docs/track-record.md and its JSON form. `make track-record` runs it. Reports that are not
// chosen keep their earlier results.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"

	_ "github.com/lockcheck/lockcheck/backends/all"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/lab/trackrecord"
)

func main() {
	selfexec.Main()
	var f options
	flag.IntVar(&f.runs, "n", 10, "runs of each report, and of each control")
	flag.StringVar(&f.clients, "clients", "clients", "folder of the client programs")
	flag.StringVar(&f.bin, "bin", "bin/clients", "folder for the client programs that are built")
	flag.StringVar(&f.out, "out", "", "parent of the runs' folders (default: a temporary folder)")
	flag.StringVar(&f.markdown, "markdown", "docs/track-record.md", "file to write")
	flag.StringVar(&f.json, "json", "docs/track-record.json", "file to write, and to read older results from")
	flag.BoolVar(&f.onlyReleases, "releases", false, "run only the real releases, and keep the results of their mutants and controls")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := f.make(ctx, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "track record:", err)
		os.Exit(1)
	}
}

type options struct {
	runs                              int
	clients, bin, out, markdown, json string
	onlyReleases                      bool
}

func (f options) make(ctx context.Context, names []string) (err error) {
	chosen, err := trackrecord.Choose(names)
	if err != nil {
		return err
	}
	if f.runs < 1 {
		return fmt.Errorf("-n %d: must be at least 1", f.runs)
	}
	if f.out == "" {
		if f.out, err = os.MkdirTemp("", "lockcheck-track-record-"); err != nil {
			return err
		}
		defer os.RemoveAll(f.out)
	}
	clients := trackrecord.Clients{Dir: f.clients, Bin: f.bin}
	if f.onlyReleases {
		chosen = slices.DeleteFunc(chosen, func(r trackrecord.Report) bool { return r.Release == nil })
	} else if err := clients.Build(ctx); err != nil {
		return err
	}
	cache := servers.NewCache()
	defer func() { err = errors.Join(err, cache.Close()) }()
	var failed []error
	for _, r := range chosen {
		res, err := f.run(ctx, r, trackrecord.Options{
			Runs: f.runs, Clients: clients, Cache: cache, Out: f.out,
			Progress: func(r trackrecord.Report, t trackrecord.Trial, n int, differences []string) {
				result := "as expected"
				if len(differences) > 0 {
					result = strings.Join(differences, ", ")
				}
				fmt.Printf("%-28s %-60s %2d  %s\n", r.Scenario, t.What, n, result)
			},
		})
		if ctx.Err() != nil {
			return errors.New("interrupted: the other reports keep their earlier results")
		}
		if err != nil {
			failed = append(failed, err)
			continue
		}
		if err := f.write(res); err != nil {
			return err
		}
	}
	return errors.Join(failed...)
}

// run returns the result of a report, with that of its release.
func (f options) run(ctx context.Context, r trackrecord.Report, o trackrecord.Options) (res trackrecord.Result, err error) {
	if f.onlyReleases {
		res, err = f.stored(r)
	} else {
		res, err = trackrecord.Run(ctx, r, o)
	}
	if err != nil || r.Release == nil {
		return res, err
	}
	if res.Release, err = trackrecord.RunRelease(ctx, r, o, os.Stdout); err != nil {
		return res, fmt.Errorf("%s: %w", r.Scenario, err)
	}
	fmt.Printf("%-28s %s %s\n", r.Scenario, res.Release.Library, res.Release.Words())
	return res, nil
}

func (f options) stored(r trackrecord.Report) (trackrecord.Result, error) {
	old, err := trackrecord.Read(f.json)
	if err != nil {
		return trackrecord.Result{}, err
	}
	i := slices.IndexFunc(old, func(x trackrecord.Result) bool { return x.Scenario == r.Scenario })
	if i < 0 {
		return trackrecord.Result{}, fmt.Errorf("%s has no result yet: leave out -releases", r.Scenario)
	}
	return old[i], nil
}

// write stores a result. It is called after each report, so that an interrupt does not lose
// the results of finished reports.
func (f options) write(res trackrecord.Result) error {
	old, err := trackrecord.Read(f.json)
	if err != nil {
		return err
	}
	all := trackrecord.Merge(old, []trackrecord.Result{res})
	b, err := trackrecord.JSON(all)
	if err != nil {
		return err
	}
	if err := os.WriteFile(f.json, b, 0o644); err != nil {
		return err
	}
	return os.WriteFile(f.markdown, trackrecord.Markdown(all), 0o644)
}
