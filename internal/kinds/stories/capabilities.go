package stories

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
)

// learnt returns the lock that the trace of the opening shows. A lock that outlives its lease
// counts as one with keepalive. If it never expires instead, the death of a holder shows that.
func learnt(t *moves.Trace) moves.Lock {
	l := t.Lock
	if t.Outlived && !slices.Contains(l.Can, client.CanKeep) {
		l.Assumed = []string{client.CanKeep}
		l.Can = slices.Concat(l.Can, l.Assumed)
	}
	return l
}

// undeclared returns the capabilities that would add moves or checks, and that the lock lacks.
func undeclared(l moves.Lock) []string {
	can := func(capability string) bool { return slices.Contains(l.Can, capability) }
	all := []string{client.CanRenew, client.CanCheck, client.CanActors, client.CanReentrant, client.CanShutDown, client.CanSurvive, client.CanCancel, client.CanBlock, client.CanConfirm}
	if !can(client.CanShare) && !can(client.CanCount) { // a lock has at most one of them
		all = append(all, client.CanShare, client.CanCount)
	}
	return slices.DeleteFunc(all, can)
}
