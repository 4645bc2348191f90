// Package run makes one run, with its Spec and its folder. It sets up a stage, lets a Player play on
// it, asks for the verdict, and writes the reports.
package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Options say how to run a scenario: the user's Spec, and what only this process needs.
type Options struct {
	Spec
	Player Player         // required, except for VerifyFaults
	Repeat int            // number of this repeat, from 1
	Cache  *servers.Cache // shared by runs; nil means a separate one
	Out    string         // parent of the run's folder
	Replay string         // command that repeats this run; "" means "lockcheck replay" with the run's folder
	// Watch is called with every event of the history, in order, as it is recorded. It must
	// be quick, because the run waits for it. It may be nil.
	Watch func(history.Event)
	// NoMessages leaves the list of messages out of the history, which makes a run faster.
	NoMessages bool
	// GoOnUnsaved returns a run even if the disk is full or its files cannot be written. The caller
	// must then report the run's field Unsaved.
	GoOnUnsaved bool
	// Serve is the client in virtual time; nil means the backend's own.
	Serve stage.Serve
	// Host has the servers, if the run shares them with others; nil means that it has its own.
	Host *Host
}

// Player plays one kind of scenario on a stage.
type Player interface {
	// Faults returns the faults that it may inject, if it chooses them itself. nil means those that the
	// scenario names.
	Faults(*scenarios.Scenario) []scenarios.FaultUse
	Play(context.Context, *stage.Stage, *scenarios.Scenario) error
}

// Run is Play for a run that keeps its folder.
func Run(ctx context.Context, sc *scenarios.Scenario, o Options) (*reports.Run, error) {
	played, err := Play(ctx, sc, o)
	if err != nil {
		return nil, err
	}
	return played.Keep()
}

// Play runs a scenario once and judges it. It returns an error only if there is no run at all, for
// example because a folder cannot be written. A run that fails later has the status error. If ctx ends,
// Play ends the run cleanly, and checks everything recorded. A run in virtual time ignores ctx.
func Play(ctx context.Context, sc *scenarios.Scenario, o Options) (_ *Played, err error) {
	defer func() { err = suggestSpace(err) }()
	if len(o.Faults) > 0 {
		if sc, err = Compose(sc, o.Spec); err != nil {
			return nil, err
		}
	}
	if o.Runtime == VirtualRuntime {
		played, err := playVirtual(sc, o)
		if err != nil && len(sc.Messages) > 0 {
			err = fmt.Errorf("with the faults %v: %w", sc.Messages, err)
		}
		return played, err
	}
	if o.Lines == nil && len(o.Hooks) > 0 && len(o.Client) > 0 {
		o.Lines = hooks.NewLines(o.Hooks)
		defer func() { err = errors.Join(err, o.Lines.Close()) }()
	}
	r, err := newJournal(sc, o)
	if err != nil {
		return nil, err
	}
	if err := r.play(ctx, r.realPlatform()); err != nil {
		return nil, errors.Join(err, r.removeSpare())
	}
	save := r.save
	if r.spare != nil || r.file.err != nil {
		save, err = func() (*reports.Run, error) { return &r.summary, nil }, r.rescue()
	} else {
		err = r.check()
	}
	if err != nil {
		return nil, err
	}
	return r.played(save), nil
}

// play plays the run's story on a platform, and ends the history. It returns an error only if the
// history is incomplete.
func (r *journal) play(ctx context.Context, on stage.Platform) error {
	o, began := r.options, time.Now()
	report, failure := stage.Run(ctx, on, r.config(), func(ctx context.Context, s *stage.Stage) error {
		return o.Player.Play(ctx, s, r.scenario)
	})
	r.summary.Duration, r.summary.Versions = time.Since(began), report.Versions
	maps.Copy(r.summary.Versions, o.Libraries)
	r.summary.AtMessage = cmp.Or(strings.Join(report.AtMessages, " and "), r.summary.AtMessage)
	// If others disturb clients, one that could start may do so again.
	r.summary.Unusable = report.NoClients && o.ExternalClient() && !(o.Outsiders && o.Repeat > 1) || report.NoServers && o.Server != nil
	if advice := o.adviceOnURLs(); report.NoClients && advice != "" {
		failure = fmt.Errorf("%w (%s)", failure, advice)
	}
	r.finish(ctx, failure)
	return r.close()
}
