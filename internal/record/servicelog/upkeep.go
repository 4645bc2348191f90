package servicelog

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file tells the calls that decide something from those which a library sends around them.

// isSavepoint reports whether a call only sets, releases or returns to a savepoint.
func (c *Call) isSavepoint() bool {
	return c.IsSQL() && c.Does == 0 && slices.Contains([]string{"SAVEPOINT", "RELEASE", "ROLLBACK"}, c.Command)
}

// IsUpkeep reports whether c decides nothing by itself. That holds for a savepoint, and for all that a lock needs
// beside its acquire and its release: a subscription, a renewal, a look at its keys, or the removal of a helper key.
func (all Calls) IsUpkeep(c *Call) bool {
	isSubscription := c.Role == "" && c.Does.Any(fact.Upkeep)
	isBookkeeping := c.isSavepoint() || c.LacksScript() || isSubscription
	return isBookkeeping || all.lockCallOf(c) != nil
}

// lockCallOf returns the earlier acquire or release that c is a part of, or nil.
func (all Calls) lockCallOf(c *Call) *Call {
	usesData := c.IsSQL() && c.Role != "" // a statement on a table of locks has no role
	if usesData || slices.Contains([]Role{Locks, Denied, Unlocks}, c.Role) {
		return nil
	}
	return all.Before(c).Of(c.Copy).With(Locks, Unlocks).Where(c.staysWithin).Last()
}

// staysWithin reports whether c touches only the keys or tables of lock, which is an acquire or a release.
// A lock's key and a key of its data may have the same pattern, such as item:*. So a read or a write counts only if
// it names exactly the lock's keys, or if it is a delete that has removed nothing.
func (c *Call) staysWithin(lock *Call) bool {
	hasOtherKey := slices.ContainsFunc(c.Objects, func(key string) bool { return !lock.Uses(key) })
	if c.Server != lock.Server || c.Objects == nil || hasOtherKey {
		return false
	}
	hasSameKeys := c.Keys != 0 && c.Keys == lock.Keys
	deletesNothing := c.Does.Any(fact.Deletes) && c.HadNoEffect()
	return c.Role == "" || hasSameKeys || deletesNothing
}

// AtOrBefore returns the last call of c's copy up to c that is no upkeep, or else c. c may be nil.
// A library may tidy up in the background, so the upkeep of a release gives that release.
func (all Calls) AtOrBefore(c *Call) *Call {
	if c == nil || !all.IsUpkeep(c) {
		return c
	}
	if release := all.lockCallOf(c); release != nil && release.Role == Unlocks {
		return release
	}
	return cmp.Or(all.withoutUpkeep(all.Before(c).Of(c.Copy)).Last(), c)
}

// AtOrAfter returns the first call of c's copy from c on that is no upkeep, or else the last one before. c may be nil.
func (all Calls) AtOrAfter(c *Call) *Call {
	if c == nil || !all.IsUpkeep(c) {
		return c
	}
	return cmp.Or(all.withoutUpkeep(all.After(c).Of(c.Copy)).First(), all.AtOrBefore(c))
}

func (all Calls) withoutUpkeep(some Calls) Calls {
	return some.Where(func(c *Call) bool { return !all.IsUpkeep(c) })
}
