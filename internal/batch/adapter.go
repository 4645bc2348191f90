package batch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// CheckAdapter makes the quick checks of protocol-check on the user's client, once for each
// backend: one client takes a lock and does each operation that the cases ask for. It returns
// the run that shows a mistake, or nil. It leaves everything about the lock itself to the cases.
func (p Plan) CheckAdapter(ctx context.Context) (wrong *reports.Run, err error) {
	var checks []Case
	for _, c := range p.Cases {
		sameBackend := func(other Case) bool { return other.Spec.Backend.Name == c.Spec.Backend.Name }
		if !c.Spec.ExternalClient() || slices.ContainsFunc(checks, sameBackend) {
			continue
		}
		if c.Scenario, err = adapterCheck(p.Cases); err != nil {
			return nil, err
		}
		c.Spec.Faults = nil
		checks = append(checks, c)
	}
	var removed error
	quick := Plan{Cases: checks, Repeat: 1, Parallel: 1, Out: p.Out, Cache: p.Cache, Expect: Gate{}, GoOnUnsaved: p.GoOnUnsaved}
	_, err = quick.Run(ctx, func(_ Case, r *reports.Run, _ Judgement) {
		if wrong == nil && ctx.Err() == nil && (r.Unusable || verdict.WrongSetUp(r)) {
			wrong = r
			return
		}
		removed = errors.Join(removed, os.RemoveAll(r.Dir))
	})
	return wrong, errors.Join(err, removed)
}

// adapterCheck returns the scenario of CheckAdapter. Its client, its lock and its lease are
// taken from the cases, because the user's program may know no others.
func adapterCheck(cases []Case) (*scenarios.Scenario, error) {
	first := cases[0].Scenario
	name := first.Clients[0]
	longest := slices.MaxFunc(cases, func(a, b Case) int { return cmp.Compare(a.Scenario.TTL.Time, b.Scenario.TTL.Time) })
	text := fmt.Appendf(nil, "name: protocol-check\nsummary: One client does each operation, without faults\nclients: [%q]\nkey: %q\nttl: %s\nsteps:\n",
		name, first.Key, longest.Scenario.TTL)
	// Each operation has a grant of its own, so that a slow one does not use up the next one's lease.
	for _, operation := range []string{history.Release, history.Check, history.Renew, history.Write, history.Read} {
		if operation != history.Release && !slices.ContainsFunc(cases, func(c Case) bool { return c.Scenario.AsksFor(operation) }) {
			continue
		}
		text = fmt.Appendf(text, "  - {client: %q, do: acquire, within: 3s}\n", name)
		for _, do := range slices.Compact([]string{operation, history.Release}) {
			text = fmt.Appendf(text, "  - {client: %q, do: %s}\n", name, do)
		}
	}
	return scenarios.Parse("protocol-check", text)
}
