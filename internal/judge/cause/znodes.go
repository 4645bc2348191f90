package cause

import (
	"fmt"
	"path"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
)

// This file has the flaws in how a lock uses the nodes of ZooKeeper.

const (
	deleteUntilGone = "Repeat the delete of your node, in the background if need be, until the node is gone or the session has ended. A session outlives a broken connection, and so do its nodes."
	findOwnNode     = "Mark the node with a random id. If a create gets no response, look for that id after reconnecting, and use or delete the node that has it."
	alwaysDelete    = "Delete your node at each release, and whenever an acquire ends without the lock: after a refusal, a timeout or an error."
	ephemeralNode   = "Create the node as ephemeral, so that the server deletes it when the session of its client ends."
	listAgain       = "Report a grant only if getChildren shows your node as the lowest. List the children again after each watch event: the node before yours may have been only a waiter's."
	nodePerGrant    = "Give each grant a sequential node of its own, and delete only that node. Once a session has ended, a node with a fixed path may belong to another client."
)

// orphan is a node that kept others from the lock, although its client neither held the lock nor waited for it.
type orphan struct {
	created *call
	seen    *call // the call of a refused acquire that found the node in its way
	deletes calls // of the node; the server confirmed none
}

// orphan returns the node that blocked the last acquire of the witness, or nil unless the calls show its origin.
func (e *evidence) orphan() *orphan {
	if !e.stuck() && e.Cause != checker.NotReleased {
		return nil
	}
	seen := e.blocked()
	if seen == nil {
		return nil
	}
	created := e.creator(seen)
	if created == nil || !created.in(history.KindAcquire) {
		return nil
	}
	since := e.all.where(func(c *call) bool { return c.Sent > created.Sent })
	deletes := since.where(func(c *call) bool { return c.Any(effect.Deletes) && c.sameNode(seen) })
	gone := deletes.some(func(c *call) bool { return c.Outcome == effect.Yes || c.Outcome == effect.No })
	// The end of a session, or a multi, may be the client's way to delete.
	otherWay := since.of(created.Node).between(0, seen.at()).some(does(effect.Opaque | effect.Ends))
	if gone || otherWay {
		return nil
	}
	return &orphan{created, seen, deletes}
}

// blocked looks at the witness's last acquire. It returns the latest call that showed which node holds the lock, or nil.
func (e *evidence) blocked() *call {
	if len(e.witnessed) == 0 {
		return nil
	}
	sent := e.during(e.witnessed[len(e.witnessed)-1])
	if listing := sent.last((*call).listsQueue); listing != nil {
		return listing
	}
	if last := sent.last(does(effect.Creates)); last != nil && last.Answer == "NodeExists" {
		return last
	}
	return nil
}

// creator returns the call that created the node which another call has found, or nil if that is not certain.
func (e *evidence) creator(seen *call) *call {
	creates := e.all.between(0, seen.at()).where(func(c *call) bool { return c.Any(effect.Creates) && !c.refused() })
	if !seen.listsQueue() {
		last := creates.last(seen.sameNode)
		// A persistent node may be a parent, and a request without an answer may have been lost on its way.
		if last != nil && did(effect.Ephemeral)(last) {
			return last
		}
		return nil
	}
	if named := creates.last(seen.sameNode); named != nil {
		return named
	}
	unanswered := creates.where(func(c *call) bool {
		sibling := len(c.Keys) > 0 && path.Dir(c.Keys[0]) == seen.Place.Parent
		return sibling && c.Any(effect.Sequential) && c.Answered == 0
	})
	if len(unanswered) != 1 {
		return nil
	}
	return unanswered[0]
}

func (c *call) listsQueue() bool { return c.Any(effect.Reads) && c.Place != effect.Place{} }

// sameNode reports whether two calls concern one node. A listing stands for its lowest child.
func (c *call) sameNode(other *call) bool {
	if c.listsQueue() || other.listsQueue() {
		return c.Place == other.Place
	}
	return slices.Equal(c.Keys, other.Keys)
}

// liveOrphan returns an orphan whose client's process still talked to the servers, or nil. The node of a silent client
// stays until its session times out, whatever the client does.
func (e *evidence) liveOrphan() *orphan {
	o := e.orphan()
	if o == nil || e.death(o) != nil {
		return nil
	}
	last := o.created
	if len(o.deletes) > 0 {
		last = o.deletes[len(o.deletes)-1]
	}
	talks := e.all.of(last.Node).some(func(c *call) bool { return c.KeptSession && c.Sent > last.Sent })
	if !talks {
		return nil
	}
	return o
}

func (e *evidence) death(o *orphan) *verdict.Fault {
	killed := e.on(o.created.Client, "kill")
	return e.fault(o.created.Sent, o.seen.Sent, func(f verdict.Fault) bool { return killed(f) && f.From > o.created.op.Call })
}

// finding blames a call. how says why the node stayed.
func (o *orphan) finding(how, repair string, harmful *call) *finding {
	return &finding{
		cause:  fmt.Sprintf("%s The node stayed, and kept %s from the lock.", how, o.seen.Client),
		repair: repair, harmful: calls{harmful}, context: calls{o.created, o.seen},
	}
}

