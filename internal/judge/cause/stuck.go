package cause

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
)

// This file has the flaws that keep clients from getting a free lock.

const (
	expireAtOnce   = "Set the expiry in the same command that creates the lock, as in SET with NX and PX."
	rightUnit      = "Give the lease in the unit that the command expects."
	sameConnection = "Lock and unlock on one connection, and keep it out of the pool in between."
	unlockEach     = "Do not lock again to renew or to check: the server counts, and needs one unlock for each lock."
	cancelWait     = "When a wait times out, close its connection, or cancel it on the server and unlock afterwards: the grant may come before the cancellation."
	expireWaiters  = "Give each place in the queue an expiry, and skip the places that have expired."
	wideNames      = "Give different keys different locks: use the whole key, or a hash of at least 64 bits."
	resendScript   = "After NOSCRIPT, send the text of the script again. A server forgets its scripts when it restarts or fails over."
	reconnect      = "After an error, open a new connection."
	idempotent     = "Make the acquire idempotent, for example with an id for each attempt: a request that timed out may have taken effect."
	insertAgain    = "Remember that the lock's row exists only after a committed insert or a duplicate key, and not after any other error."
)

// noExpiry applies if the last grant had no expiry, and nothing gave it one or removed it.
func noExpiry(e *evidence) *finding {
	before := e.calls.between(0, e.First)
	took := before.last(did(effect.Takes))
	if !e.stuck() || took == nil || !took.Any(effect.Forever) {
		return nil
	}
	since := before.between(took.at(), e.First).where(took.touches)
	if since.some(did(effect.Extends|effect.Deletes)) || since.some(overwritesWhileRefused) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s's %v created the lock without an expiry.", took.Client, took),
		repair: expireAtOnce, harmful: calls{took}, context: calls{e.refusal()},
	}
}

// overwritesWhileRefused reports whether a refused acquire wrote a key without any condition. Such a key cannot be
// the lock, because the write would have taken it.
func overwritesWhileRefused(c *call) bool {
	refused := c.in(history.KindAcquire) && c.op.Outcome == history.Failed
	return refused && c.Any(effect.Takes) && !c.Any(effect.Guarded|effect.Script)
}

// longLease applies if the last grant asked for far more time than the client was told to.
func longLease(e *evidence) *finding {
	took := e.calls.between(0, e.First).last(did(effect.Takes | effect.Extends))
	if !e.stuck() || took == nil || !took.HasLease || e.lease() == 0 || int64(took.Lease) < 50*e.lease() {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s's %v set a lease of %v instead of %s.", took.Client, took, took.Lease, millis(e.lease())),
		repair: rightUnit, harmful: calls{took},
	}
}

// extendedByLoser applies if each refused acquire sets the expiry again.
func extendedByLoser(e *evidence) *finding {
	if !e.stuck() || len(e.witnessed) == 0 {
		return nil
	}
	extended := e.during(e.witnessed[len(e.witnessed)-1]).last(func(c *call) bool { return c.Does == effect.Extends && c.Outcome == effect.Yes })
	if extended == nil || extended.key != e.key || !extended.touches(cmp.Or(e.refusal(), extended)) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s's %v extended the lock although its acquire was refused.", extended.Client, extended),
		repair: expireAtOnce, harmful: calls{extended},
	}
}

// sessionCalls returns the last call that took a lock of a session, and the later unlocks of its process.
func (e *evidence) sessionCalls() (took *call, unlocks calls) {
	before := e.calls.between(0, e.First).where(does(effect.Session))
	if took = before.last(did(effect.Takes)); took == nil || !e.stuck() {
		return nil, nil
	}
	return took, before.of(took.Node).between(took.at(), e.First).where(does(effect.Deletes))
}

// unlockedElsewhere applies if a client locked in one database session and unlocked in another.
func unlockedElsewhere(e *evidence) *finding {
	took, unlocks := e.sessionCalls()
	if len(unlocks) == 0 || unlocks.some(func(c *call) bool { return c.Connection == took.Connection || c.Outcome != effect.No }) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s sent %v on another connection than the one that held the lock.", took.Client, unlocks[0]),
		repair: sameConnection, harmful: unlocks[:1], context: calls{took},
	}
}

// lockedTwice applies if a database session took its advisory lock twice, and released it only once.
func lockedTwice(e *evidence) *finding {
	took, unlocks := e.sessionCalls()
	if !unlocks.some(did(effect.Deletes)) || took.in(history.KindAcquire) {
		return nil
	}
	session := e.calls.between(0, e.First).where(func(c *call) bool { return c.Connection == took.Connection && c.Any(effect.Session) })
	locks, freed := session.where(did(effect.Takes)), session.where(did(effect.Deletes))
	if len(locks) <= len(freed) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s sent %v again while it held the lock, and its release undid only one of the two.", took.Client, took),
		repair: unlockEach, harmful: calls{took}, context: calls{locks[len(locks)-2], unlocks[0]},
	}
}

// waitWentOn applies if the server granted a request after its client had given up.
func waitWentOn(e *evidence) *finding {
	took, unlocks := e.sessionCalls()
	if took == nil || len(unlocks) > 0 || !took.in(history.KindAcquire) || took.op.Outcome != history.Failed || took.Answered <= took.op.Ret {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s gave up waiting, but its %v went on and got the lock.", took.Client, took),
		repair: cancelWait, harmful: calls{took},
	}
}

