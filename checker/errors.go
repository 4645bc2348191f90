package checker

import (
	"encoding/json"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file judges what a client reports after its server has answered with a transient error.

// thrownReleases finds the releases that freed the lock, and reported a failure although the wire shows no error
// that was left to report.
func (cs *claims) thrownReleases(k *lock) (found []window) {
	for n := range k.holds {
		h := &k.holds[n]
		if h.inner || h.mixed {
			continue
		}
		w, lease, failed := cs.firstFailure(k, n)
		if !failed {
			continue
		}
		op := &cs.h.Ops[w.attempt]
		leaseEnd := w.from + lease
		if op.Kind != history.KindRelease || w.to >= leaseEnd || !cs.overcameError(op) {
			continue
		}
		otherFault := slices.ContainsFunc(cs.upsets, func(f fault) bool { return !f.answers && f.from <= w.to })
		takenOver := slices.ContainsFunc(k.holds[n+1:], func(next hold) bool {
			return next.process != h.process && op.Call < next.confirmed && next.confirmed < leaseEnd
		})
		if takenOver && !otherFault {
			w.cause = ReleaseThrows
			found = append(found, w)
		}
	}
	return found
}

// overcameError reports whether an error has hit an operation, and the client has repeated the request with success.
func (cs *claims) overcameError(op *history.Op) bool {
	hit := false // by the last error so far
	for _, e := range cs.h.Other {
		switch {
		case e.Process == history.Nemesis && e.F == record.ServerError && e.Type == history.Invoke:
			hit = op.Call <= e.Time && e.Time <= cs.h.AnsweredAt(op)
		case hit && cs.notes(e, record.OvercameEvent, op.Process):
			return true
		}
	}
	return false
}

// hindered reports whether a fault may have kept a client from renewing in the background between two times.
// One error does not, if the client then gave up and has no way to tell its holder.
func (cs *claims) hindered(process int32, from, to int64) bool {
	if !cs.exposed(process, from, to) {
		return false
	}
	if !cs.moves || cs.can(process, canNotify) || cs.can(process, history.Check) {
		return true
	}
	otherFault := slices.ContainsFunc(cs.upsets, func(f fault) bool { return !f.answers && f.from <= to })
	gaveUp := slices.ContainsFunc(cs.h.Other, func(e history.Event) bool {
		return e.Time >= from && cs.notes(e, record.GaveUpEvent, process)
	})
	return otherFault || !gaveUp
}

// notes reports whether an event of the harness has a name, and has a client as its value.
func (cs *claims) notes(e history.Event, name string, process int32) bool {
	if e.Process != history.Harness || e.F != name {
		return false
	}
	var client string
	return json.Unmarshal(e.Value, &client) == nil && client == cs.processName(process)
}
