package learn

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Trace is a request alone, which was held back at each of its calls while the stores were read.
type Trace struct {
	Run
	Stops   []Stop
	Lingers bool // the copy sent a call after its answer
	// Queued is the state before the queued work of a service began. It is nil if there was none.
	Queued *normalize.State `json:",omitempty"`
}

// Stop is the state of the stores just before a call had its effect.
type Stop struct {
	Place  scenarios.Message
	Queued bool `json:",omitempty"` // the call belongs to the queued work
	normalize.State
}

func (o Trace) teach(m *Model) error {
	m.traces, m.Lingers = append(m.traces, o), m.Lingers || o.Lingers
	m.learnRoles(o)
	return m.compareWithFirstTry(o.Run)
}

// isTraced reports whether a trace stops at a call. The second copy has no part in it.
func isTraced(c *servicelog.Call) bool { return c.Copy != Second }

// before returns the stop before a call. ok is false if the trace has no call at that place.
func (o Trace) before(c *servicelog.Call) (_ Stop, ok bool) {
	for _, stop := range slices.Backward(o.Stops) {
		if stop.Place == PlaceOf(c) {
			return stop, true
		}
	}
	return Stop{}, false
}

// learnRoles finds the calls after which a lock or a change appears in the stores, or a lock is gone.
func (m *Model) learnRoles(t Trace) {
	m.Filter.LearnCalls(m.Interpret(t.Calls))
	if m.learnRolesIn(t, false, *cmp.Or(t.Queued, &t.State)); t.Queued != nil {
		m.learnRolesIn(t, true, t.State)
	}
}

// learnRolesIn is learnRoles for the queued work, or for the other calls. end is the state after them.
func (m *Model) learnRolesIn(t Trace, queued bool, end normalize.State) {
	var calls servicelog.Calls
	var around, middles []normalize.State // before each call; the first also has the end
	for _, c := range m.Interpret(t.Calls).Where(isTraced).ByEffect() {
		if stop, traced := t.before(c); traced && c.HeldUntil != 0 && stop.Queued == queued {
			if calls, around = append(calls, c), append(around, stop.State); queued {
				stop.State = withoutQueued(stop.State, *t.Queued)
			}
			middles = append(middles, stop.State)
		}
	}
	locks := append(m.Filter.LearnLocks(middles, end), 0)
	around = append(around, end)
	rows := make([]int, len(around))
	for i, state := range around {
		rows[i] = len(m.Filter.Rows(state))
	}
	onLocks := func(c *servicelog.Call) bool { return slices.ContainsFunc(c.Objects, m.Filter.IsLockTable) }
	for i, c := range calls {
		if c.Role == servicelog.Commits {
			writes := calls[:i].Beside(c).With(servicelog.Writes)
			c = cmp.Or(writes.Where(onLocks).Last(), writes.Last(), c)
		}
		lease := m.Filter.Lease(around[i])
		expired := lease.Left > 0 && !lease.InRow && lease.Left < around[i+1].Time.Sub(around[i].Time)
		writes := rows[i+1] > rows[i]
		switch {
		case m.Worker.Queue != nil && locks[i+1] != locks[i] && c.Says.Any(fact.Items):
			// A list does not tell a granted claim from a refused one, so the call counts as a write.
			m.roles.learn(t.Calls, c, servicelog.Writes, 0)
		case locks[i+1] > locks[i]:
			m.roles.learn(t.Calls, c, servicelog.Locks, cmp.Or(c.Expiry, m.Filter.Lease(around[i+1]).Left))
		case writes && c.Role != servicelog.Commits && c.Role != servicelog.Locks && !onLocks(c):
			m.roles.learn(t.Calls, c, servicelog.Writes, 0)
		case locks[i+1] < locks[i] && !expired:
			m.roles.learn(t.Calls, c, servicelog.Unlocks, 0)
		case c.Role != servicelog.Locks && onLocks(c) && len(c.Objects) == 1 && !writes:
			m.roles.learn(t.Calls, c, "", 0)
		}
	}
}

// roles has what the data has shown about calls.
type roles map[likeness]lesson

// likeness is the shape of a call. If a request has several calls of that shape, it is also the place of one.
type likeness struct {
	shape, server string
	number        int
}

type lesson struct {
	role    servicelog.Role
	granted servicelog.Gist // the reply that gives the lock
	lease   time.Duration
}

// learn gives a role to all calls like one among those of a request that has succeeded.
func (r roles) learn(all servicelog.Calls, c *servicelog.Call, role servicelog.Role, lease time.Duration) {
	key := likeness{shape: c.Shape}
	if len(all.Where(func(other *servicelog.Call) bool { return other.Shape == c.Shape && other.Server == c.Server })) > 1 {
		key = likeness{c.Shape, c.Server, c.Number}
	}
	r[key] = lesson{role, c.Gist(), lease}
}

// WithRole returns a call with the role that its facts and the data show.
func (m *Model) WithRole(c servicelog.Call) *servicelog.Call {
	c.Interpret()
	l, known := m.roles[likeness{shape: c.Shape}]
	if !known {
		l, known = m.roles[likeness{c.Shape, c.Server, c.Number}]
	}
	if known {
		c.Role, c.Lease = l.role, l.lease
	}
	if l.role == servicelog.Locks && c.Answered != 0 && c.Gist() != l.granted {
		c.Role, c.Failed = servicelog.Denied, false
	}
	return &c
}

// Interpret returns copies of some calls with their roles, and without the background.
func (m *Model) Interpret(seen servicelog.Calls) (all servicelog.Calls) {
	for _, c := range seen {
		if !c.Background {
			all = append(all, m.WithRole(*c))
		}
	}
	grantAfterWatch(all)
	return all
}

// grantAfterWatch corrects the roles for etcd's mutex. Its waiters write their keys at once, and have the
// lock only when their watch has ended.
func grantAfterWatch(all servicelog.Calls) {
	for _, watch := range all.With(servicelog.Waits) {
		own := all.Of(watch.Copy)
		if lock := own.Before(watch).With(servicelog.Locks).Last(); lock != nil && watch.Protocol == "gRPC" {
			lock.Role = servicelog.Denied
			if next := own.After(watch).With(servicelog.Reads).First(); next != nil {
				next.Role, next.Lease = servicelog.Locks, lock.Lease
			}
		}
	}
}
