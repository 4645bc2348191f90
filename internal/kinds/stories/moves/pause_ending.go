package moves

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file lets the harm of a race show: a waiter that sleeps on, or a lock that nobody renews.

// awaitCalls waits for all clients that do not wait for the lock.
func (r *race) awaitCalls() {
	for i, m := range r.cast {
		if !slices.Contains(r.waiters, i) && !r.await(i, 0) {
			r.fail(record.Inconclusive(fmt.Errorf("%s did not answer within %v, although no thread was paused", m.name, answerTimeout+r.callLimit)))
		}
	}
}

// serveWaiters passes the lock on until nobody waits for it.
func (r *race) serveWaiters() {
	hasAnswer := func(i int) bool { return r.cast[i].open == nil }
	within := r.leases(longWait) + r.patience() + r.callLimit
	end := time.Now().Add(within)
	for r.awaitCalls(); !r.stopped(); r.awaitCalls() {
		r.collect()
		r.waiters = slices.DeleteFunc(r.waiters, hasAnswer)
		if len(r.waiters) == 0 {
			return
		}
		if time.Now().After(end) {
			r.failWaiter(r.waiters[0], within)
		}
		for i := range r.cast {
			r.releaseIt(i)
		}
		r.idle(r.briefly(tryPause/4), r.lastWork(r.waiters[0]))
	}
}

// keepLocks lets the threads of the subject's process keep their locks until they must have been renewed, while
// the outsider asks for them. The wait ends early if the servers show that the renewals go on.
func (r *race) keepLocks() {
	const longestHold = 2 // leases, because a timer that is set may renew once more
	r.probe()
	var holders []int
	var gauges []*renewalCount
	for i, m := range r.cast {
		if i != subject && !m.isThread {
			continue
		}
		for _, key := range m.others {
			holders = append(holders, i)
			gauges = append(gauges, r.countRenewals(i, key))
		}
	}
	renews := r.Can(client.CanKeep) && r.Can(client.CanLease)
	began := time.Now()
	for renews && time.Since(began) < r.leases(longestHold) && !r.stopped() {
		gauges = slices.DeleteFunc(gauges, (*renewalCount).goesOn)
		if len(gauges) == 0 {
			break
		}
		r.idle(r.leases(readingPause), nil)
	}
	if renews && len(gauges) > 0 {
		r.probe()
	}
	for _, i := range slices.Compact(holders) {
		if r.Can(client.CanCheck) {
			r.ask(i, history.Check, r.cast[i].others[0], ignore)
		}
	}
}

// renewalCount counts how often the servers show a new expiry of a lock.
type renewalCount struct {
	gauge    *gauge // nil if the servers show no expiry
	began    time.Time
	latest   time.Time // that the expiry can be
	renewals int
}

func (r *race) countRenewals(i int, key string) *renewalCount {
	c := &renewalCount{began: time.Now()}
	if r.Can(client.CanKeep) {
		c.gauge = r.gaugeFor(i, key)
	}
	if c.gauge != nil {
		c.latest = c.gauge.expiry().Latest
	}
	return c
}

// goesOn looks at the servers, and reports whether they show a renewal that no timer from before the race explains:
// it is at least the second, and has come after half a lease.
func (c *renewalCount) goesOn() bool {
	if c.gauge == nil {
		return false
	}
	expiry := c.gauge.expiry()
	if !expiry.Earliest.After(c.latest) {
		return false
	}
	c.latest = expiry.Latest
	c.renewals++
	return c.renewals >= 2 && time.Since(c.began) > c.gauge.lease/2
}
