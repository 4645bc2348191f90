package learn

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// roles holds the roles that the data has revealed. For example, the protocol only says that a SET writes.
// If its key is gone again when the request ends, the SET takes a lock.
type roles map[roleKey]learntRole

// roleKey identifies calls by their shape. server and number are set only if a request sends that shape several times.
type roleKey struct {
	shape, server string
	number        int
}

type learntRole struct {
	role    servicelog.Role
	granted servicelog.Gist // the reply that grants the lock
	lease   time.Duration
}

// learn gives role to each future call like c. The list all has the calls of the successful request that sent c.
func (r roles) learn(all servicelog.Calls, c *servicelog.Call, role servicelog.Role, lease time.Duration) {
	key := roleKey{shape: c.Shape}
	alike := all.Where(func(other *servicelog.Call) bool { return other.Shape == c.Shape && other.Server == c.Server })
	if len(alike) > 1 {
		key = roleKey{shape: c.Shape, server: c.Server, number: c.Number}
	}
	r[key] = learntRole{role: role, granted: c.Gist(), lease: lease}
}

// apply returns c with its role. A learnt role overrides the role that the protocol suggests.
func (r roles) apply(c servicelog.Call) *servicelog.Call {
	c.Interpret()
	learnt, known := r[roleKey{shape: c.Shape}]
	if !known {
		learnt, known = r[roleKey{shape: c.Shape, server: c.Server, number: c.Number}]
	}
	if known {
		c.Role = learnt.role
		c.Lease = learnt.lease
	}
	if learnt.role == servicelog.Locks && c.Answered != 0 && c.Gist() != learnt.granted {
		c.Role = servicelog.Denied
		c.Failed = false
	}
	return &c
}

// interpret returns clones of calls with their roles set. It leaves out the background calls.
func (r roles) interpret(calls servicelog.Calls) (all servicelog.Calls) {
	for _, c := range calls {
		if !c.Background {
			all = append(all, r.apply(*c))
		}
	}
	grantAfterWatch(all)
	return all
}

// grantAfterWatch corrects the roles for etcd's mutex. A waiter writes its key at once, but has the lock only
// when its watch has ended. So the roles "locks, waits, reads" become "denied, waits, locks".
func grantAfterWatch(all servicelog.Calls) {
	for _, watch := range all.With(servicelog.Waits) {
		if watch.Protocol != "gRPC" {
			continue
		}
		own := all.Of(watch.Copy)
		lock := own.Before(watch).With(servicelog.Locks).Last()
		if lock == nil {
			continue
		}
		lock.Role = servicelog.Denied
		if next := own.After(watch).With(servicelog.Reads).First(); next != nil {
			next.Role = servicelog.Locks
			next.Lease = lock.Lease
		}
	}
}
