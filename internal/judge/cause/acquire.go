package cause

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
)

// This file has the flaws in how a lock is taken.

const (
	onlyOnYes     = "Report a grant only if the server's response says so. Treat an error, a timeout and a refusal as not granted, and release what an unanswered request may have taken."
	readOwner     = "Read the owner back before you report a grant, or connect without CLIENT_FOUND_ROWS: with that flag, the count includes a row that did not change."
	needMajority  = "Require a yes from more than half of all servers, and count a server that does not answer as a no."
	sameName      = "Derive the name or number of the lock from its key alone, in the same way in every process."
	takeIfFree    = "Take the lock only if nobody has it, in one atomic step on the server: SET with NX, a unique key, a WHERE clause, a transaction that compares."
	takeAtOnce    = "Check and write in one atomic step on the server, because another client can come between two requests: SET with NX, a script, or a condition in the statement."
	randomValue   = "Give each grant a new random value, so that no client can take the lock of another grant for its own."
	ownerPerGrant = "Let the lock name the thread or the grant as its owner, and not only the process."
	exclusive     = "Take the lock in its exclusive mode."
	keepOpen      = "Keep the transaction open until the work is done, or use a lock that belongs to the session."
	fullLease     = "Ask the server for the whole lease that you report: check the unit, and round up."
	ownExpiry     = "Give each holder its own expiry, for example as the score in a sorted set."
	renewWaiting  = "Renew the lease while the client waits, and confirm that it still exists before you report the grant."
)

// grantedWithoutAnswer applies if a client reported a grant although a fault kept the answer from it.
func grantedWithoutAnswer(e *evidence) *finding {
	for _, h := range e.holds {
		lost := e.fault(h.op.Call, h.op.Ret, e.on(h.Process, "reset", "partition"))
		if lost == nil || h.op.Kind != history.KindAcquire || len(e.all) == 0 || lost.Kind == "partition" && lost.To < h.op.Ret {
			continue
		}
		// Only a fault at a message is certain to come between an answer and the client.
		arrived := func(c *call) bool {
			held := (e.header.Moves || e.header.Messages) && c == h.sent[len(h.sent)-1] && c.Answered <= lost.From
			return c.Answered != 0 && c.Answered <= h.op.Ret && c.Outcome != effect.Error && !held
		}
		asked := h.sent.where(func(c *call) bool { return c.Does != 0 })
		if asked.some(arrived) || e.holdsAt(h.Process, h.op.Call) {
			continue
		}
		if len(asked) == 0 {
			return &finding{cause: h.Process + " reported a grant although no request of it reached a server.", repair: onlyOnYes}
		}
		last := asked[len(asked)-1]
		return &finding{cause: fmt.Sprintf("%s got no response to %v, and reported a grant.", h.Process, last), repair: onlyOnYes, harmful: calls{last}}
	}
	return nil
}

// grantedByMinority applies if a client that asks several servers was content with half of them, or fewer.
func grantedByMinority(e *evidence) *finding {
	writes := e.all.where(func(c *call) bool { return c.Any(effect.Takes) && c.Outcome != effect.Error && !c.AnyServer })
	spread := e.ops(func(op *history.Op) bool {
		return len(writes.where(func(c *call) bool { return c.op == op }).lastByServer()) > 1
	})
	servers := len(writes.lastByServer())
	if _, _, ok := e.overlap(); !ok || len(spread) == 0 || servers < 3 {
		return nil
	}
	for _, h := range slices.Backward(e.holds) {
		asked := h.sent.where(does(effect.Takes)).lastByServer()
		yes := asked.where(did(effect.Takes))
		if len(yes) > 0 && 2*len(yes) <= servers && !asked.some(func(c *call) bool { return c.Answered != 0 && c.Outcome == effect.Unknown }) {
			return &finding{
				cause:  fmt.Sprintf("%s reported a grant although only %d of %d servers had accepted its %v.", h.Process, len(yes), servers, yes[0]),
				repair: needMajority, harmful: yes, context: asked,
			}
		}
	}
	return nil
}

// differentNames applies if two clients took the same lock under keys that have nothing in common.
func differentNames(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || a.took == nil || b.took == nil || a.Process == b.Process || a.took.Server != b.took.Server || e.shared {
		return nil
	}
	acts := func(c *call) bool { return c.Does != 0 && c.Outcome != effect.Error }
	meets := func(c *call) bool { return acts(c) && b.sent.where(acts).some(c.touches) }
	if a.sent.some(meets) || !a.took.Any(effect.Guarded) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s locked `%s` and %s locked `%s`, although both asked for the same lock.", a.Process, a.took.Keys[0], b.Process, b.took.Keys[0]),
		repair: sameName, harmful: calls{a.took, b.took},
	}
}

