// Package opinion lets porcupine judge a lock a second time. Porcupine gets one operation for each acquire and each
// renewal that succeeded, as the specification reads them from the history. It searches for an order in which a correct
// lock could have made these grants. Nothing here uses the holds or the rules of the fast checker.
//
// A grant takes effect at one instant between its call and its answer. Its promise ends at a known instant, unless
// its lease runs out before. So every operation has a known outcome. Unknown outcomes would make porcupine run out of memory.
package opinion

import (
	"cmp"
	"io"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// Question is what a correct lock must have kept.
type Question uint8

// Questions for porcupine.
const (
	Beliefs        Question = iota // no client believes that it holds the lock while the beliefs of others fill it
	Leases                         // no grant is made while the leases of others fill the lock
	Tokens                         // the tokens rise
	TokensInLeases                 // the tokens rise in an order that keeps the leases
)

func (q Question) exclusive() bool { return q != Tokens }
func (q Question) tokens() bool    { return q >= Tokens }

// Porcupine's time and memory grow quadratically with the number of grants. So porcupine
// gets the grants in pieces: usualPiece is the usual number of grants in one, and maxPiece the largest.
const (
	usualPiece = 250
	maxPiece   = 2000
)

// Case is a question about one lock.
type Case struct {
	lock     *spec.Lock
	question Question
	grants   []*spec.Grant // those that the question is about, ordered by their answers
}

// Ask returns the case of a lock, with the grants that were answered by a time.
func Ask(l *spec.Lock, q Question, until int64) *Case {
	c := &Case{lock: l, question: q}
	for _, g := range l.Grants {
		if g.Ret <= until && c.concerns(g) {
			c.grants = append(c.grants, g)
		}
	}
	slices.SortFunc(c.grants, func(x, y *spec.Grant) int { return cmp.Compare(x.Ret, y.Ret) })
	return c
}

func (c *Case) concerns(g *spec.Grant) bool {
	switch c.question {
	case Beliefs:
		return g.Believed > g.Ret
	case Tokens:
		return g.Fences() && !g.Reader
	}
	return true
}

// Len returns the number of fresh grants in the case.
func (c *Case) Len() (n int) {
	for _, g := range c.grants {
		if g.Fresh() {
			n++
		}
	}
	return n
}

// until returns until when a grant keeps others out, if it was made at x.
func (c *Case) until(g *spec.Grant, x int64) int64 {
	if c.question == Beliefs {
		return g.Believed
	}
	return c.lock.PromisedUntil(g, x)
}

// Decide lets porcupine check the case. It returns porcupine.Unknown if the time is over, or if a piece is too large.
func (c *Case) Decide(deadline time.Time) porcupine.CheckResult {
	token := int64(math.MinInt64)
	result := porcupine.Ok
	for _, piece := range c.pieces() {
		if len(piece) > maxPiece {
			piece = piece[:maxPiece] // if no correct lock can have made these grants, none can have made all
			result = porcupine.Unknown
		}
		left := time.Until(deadline)
		if left <= 0 {
			return porcupine.Unknown
		}
		if r := porcupine.CheckOperationsTimeout(c.model(token), operations(piece), left); r != porcupine.Ok {
			return r
		}
		for _, g := range piece[:len(piece)-1] {
			if g.Fences() {
				token = max(token, g.Token)
			}
		}
	}
	return result
}

// pieces splits the grants of a lock with one holder at grants that have the same place in every possible order. Such a
// grant has a known end after its answer, and no later grant can have ended before that answer. It is part of both pieces.
func (c *Case) pieces() (all [][]*spec.Grant) {
	n := len(c.grants)
	if n == 0 {
		return nil
	}
	if n <= usualPiece || !c.question.exclusive() || c.lock.Shared() {
		return [][]*spec.Grant{c.grants}
	}
	briefCall := make([]int64, n+1) // from each grant on: the first call of one that may have ended before its answer
	briefCall[n] = math.MaxInt64
	for i, g := range slices.Backward(c.grants) {
		briefCall[i] = briefCall[i+1]
		if c.until(g, g.Call) <= g.Ret {
			briefCall[i] = min(briefCall[i], g.Call)
		}
	}
	from := 0
	for i, g := range c.grants {
		end := c.until(g, g.Call)
		fixed := end > g.Ret && end == c.until(g, g.Ret) && briefCall[i+1] > g.Ret
		if fixed && i-from >= usualPiece && c.outlasts(i, end) {
			all = append(all, c.grants[from:i+1])
			from = i
		}
	}
	return append(all, c.grants[from:])
}

// outlasts reports whether the earlier grants of the same client end by the end of grant i.
func (c *Case) outlasts(i int, end int64) bool {
	for _, g := range slices.Backward(c.grants[:i]) {
		if g.Process != c.grants[i].Process {
			break
		}
		if c.until(g, g.Ret) > end {
			return false
		}
	}
	return true
}

func operations(grants []*spec.Grant) []porcupine.Operation {
	ops := make([]porcupine.Operation, len(grants))
	for i, g := range grants {
		ops[i] = porcupine.Operation{ClientId: int(g.Process), Input: g, Call: g.Call, Return: g.Ret}
	}
	return ops
}

// Draw writes porcupine's page about the case. If the case is large, the page has only its last grants.
func (c *Case) Draw(w io.Writer, timeout time.Duration) error {
	const most = 200
	m := c.model(math.MinInt64)
	_, info := porcupine.CheckOperationsVerbose(m, operations(c.grants[max(0, len(c.grants)-most):]), timeout)
	return porcupine.Visualize(m, info, w)
}
