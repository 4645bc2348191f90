package cause

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
)

// This file has the flaws in how fencing tokens are made.

const (
	serverToken  = "Use as the token the number that the server returned for this grant, not one that the client makes or remembers."
	keepCounter  = "Keep the counter of tokens apart from the lock, where no release deletes it and it never expires."
	countOnGrant = "Raise the counter of tokens in the same atomic step that grants the lock."
)

// ownToken applies if the server's numbers rose, and a client reported another one.
func ownToken(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || e.Name != checker.Token {
		return nil
	}
	first, second := a.sent.last(did(effect.Counts)), b.sent.last(did(effect.Counts))
	if first == nil || second == nil {
		return nil
	}
	low, _ := strconv.ParseInt(first.Answer, 10, 64)
	high, _ := strconv.ParseInt(second.Answer, 10, 64)
	h, counted, n := b, second, high
	if b.Token != nil && *b.Token == high {
		h, counted, n = a, first, low
	}
	if low <= 0 || low >= high || h.Token == nil || *h.Token == n {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("The server answered %s's %v with %d, but %[1]s reported the token %[4]d.", h.Process, counted, n, *h.Token),
		repair: serverToken, harmful: calls{counted},
	}
}

// counterDeleted applies if, between two grants, a client deleted the key that has the counter.
func counterDeleted(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || e.Name != checker.Token || b.took == nil {
		return nil
	}
	counted := b.sent.last(does(effect.Counts))
	if counted == nil {
		return nil
	}
	gone := e.calls.between(a.From, counted.at()).last(func(c *call) bool { return did(effect.Deletes)(c) && slices.Contains(c.Deleted, counted.Counter) })
	if gone == nil {
		return nil
	}
	return &finding{cause: fmt.Sprintf("%s's %v deleted the counter of tokens.", gone.Client, gone), repair: keepCounter, harmful: calls{gone}, context: calls{counted}}
}

// countedApart applies if the requests that counted came in another order than those that took the lock.
func countedApart(e *evidence) *finding {
	a, b, ok := e.pair()
	if !ok || e.Name != checker.Token || a.took == nil || b.took == nil {
		return nil
	}
	first, second := a.sent.last(did(effect.Counts)), b.sent.last(did(effect.Counts))
	if first == nil || second == nil || first == a.took || (first.at() < second.at()) == (a.took.at() < b.took.at()) {
		return nil
	}
	return &finding{
		cause:  fmt.Sprintf("%s and %s sent %v in another order than they got the lock.", a.Process, b.Process, second),
		repair: countOnGrant, harmful: calls{first, second}, context: calls{a.took, b.took},
	}
}