// differentNumbers applies if two living connections named different locks to a database. That both got a lock
// does not prove it: behind a pooler, they may be one session.
func differentNumbers(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok || a.took == nil || b.took == nil || !a.took.Any(effect.Session) || a.took.Any(effect.UntilCommit|effect.Shared) || a.took.Server != b.took.Server {
		return nil
	}
	session := e.all.where(func(c *call) bool { return c.Connection == a.took.Connection })
	alive := session.some(func(c *call) bool { return c.Sent > b.took.at() && c.Answered != 0 && c.Outcome != effect.Error })
	unlocked := session.between(a.took.at(), b.took.at()).some(does(effect.Deletes | effect.Opaque))
	mayMeet := a.sent.where(does(effect.Session)).some(func(x *call) bool {
		return b.sent.where(does(effect.Session)).some(func(y *call) bool { return x.Lock == 0 || y.Lock == 0 || x.Lock == y.Lock })
	})
	if !alive || unlocked || mayMeet || !b.took.Any(effect.Session) || a.took.Connection == b.took.Connection {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s and %s sent %v with different arguments, so the server saw two locks.", a.Process, b.Process, b.took),
		repair: sameName, harmful: calls{a.took, b.took},
	}
}

// lockedAsReader applies if both clients took the lock for readers.
func lockedAsReader(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok || a.took == nil || b.took == nil || !a.took.Any(effect.Shared) || !b.took.Any(effect.Shared) {
		return nil
	}
	return &finding{cause: fmt.Sprintf("%s's %v takes a lock that readers share.", b.Process, b.took), repair: exclusive, harmful: calls{a.took, b.took}}
}

// endedWithTransaction applies if a lock of a transaction was taken outside one, or the transaction ended early.
func endedWithTransaction(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok || a.took == nil || !a.took.Any(effect.UntilCommit) {
		return nil
	}
	session := e.all.where(func(c *call) bool { return c.Connection == a.took.Connection })
	if end := session.between(a.took.at(), b.From).first(does(effect.Ends)); end != nil {
		// Without an answer, the connection may have ended first.
		if end.in(history.KindRelease) || end.Answered == 0 || end.Outcome == effect.Error {
			return nil
		}
		return &finding{cause: fmt.Sprintf("%s's %v freed its lock.", a.Process, end), repair: keepOpen, harmful: calls{end}, context: calls{a.took, b.took}}
	}
	// A transaction may have begun before the transcript did, and have ended by a fault.
	last := session.between(0, a.took.at()).last(does(effect.Begins | effect.Ends))
	if last != nil && last.Any(effect.Begins) || last == nil && e.fault(a.op.Call, b.From, anyFault) != nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s sent %v outside a transaction, so the lock ended with that statement.", a.Process, a.took),
		repair: keepOpen, harmful: calls{a.took}, context: calls{b.took},
	}
}

// overwritten applies if an acquire wrote without a condition. It had not looked, or had looked too early.
func overwritten(e *evidence) *finding {
	first, second, ok := e.pair()
	if !ok || e.Name == checker.Token || first.took == nil || second.took == nil || second.op.Kind != history.KindAcquire {
		return nil
	}
	if second.took.at() < first.took.at() {
		first, second = second, first
	}
	write := second.took
	checked := second.sent.where(func(c *call) bool { return c.Any(effect.Reads) || c.Any(effect.Guarded) && !c.Any(effect.Extends) })
	if write.Any(effect.Guarded|effect.Reads) || !write.touches(first.took) || first.Expiry > 0 && first.Expiry < write.Sent ||
		second.sent.some(func(c *call) bool { return c.Any(effect.Opaque) && (len(c.Keys) == 0 || c.touches(write)) }) {
		return nil
	}
	f := &finding{harmful: calls{write}, context: calls{first.took}}
	switch look := checked.last(does(effect.Reads)); {
	case len(checked) == 0:
		f.cause, f.repair = fmt.Sprintf("%s's %v has no condition, and %[1]s never looked whether %[3]s had the lock.", second.Process, write, first.Process), takeIfFree
	case look != nil && look.Sent < write.Sent && look.Sent < first.took.at():
		f.cause = fmt.Sprintf("%s's %v came after %s had taken the lock, which %[1]s's %[4]v had seen free.", second.Process, write, first.Process, look)
		f.repair, f.context = takeAtOnce, append(f.context, look)
	default:
		return nil
	}
	return f
}

// mistookForOwn applies if a refused client read the lock, and found the value that all clients use.
func mistookForOwn(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok {
		return nil
	}
	asked := b.sent.last(does(effect.Takes))
	if !a.sameValue(asked) || asked.Outcome != effect.No {
		return nil
	}
	look := b.sent.between(asked.at(), b.From).first(does(effect.Reads))
	if look == nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s and %s use the same value, so %[2]s's %[3]v took the lock of %[1]s for its own.", a.Process, b.Process, look),
		repair: randomValue, harmful: calls{look}, context: calls{a.took, asked},
	}
}

