package scenario

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/scenarios"
)

// CheckAdapter is the part of a test that makes the quick checks of protocol-check on the user's client,
// once for each backend: one client takes a lock and does each operation that the cases ask for. A run that
// shows a mistake is the test's only finding. It leaves everything about the lock itself to the cases.
func CheckAdapter(ctx context.Context, t *explore.Test) error {
	cases, checked := slices.Clone(t.Cases), map[string]bool{}
	for _, lock := range t.Subjects {
		cases = append(cases, explore.Case{Scenario: moves.Opening(), Spec: lock})
	}
	for _, c := range cases {
		if !c.Spec.ExternalClient() || checked[c.Spec.Backend.Name] {
			continue
		}
		checked[c.Spec.Backend.Name], c.Spec.Faults = true, nil
		sc, err := adapterCheck(cases)
		if err != nil {
			return err
		}
		trial, err := t.Once(ctx, explore.Case{Scenario: sc, Spec: c.Spec, Player: player.Player{}, Generated: true}, nil, nil)
		if trial != nil && ctx.Err() == nil && (trial.Run.Unusable || verdict.WrongSetUp(trial.Run)) {
			t.Result.Cut, trial.Judgement = true, explore.Judgement{Word: string(trial.Run.Status)}
			return t.Found(trial)
		}
		if err := errors.Join(err, trial.Discard()); err != nil {
			return err
		}
	}
	return nil
}

// adapterCheck returns the scenario of CheckAdapter. Its client, its lock and its lease are
// taken from the cases, because the user's program may know no others.
func adapterCheck(cases []explore.Case) (*scenarios.Scenario, error) {
	first := cases[0].Scenario
	name := first.Clients[0]
	longest := slices.MaxFunc(cases, func(a, b explore.Case) int { return cmp.Compare(a.Scenario.TTL.Time, b.Scenario.TTL.Time) })
	text := fmt.Appendf(nil, "name: protocol-check\nsummary: One client does each operation, without faults\nclients: [%q]\nkey: %q\nttl: %s\nsteps:\n",
		name, first.Key, longest.Scenario.TTL)
	// Each operation has a grant of its own, so that a slow one does not use up the next one's lease.
	for _, operation := range []string{history.Release, history.Check, history.Renew, history.Write, history.Read} {
		if operation != history.Release && !slices.ContainsFunc(cases, func(c explore.Case) bool { return c.Scenario.AsksFor(operation) }) {
			continue
		}
		text = fmt.Appendf(text, "  - {client: %q, do: acquire, within: 3s}\n", name)
		for _, do := range slices.Compact([]string{operation, history.Release}) {
			text = fmt.Appendf(text, "  - {client: %q, do: %s}\n", name, do)
		}
	}
	return scenarios.Parse("protocol-check", text)
}