// nodeOutlivedClient applies if the node of a dead client was not ephemeral.
func nodeOutlivedClient(e *evidence) *finding {
	o := e.orphan()
	if o == nil || o.created.Any(effect.Ephemeral) || e.death(o) == nil {
		return nil
	}
	return o.finding(fmt.Sprintf("%s died after its %v.", o.created.Client, o.created), ephemeralNode, o.created)
}

// deleteLost applies if a client gave up on a delete that had no effect.
func deleteLost(e *evidence) *finding {
	o := e.liveOrphan()
	if o == nil || len(o.deletes) == 0 {
		return nil
	}
	last := o.deletes[len(o.deletes)-1]
	if last.Node != o.created.Node || last.Sent > o.seen.Sent {
		return nil
	}
	fate := "was lost"
	if last.Answered != 0 {
		fate = "failed with " + last.Answer
	}
	return o.finding(fmt.Sprintf("%s's %v %s, and %[1]s did not send it again.", last.Client, last, fate), deleteUntilGone, last)
}

// createUnanswered applies if a connection ended at a create that took effect, and the client never used that node.
func createUnanswered(e *evidence) *finding {
	o := e.liveOrphan()
	if o == nil || len(o.deletes) > 0 || !e.brokeAt(o.created) {
		return nil
	}
	created := o.created
	createdAgain := e.during(created.op).last(does(effect.Creates)) != created
	// The client may have found its node, and then held the lock or waited with it.
	mayHaveFound := created.op.Outcome == history.Done || !createdAgain && e.end(created.op) > o.seen.Sent
	if mayHaveFound {
		return nil
	}
	how := fmt.Sprintf("%s lost its connection at its %v, which took effect, and %[1]s never deleted that node.", created.Client, created)
	return o.finding(how, findOwnNode, created)
}

// brokeAt reports whether a fault hit the operation of a call, and the connection carried no work after that call.
func (e *evidence) brokeAt(last *call) bool {
	later := e.all.where(func(c *call) bool { return c.Node == last.Node && c.Sent > last.Sent })
	wentOn := later.some(func(c *call) bool { return c.Connection == last.Connection && c.Does != 0 })
	reconnected := later.some(func(c *call) bool { return c.Connection > last.Connection })
	return !wentOn && reconnected && e.disturbed(last.op)
}

// disturbed reports whether a fault hit the client of an operation, or a server, during that operation.
func (e *evidence) disturbed(op *history.Op) bool {
	hits := func(f verdict.Fault) bool { return anyFault(f) && (e.onServers(f) || e.on(e.name(op))(f)) }
	return e.fault(op.Call, e.end(op), hits) != nil
}

// neverDeleted applies if a client knew its node, and ended its acquire or its hold without a delete.
func neverDeleted(e *evidence) *finding {
	o := e.liveOrphan()
	if o == nil || len(o.deletes) > 0 || o.created.Answered == 0 {
		return nil
	}
	last := o.created.op
	ended := "acquire ended without the lock"
	if last.Outcome == history.Done {
		releases := e.ops(func(op *history.Op) bool {
			return op.Kind == history.KindRelease && op.Process == last.Process && op.Call > last.Call
		})
		if len(releases) == 0 || e.holdsAt(o.created.Client, o.seen.Sent) {
			return nil
		}
		last = releases[0]
		ended = "release ended"
	}
	if e.end(last) > o.seen.Sent {
		return nil
	}
	repair := alwaysDelete
	if e.fault(0, e.end(last), anyFault) != nil { // the client may have tried to delete while it had no connection
		repair += " " + deleteUntilGone
	}
	how := fmt.Sprintf("%s's %s, but no delete followed its %v.", o.created.Client, ended, o.created)
	return o.finding(how, repair, o.created)
}

// turn returns the last listing of the acquire if that listing showed the client's own node first, or else nil.
func (h *hold) turn() *call {
	listing := h.sent.last((*call).listsQueue)
	if listing == nil || !h.sent.where(did(effect.Creates)).some(listing.sameNode) {
		return nil
	}
	return listing
}

// grantedOutOfTurn applies if the last listing of a client showed the node of the holder first, and nothing can have
// removed that node.
func grantedOutOfTurn(e *evidence) *finding {
	a, b, ok := e.overlap()
	if !ok {
		return nil
	}
	listing := b.sent.last((*call).listsQueue)
	if listing == nil {
		return nil
	}
	first := a.sent.where(did(effect.Creates)).last(listing.sameNode)
	if first == nil {
		return nil
	}
	// Only the holder's own connection can show that its session has lasted.
	alive := e.all.some(func(c *call) bool { return c.Connection == first.Connection && c.KeptSession && c.Sent > b.From })
	removed := e.all.some(func(c *call) bool {
		mayDelete := c.Any(effect.Opaque) || c.Any(effect.Deletes) && c.sameNode(listing)
		return mayDelete && first.Sent < c.Sent && c.Sent < b.From
	})
	if !alive || removed || e.fault(a.op.Call, b.From, e.onServers) != nil {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s reported a grant although its last %v had shown %s's node first.", b.Process, listing, a.Process),
		repair: listAgain, harmful: calls{listing}, context: calls{first, b.sent.last(did(effect.Creates))},
	}
}
