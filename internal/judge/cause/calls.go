package cause

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/wire"
)

// call is a request with its meaning.
type call struct {
	wire.Call
	effect.Effect
	op  *history.Op // during which the client sent it; nil in the background
	key int32       // the lock that it concerns, or -1 if that is not known
}

// interpret adds what a call means in its operation.
func (c *call) interpret() {
	switch {
	case c.in(history.KindAcquire):
		if c.Any(effect.Updates) {
			c.Does |= effect.Takes
		}
		return
	case !c.Any(effect.Updates):
	case c.in(history.KindRelease):
		c.Does |= effect.Deletes
	default:
		c.Does |= effect.Extends
	}
	if c.Any(effect.Anonymous) { // only the owner may renew or release
		c.Does &^= effect.Guarded
	}
}

// at returns the last time at which the call may have taken effect, or else when it was sent.
func (c *call) at() int64 { return cmp.Or(c.Answered, c.Sent) }

// refused reports whether the server answered with a no or an error.
func (c *call) refused() bool { return c.Outcome == effect.No || c.Outcome == effect.Error }

// in reports whether the call belongs to an operation of this kind.
func (c *call) in(kind history.Kind) bool { return c.op != nil && c.op.Kind == kind }

// sameBytes reports whether two requests were equal, values included.
func (c *call) sameBytes(other *call) bool {
	return c != nil && other != nil && c.Same != 0 && c.Same == other.Same
}

// touches reports whether two calls may concern the same data.
func (c *call) touches(other *call) bool {
	shares := slices.ContainsFunc(c.Keys, func(key string) bool { return slices.Contains(other.Keys, key) })
	return (c.Server == other.Server || c.AnyServer) && (shares || len(c.Keys) == 0 || len(other.Keys) == 0)
}

// removes reports whether the call asks to delete what another call has written. A script may delete only other keys.
func (c *call) removes(written *call) bool {
	namesOthers := len(c.Deleted) > 0 && !slices.ContainsFunc(c.Deleted, func(key string) bool { return slices.Contains(written.Keys, key) })
	return c.Any(effect.Deletes) && c.touches(written) && !namesOthers
}

// calls are ordered by the time at which they were sent.
type calls []*call

func (cs calls) where(condition func(*call) bool) (some calls) {
	for _, c := range cs {
		if condition(c) {
			some = append(some, c)
		}
	}
	return some
}

func (cs calls) of(node string) calls { return cs.where(func(c *call) bool { return c.Node == node }) }

// between returns the calls that took effect after from, and not after to.
func (cs calls) between(from, to int64) calls {
	return cs.where(func(c *call) bool { return from < c.at() && c.at() <= to })
}

func (cs calls) first(condition func(*call) bool) *call {
	if i := slices.IndexFunc(cs, condition); i >= 0 {
		return cs[i]
	}
	return nil
}

func (cs calls) last(condition func(*call) bool) *call {
	for _, c := range slices.Backward(cs) {
		if condition(c) {
			return c
		}
	}
	return nil
}

func (cs calls) some(condition func(*call) bool) bool { return slices.ContainsFunc(cs, condition) }

// lastByServer returns the last call to each server.
func (cs calls) lastByServer() calls {
	last := map[string]*call{}
	for _, c := range cs {
		last[c.Server] = c
	}
	return cs.where(func(c *call) bool { return last[c.Server] == c })
}
