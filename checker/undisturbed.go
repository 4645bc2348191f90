package checker

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file has the verdicts on what an undisturbed client may expect.

const notWatched = "lockcheck did not watch this run"

// undisturbed returns the verdict on a property. If nothing violates it, held says what was tested, or is "" for nothing.
func (r *results) undisturbed(name, held, untested string) Property {
	version := "1"
	if name == Holding {
		version = "2"
	}
	p := Property{Name: name, Convention: r.options.convention(name, version)}
	best := choice{property: name, options: &r.options}
	r.weigh(r.clients, &p, &best)
	for _, k := range r.locks {
		r.weigh(k.outcomes, &p, &best)
	}
	switch {
	case best.made:
	case !r.Watched:
		p.decide(NotApplicable, notWatched)
	case held == "":
		p.decide(NotApplicable, untested)
	default:
		p.decide(Held, held)
	}
	return p
}

// weigh counts the outcomes that violate a property, and describes one if it is the best choice so far.
func (r *results) weigh(outcomes []excuse.Outcome, p *Property, best *choice) {
	for i := range outcomes {
		o := &outcomes[i]
		if o.Excuse != "" || o.Rule.Property() != p.Name {
			continue
		}
		p.Count++
		if best.takes(o.Span.To, r.causeOf(&o.Violation)) {
			r.describeBreach(&o.Violation).describe(p)
		}
	}
}

// someCall reports whether a watched run has an operation that meets a condition.
func (r *results) someCall(condition func(*history.Op) bool) bool {
	for i := 0; r.Watched && i < len(r.Ops); i++ {
		if condition(&r.Ops[i]) {
			return true
		}
	}
	return false
}

func (r *results) countObservations(condition func(*evidence.Observation) bool) (n int) {
	for _, o := range r.Observations() {
		if condition(o) {
			n++
		}
	}
	return n
}

func (r *results) waitVerdict() Property {
	held := ""
	if r.tested.Waited && r.someCall(func(op *history.Op) bool { return r.WaitedUntil(op) > op.Call }) {
		held = "no undisturbed wait ended long before or after its time"
	}
	return r.undisturbed(Wait, held, "the history has no wait with a stated limit")
}

func (r *results) holdVerdict() Property {
	held := ""
	if r.tested.Held {
		held = "no undisturbed holder was told of a loss"
	}
	if n := r.countObservations(func(o *evidence.Observation) bool { return o.Lease != nil }); n > 0 {
		held += fmt.Sprintf(", and %s read from the server", plural(n, "lease was", "leases were"))
	}
	return r.undisturbed(Holding, held, "no lock was granted in this history")
}

func (r *results) errorsVerdict() Property {
	held := ""
	if r.tested.Held {
		held = "no undisturbed client reported an exception"
	}
	return r.undisturbed(Errors, held, "no lock was granted in this history")
}

func (r *results) leaksVerdict() Property {
	held := ""
	levelledOff := func(o *evidence.Observation) bool {
		return o.Usage != nil && len(o.Usage.Rounds) > 1 && !slices.ContainsFunc(evidence.Resources, func(x *evidence.Resource) bool { return spec.Undecided(o.Usage, x) })
	}
	if n := r.countObservations(levelledOff); n > 0 {
		held = "the client levelled off in " + plural(n, "experiment", "experiments")
	}
	return r.undisturbed(Leaks, held, "no experiment measured the growth of a client")
}

// relate says which violations of an undisturbed client only follow from another on the same lock, and the reverse.
func relate(all []Property) {
	report := Report{Properties: all}
	liveness := report.Property(Liveness)
	for _, name := range []string{Wait, Holding, Errors} {
		p := report.Property(name)
		switch {
		case p.Verdict != Violated:
		case p.explains(liveness):
			liveness.FollowsFrom = name
		case name == Errors && p.Cause != Exception: // a type can be accepted by itself, so nothing else may stand for it
		default:
			p.FollowsFrom = report.firstOn(p.Witness.Key, Release, Lease, Mutex, Liveness)
		}
	}
}

// explains reports whether a violation says more exactly what a violation of Liveness shows.
func (p *Property) explains(liveness *Property) bool {
	if liveness.Verdict != Violated || liveness.Witness.Key != p.Witness.Key {
		return false
	}
	if p.Cause == LongLease {
		return liveness.Cause == NeverFreed || liveness.Cause == FreedLate
	}
	typed := p.Kind() == Exception && p.Cause != Exception
	return typed && liveness.Cause == HolderRefused && liveness.First == p.First
}

// firstOn returns the first of some properties that is violated on a lock and has no excuse, or "".
func (r *Report) firstOn(key string, names ...string) string {
	for _, name := range names {
		p := r.Property(name)
		stands := p.Verdict == Violated && !p.Unnoticeable && !OfUndisturbed(p.FollowsFrom)
		if stands && p.Witness != nil && p.Witness.Key == key {
			return name
		}
	}
	return ""
}
