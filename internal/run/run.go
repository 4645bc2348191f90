// Package run makes one run, with its Spec and its folder. It sets up a stage, plays a story on
// it, asks for the verdict, and writes the reports.
package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Options say how to run a scenario: the user's Spec, and what only this process needs.
type Options struct {
	Spec
	Repeat int            // number of this repeat, from 1
	Cache  *servers.Cache // shared by runs; nil means a separate one
	Out    string         // parent of the run's folder
	Replay string         // command that repeats this run; "" means "lockcheck replay" with the run's folder
	// Watch is called with every event of the history, in order, as it is recorded. It must
	// be quick, because the run waits for it. It may be nil.
	Watch func(history.Event)
	// Keep lists the statuses of the runs that keep a folder; nil means all. Other runs have no Dir.
	Keep []reports.Status
	// NoMessages leaves the list of messages out of the history, which makes a run faster.
	NoMessages bool
	// GoOnUnsaved returns a run even if the disk is full or its files cannot be written. The caller
	// must then report the run's field Unsaved.
	GoOnUnsaved bool
	// Serve is the client in virtual time; nil means the backend's own.
	Serve stage.Serve
}

func (o Options) keeps(r *reports.Run) bool {
	return o.Keep == nil || slices.Contains(o.Keep, r.Status)
}

// Run runs a scenario once and returns the result. It returns an error only if there is no
// run at all, for example because a folder cannot be written. A run that fails later is
// returned with status error. If ctx ends, Run ends the run cleanly, and keeps and checks
// everything recorded. A run in virtual time ignores ctx.
func Run(ctx context.Context, sc *scenarios.Scenario, o Options) (r *reports.Run, err error) {
	defer func() {
		if err == nil && r.Unsaved != nil && !o.GoOnUnsaved {
			r, err = nil, r.Unsaved
		} else {
			err = suggestSpace(err)
		}
	}()
	if len(o.Faults) > 0 {
		if sc, err = Compose(sc, o.Spec); err != nil {
			return nil, err
		}
	}
	if o.Runtime == VirtualRuntime {
		r, err = runVirtual(sc, o)
		if err != nil && len(sc.Messages) > 0 {
			err = fmt.Errorf("with the faults %v: %w", sc.Messages, err)
		}
		return r, err
	}
	journal, err := newJournal(sc, o)
	if err != nil {
		return nil, err
	}
	if err := journal.play(ctx, journal.realPlatform()); err != nil {
		return nil, errors.Join(err, journal.removeSpare())
	}
	if journal.spare != nil || journal.file.err != nil {
		return journal.rescue(o)
	}
	return conclude(&journal.summary, o)
}

// play plays the run's story on a platform, and ends the history. It returns an error only if the
// history is incomplete.
func (r *journal) play(ctx context.Context, on stage.Platform) error {
	o, began := r.options, time.Now()
	report, failure := stage.Run(ctx, on, r.config(), func(ctx context.Context, s *stage.Stage) error {
		if o.Program != nil {
			return copies.Play(ctx, s, o.Program, r.summary.Dir, o.Seed)
		}
		if len(r.scenario.Moves) > 0 {
			return moves.Play(ctx, s, r.scenario)
		}
		in := player.Setting{Stage: s, Scenario: r.scenario, Lease: o.TTL, Bound: boundOf(r.scenario, o), Seed: o.Seed, Events: r.events}
		for _, a := range s.Actors() {
			in.Actors = append(in.Actors, a)
		}
		return player.Play(ctx, in)
	})
	r.summary.Duration, r.summary.Versions = time.Since(began), report.Versions
	maps.Copy(r.summary.Versions, o.Libraries)
	r.summary.AtMessage = cmp.Or(strings.Join(report.AtMessages, " and "), r.summary.AtMessage)
	// If others disturb clients, one that could start may do so again.
	r.summary.Unusable = report.NoActors && o.ExternalClient() && !(o.Outsiders && o.Repeat > 1) || report.NoServers && o.Server != nil
	if advice := o.adviceOnURLs(); report.NoActors && advice != "" {
		failure = fmt.Errorf("%w (%s)", failure, advice)
	}
	r.finish(ctx, failure)
	return r.close()
}