// deadWaiter applies if a client died in the queue, and the queue has no times.
func deadWaiter(e *evidence) *finding {
	if !e.stuck() {
		return nil
	}
	for _, c := range slices.Backward(e.calls.between(0, e.First).where(does(effect.Queues))) {
		death := e.fault(c.Sent, e.First, e.on(c.Client, "kill"))
		if death != nil && c.in(history.KindAcquire) && c.op.Outcome != history.Done && !c.Any(effect.Extends) && c.Answered != 0 &&
			!e.calls.of(c.Node).between(c.at(), death.From).some(does(effect.Deletes|effect.Takes)) {
			return &finding{cause: fmt.Sprintf("%s died after its %v had put it in the queue.", c.Client, c), repair: expireWaiters, harmful: calls{c}}
		}
	}
	return nil
}

// namesCollide applies if, without any fault, the servers refused a key that nobody had taken, while another was held.
func namesCollide(e *evidence) *finding {
	refused := e.refusal()
	if !e.stuck() || refused == nil || refused.Outcome != effect.No || e.fault(0, e.First, anyFault) != nil {
		return nil
	}
	if e.calls.between(0, e.First).some(func(c *call) bool { return c.Any(effect.Takes) && !c.refused() }) {
		return nil
	}
	other := e.all.between(0, refused.at()).last(func(c *call) bool {
		freed := func(x *call) bool { return x.key == c.key && x.in(history.KindRelease) }
		return did(effect.Takes)(c) && c.key >= 0 && c.touches(refused) && !e.all.of(c.Node).between(c.at(), refused.at()).some(freed)
	})
	if other == nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("The server refused %s's %v for %q, which nobody had taken, while %s held %q.", refused.Client, refused, e.h.Keys[e.key], other.Client, e.h.Keys[other.key]),
		repair: wideNames, harmful: calls{refused},
	}
}

// scriptForgotten applies if the acquires end with the server's answer that it does not know a script.
func scriptForgotten(e *evidence) *finding {
	if e.Cause != checker.EndlessErrors || len(e.witnessed) == 0 {
		return nil
	}
	sent := e.during(e.witnessed[len(e.witnessed)-1])
	if len(sent) == 0 || sent[len(sent)-1].Answer != "NOSCRIPT" {
		return nil
	}
	last := sent[len(sent)-1]
	return &finding{
		cause:  fmt.Sprintf("The server answered %s's %v with NOSCRIPT each time, and %[1]s never sent the script again.", last.Client, last),
		repair: resendScript, harmful: calls{last},
	}
}

// neverReconnects applies if, after a fault, the acquires end in errors without any request.
func neverReconnects(e *evidence) *finding {
	if e.Cause != checker.EndlessErrors || len(e.witnessed) == 0 || len(e.all) == 0 {
		return nil
	}
	client := e.name(e.witnessed[len(e.witnessed)-1])
	broke := e.fault(0, e.First, anyFault)
	if broke == nil || broke.To > e.First || len(e.all.of(e.node(client))) == 0 || len(e.all.of(e.node(client)).between(broke.To, e.First)) > 0 {
		return nil
	}
	return &finding{cause: fmt.Sprintf("%s sent no request after the %s.", client, broke.Kind), repair: reconnect}
}

// acquiredTwice applies if the last grant came from a request that its client had sent twice, the server carried out
// both, and one release did not free the lock.
func acquiredTwice(e *evidence) *finding {
	if !e.causeIs(checker.StillTaken) {
		return nil
	}
	grants := e.ops(is(history.KindAcquire, history.Done))
	if len(grants) == 0 {
		return nil
	}
	grant := grants[len(grants)-1]
	sent := e.during(grant)
	again := sent.last(did(effect.Takes | effect.Extends))
	if again == nil || e.fault(grant.Call, grant.Ret, e.on(e.name(grant))) == nil {
		return nil
	}
	first := sent.first(func(c *call) bool { return c.Server == again.Server && c.sameBytes(again) && c.Outcome == effect.Yes })
	if first == nil || first == again {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s had no response to its %v, and sent it again. The server carried out both, and the lock stayed taken after the release.", first.Client, first),
		repair: idempotent, harmful: calls{again}, context: calls{first},
	}
}

// neverInsertsAgain applies if a fault hit the acquire that tried to create the lock's row, and all later acquires of
// that client only tried to update the row.
func neverInsertsAgain(e *evidence) *finding {
	refused := e.refusal()
	if e.Cause != checker.NotRecovered || refused == nil || !refused.Any(effect.Updates) {
		return nil
	}
	insert := e.calls.of(refused.Node).between(0, e.First).last(func(c *call) bool { return c.Any(effect.Takes) && c.Text != refused.Text })
	triedToCreate := insert != nil && !insert.Any(effect.Updates) && insert.in(history.KindAcquire)
	if !triedToCreate || e.fault(insert.op.Call, e.end(insert.op), anyFault) == nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("A fault hit the acquire in which %s sent %v. After that, %[1]s only sent %[3]v, which found no row.", insert.Client, insert, refused),
		repair: insertAgain, harmful: calls{refused}, context: calls{insert},
	}
}
