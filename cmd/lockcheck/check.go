package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/logs"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// checkFlags say how to read a recorded history and what to check it against.
type checkFlags struct {
	logFlags
	model      string
	initial    string
	ttl        time.Duration
	drift      float64
	skew       time.Duration
	timeout    time.Duration
	convention string
}

func (f *checkFlags) add(c *cobra.Command) {
	var models strings.Builder
	names := make([]string, 0, len(checker.Models()))
	for _, m := range checker.Models() {
		fmt.Fprintf(&models, "\n  %-24s %s", m.Name, m.Description)
		names = append(names, m.Name)
	}
	c.Annotations = withNotes("Models for --model:" + models.String())
	fs := c.Flags()
	f.logFlags.add(c)
	fs.StringVar(&f.model, "model", "", "also check that the operations are linearizable. Give the kind of lock or data object, from the list 'Models for --model'")
	fs.StringVar(&f.initial, "initial", "", "initial value of the register, if --model is a register. Give JSON, such as 0, null or '\"a\"' (default: derived from the first reads)")
	fs.DurationVar(&f.ttl, "ttl", 0, "lease (TTL) to assume if a log line reports an acquire without a lease")
	fs.Float64Var(&f.drift, "drift", 0, "shorten each lease by this fraction, to allow for clocks that run at different speeds. For example, 0.01 shortens it by one percent. The value must be at least 0, and below 1")
	fs.DurationVar(&f.skew, "skew", 0, "largest difference between the clocks of two hosts. Two holders may overlap for less than this time without a violation")
	fs.DurationVar(&f.timeout, "timeout", 0, "time limit for each check of linearizability, which can be slow on a long history (default 10s)")
	fs.StringVar(&f.convention, "convention", "", "how to interpret a release that failed. 'ended' means that the client had already lost the lock. 'strict' means that the release had no effect")
	_ = c.RegisterFlagCompletionFunc("model", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
	_ = c.RegisterFlagCompletionFunc("convention", cobra.FixedCompletions(conventions, cobra.ShellCompDirectiveNoFileComp))
}

var conventions = []string{checker.FailedEnds, checker.FailedIgnored}

// options validates the flags and converts them.
func (f *checkFlags) options() (run.CheckOptions, error) {
	var o run.CheckOptions
	m, err := checker.ParseModel(f.model)
	if err != nil {
		return o, usagef("--model: %w", err)
	}
	var initial bytes.Buffer
	if f.initial != "" {
		if !m.Register() {
			return o, usagef("--initial needs --model register or cas-register: all other objects begin empty")
		}
		if err := json.Compact(&initial, []byte(f.initial)); err != nil {
			return o, usagef("--initial %s: not JSON: %w; text needs quotes, as in '\"a\"'", f.initial, err)
		}
	}
	if err := oneOf("convention", "convention", f.convention, conventions); err != nil && f.convention != "" {
		return o, err
	}
	switch {
	case f.ttl < 0 || f.timeout < 0:
		return o, usagef("--ttl and --timeout cannot be negative")
	case f.skew < 0 || f.skew > 24*time.Hour:
		return o, usagef("--skew %v: must be from 0 to 24h", f.skew)
	case f.drift < 0 || f.drift >= 1:
		return o, usagef("--drift %v: must be from 0 to below 1", f.drift)
	}
	o.Checker = checker.Options{
		Model: f.model, Initial: initial.String(), TTL: int64(f.ttl), Drift: f.drift, Skew: f.skew, Timeout: f.timeout, Convention: f.convention,
	}
	return o, nil
}

func (a *app) checkCommand() *cobra.Command {
	var f checkFlags
	var gate []string
	var asJSON bool
	c := &cobra.Command{
		Use:   "check [FILE...|RUNDIR]",
		Short: "Check the logs of several hosts, or a recorded history, for lock violations",
		Long: `Check log files or a run's history (its recorded events) for violations, such as two
clients that hold one lock at once.
lockcheck merges several files by timestamp. The file name "-" means standard input.

lockcheck reads plain text, logfmt, JSON, CSV, TSV, Jepsen's history.edn and logs, and
porcupine's kv format. Each file may be compressed with gzip. The logs of client-go's
leader election, Patroni, ShedLock, Curator and Vault need no flag. For other logs, use
--value to tell lockcheck which lines mean that a lock was acquired or released.

` + newestByDefault,
		Example: `  lockcheck check lockcheck-runs/20261201T101500.000-gc-pause-redis-unfenced
  kubectl logs -l app=operator --prefix --tail -1 | lockcheck check -
  lockcheck check a.log b.log --value 'acquired=got lock {key}' --value 'released=freed {key}'
  lockcheck check web-1.jsonl web-2.jsonl.gz --field key=lock --skew 50ms
  lockcheck check export.csv --field f=message --value 'acquired=got lock*'
  lockcheck check history.edn --model mutex
  lockcheck check --model cas-register etcd.log
  gzip -dc history.jsonl.gz | lockcheck check - --ttl 2s --json`,
		RunE: func(c *cobra.Command, args []string) error {
			defer endWhenInterrupted(c.Context())()
			if err := scenario.CheckProperties(gate); err != nil {
				return usage(err)
			}
			r, err := a.check(args, &f, gate)
			if err != nil {
				return err
			}
			if asJSON {
				err = reports.JSON(a.stdout, r)
			} else {
				options := a.reportOptions()
				options.Verbose = true // the user wants the verdict on each property
				err = reports.Text(a.stdout, r, options)
			}
			if err != nil {
				return environment(err)
			}
			return ended(exitOf[r.Status])
		},
	}
	f.add(c)
	f.addFormat(c)
	c.Flags().StringSliceVar(&gate, "gate", nil, "fail only if one of these properties is violated, such as 'mutex' or 'fence'. The default is the --gate of the recorded run. If that run had no --gate, lockcheck checks all properties, but ignores unavoidable violations, as when a paused holder outlives its lease")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}

// check judges the run's folder or the files that a command names.
func (a *app) check(args []string, f *checkFlags, gate []string) (*reports.Run, error) {
	o, err := f.options()
	if err != nil {
		return nil, err
	}
	o.Gate = gate
	in, err := a.openInput(args, &f.logFlags, o.Checker)
	if err != nil {
		return nil, err
	}
	var r *reports.Run
	if in.dir != "" {
		r, err = run.CheckRun(in.dir, o)
	} else {
		defer in.log.Close()
		o.Read = in.log.Read
		r, err = run.CheckLog(in.log.History, in.log.Text(), &in.log.Reading, o)
	}
	if err != nil {
		return nil, inputError(err)
	}
	return r, nil
}

// inputError classifies an error about a file that the user named. Bad contents and missing
// files count as wrong usage. All other errors belong to the environment.
func inputError(err error) error {
	var syntax *history.SyntaxError
	if errors.As(err, &syntax) || errors.Is(err, logs.ErrOption) || errors.Is(err, run.ErrNoRun) || errors.Is(err, run.ErrNoSecrets) || errors.Is(err, fs.ErrNotExist) {
		return usage(err)
	}
	return environment(err)
}