// trustedCount applies if a client was let in during another's lease, by a count of rows that cannot tell a grant
// from a refusal.
func trustedCount(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok || !e.causeIs(checker.GrantedTwice, checker.TwoHolders) || e.fault(0, b.From, e.onServers) != nil {
		return nil
	}
	last := b.sent.last(does(effect.Takes | effect.Reads | effect.Opaque))
	if last == nil || !last.Any(effect.Recounts) || strings.Contains(strings.ToUpper(last.Text), "LAST_INSERT_ID") { // the answer has that id too
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("The server answered %s's %v with \"%s\", and %[1]s reported a grant.", b.Process, last, last.Answer),
		repair: readOwner, harmful: calls{last}, context: calls{a.took},
	}
}

// grantedDespiteRefusal applies if the last request of a successful acquire was refused. A refusal that shows the
// lock's value may tell a client that an earlier request of its own has taken it.
func grantedDespiteRefusal(e *evidence) *finding {
	for _, h := range e.holds {
		if len(h.sent) == 0 || h.took != nil || h.op.Kind != history.KindAcquire || e.holdsAt(h.Process, h.op.Call) {
			continue
		}
		last := h.sent[len(h.sent)-1]
		if last.Any(effect.Takes) && last.refused() && last.Answer != "value" {
			return &finding{
				cause:  fmt.Sprintf("The server answered %s's %v with %s, and %[1]s reported a grant.", h.Process, last, last.Answer),
				repair: onlyOnYes, harmful: calls{last}, context: calls{e.holds[0].took},
			}
		}
	}
	return nil
}

// shortLease applies if the holder asked for less time than it reported, and that time was over.
func shortLease(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || e.Name == checker.Token {
		return nil
	}
	stated := e.h.Terms[a.op.Term].TTL // counted from the answer
	asked := e.calls.of(e.node(a.Process)).between(a.op.Call, b.From).last(did(effect.Takes | effect.Extends))
	if asked == nil || !asked.HasLease || int64(asked.Lease) > stated*3/4 || asked.Sent+int64(asked.Lease) > b.From || asked.op != a.op {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s's %v set a lease of %s, but %[1]s reported %[4]s.", a.Process, asked, millis(int64(asked.Lease)), millis(stated+a.op.Ret-a.op.Call)),
		repair: fullLease, harmful: calls{asked}, context: calls{b.took},
	}
}

// threadsShareOwner applies if the lock admitted two threads of one process, although it keeps processes apart.
func threadsShareOwner(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok || e.node(a.Process) != e.node(b.Process) || e.Culprit != checker.Service || e.fault(a.op.Call, b.From, anyFault) != nil {
		return nil
	}
	keptOut := slices.ContainsFunc(e.h.Ops, func(op history.Op) bool {
		inside := e.node(e.name(&op)) == e.node(a.Process)
		return op.Key == e.key && is(history.KindAcquire, history.Failed)(&op) && inside != e.holdsAt(a.Process, op.Ret)
	})
	took := e.calls.of(e.node(a.Process)).between(min(a.op.Call, b.op.Call), b.From).where(did(effect.Takes))
	// Two requests at the same time could race in different processes too.
	inTurn := a.From < b.op.Call || len(took) == 2 && took[0].Connection == took[1].Connection
	if !keptOut || !inTurn || took.some(func(c *call) bool { return !c.Any(effect.Guarded) }) {
		return nil
	}
	f := &finding{cause: fmt.Sprintf("%s and %s are threads of one process, and the lock keeps out only other processes.", a.Process, b.Process), repair: ownerPerGrant}
	if len(took) > 0 {
		f.harmful, f.context = took[len(took)-1:], took[:1]
	}
	return f
}

// sharedExpiry applies if the holders are members of one key, which expired with the lease of an earlier holder.
func sharedExpiry(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || !e.causeIs(checker.TooMany, checker.WriterShared) || a.took == nil || !a.took.Any(effect.Member) || e.fault(0, b.From, e.onServers) != nil {
		return nil
	}
	setter := e.calls.between(0, a.took.at()-1).first(func(c *call) bool {
		end := c.Sent + int64(c.Lease)
		return did(effect.Extends)(c) && c.HasLease && c.touches(a.took) && a.From < end && end < b.From
	})
	if setter == nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("All holders share the expiry that %s's %v set, so %s's permit ended with it.", setter.Client, setter, a.Process),
		repair: ownExpiry, harmful: calls{setter}, context: calls{a.took, b.took},
	}
}

// waitOutlivedLease applies if a client took its place in a queue, and let more than a lease pass without a renewal.
func waitOutlivedLease(e *evidence) *finding {
	lease := e.lease()
	for _, h := range e.holds {
		if h.took == nil || lease == 0 || h.took.Any(effect.Guarded|effect.Forever) || h.From-h.took.at() < lease*3/4 {
			continue
		}
		since := h.sent.between(h.took.at(), h.From)
		if since.some(does(effect.Reads)) && !since.some(does(effect.Extends|effect.Opaque)) {
			return &finding{
				cause:  fmt.Sprintf("%s waited for %s after its %v, and never renewed its lease.", h.Process, millis(h.From-h.took.at()), h.took),
				repair: renewWaiting, harmful: calls{h.took},
			}
		}
	}
	return nil
}
