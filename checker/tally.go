package checker

// tally has the sums that the verdicts need of all locks, including those that break no property.
type tally struct {
	leases   bool // some hold has a lease
	tokens   int  // grants with a token
	accepted int  // writes that the resource accepted
	traced   int  // accepted writes with a known grant or token
	writes   int  // confirmed writes with a token; they count only if the resource has no record
	strays   int  // releases by processes that did not hold the lock
	waited   bool // some acquire found its lock taken
}

// add counts a lock whose holds were judged.
func (t *tally) add(k *lock, j *judged) {
	t.leases = t.leases || k.leases
	t.tokens += k.tokens
	t.accepted += j.fence.accepted
	t.traced += j.fence.judged
	t.writes += j.observedJudged
	t.strays += j.release.tested
	t.waited = t.waited || j.liveness.tested > 0
}

// addCleared counts a lock that the quick check has cleared.
func (t *tally) addCleared(l *quickResult) {
	t.leases = t.leases || l.leases
	t.tokens += int(l.tokens)
	t.accepted += int(l.writes)
	t.traced += int(l.writes)
	t.writes += int(l.writes)
	t.waited = t.waited || l.contended
}
