package checker

import (
	"fmt"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file words the violations that follow an eviction or the end of a holder's main thread.

func (r *results) tellMishap(v *find.Violation) string {
	holder := v.Seen.Mishap.Client
	switch v.Rule {
	case spec.OutlivesProgram:
		return fmt.Sprintf("%s's main thread had ended, but its process lived on, and %s was still refused the lock at least %s later; the process of %s, which had released its lock, ended with its main thread",
			holder, r.Processes[v.Op.Process], formatMillis(v.To-v.From), v.Seen.Mishap.Control)
	case spec.Recreated:
		return fmt.Sprintf("the entry of %s's lock was deleted from the servers, and its library created it again in the background without telling %[1]s", holder)
	}
	return fmt.Sprintf("the entry of %s's lock was deleted from the servers, and %[1]s's %s still reported success", holder, callNouns[v.Op.Kind])
}

// showGrant adds to a witness the last grant of a mishap's holder.
func (r *results) showGrant(v *find.Violation, w *Witness) {
	var grant *history.Op
	for i := range r.Ops {
		op := &r.Ops[i]
		own := op.Process == v.Seen.Client && op.Kind == history.KindAcquire && r.Keys[op.Key] == v.Seen.Key
		if own && op.Outcome == history.Done && op.Call < v.Span.From {
			grant = op
		}
	}
	if grant != nil {
		w.Events = append(w.Events, operationEvents(grant)...)
	}
}
