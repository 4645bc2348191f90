package traffic

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// background has the answers that idle copies get, by the shape of the call.
type background map[string]map[servicelog.Gist]bool

// MarkBackground chooses among the calls so far. All calls like those count as background from now on.
func (t *Traffic) MarkBackground(chosen func(*servicelog.Call) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.calls {
		if !chosen(&c.Call) {
			continue
		}
		if t.background[c.Shape] == nil {
			t.background[c.Shape] = map[servicelog.Gist]bool{}
		}
		t.background[c.Shape][c.Gist()] = true
	}
}

// IsBackground reports whether idle copies send calls like one.
func (t *Traffic) IsBackground(c *servicelog.Call) (is bool) {
	t.update(func() { is = t.background[c.Shape] != nil })
	return is
}

// FollowPolls makes a call of the background count if it gets an answer that idle copies do not get.
// That is how a worker finds an item.
func (t *Traffic) FollowPolls() { t.update(func() { t.followsPolls = true }) }

// promote takes a call that has just been answered out of the background, if it has found work.
func (t *Traffic) promote(c *Call) {
	isPoll := c.Role != servicelog.Begins && c.Role != servicelog.Commits && c.Role != servicelog.Aborts && t.background[c.Shape] != nil
	if !c.Background || !isPoll || c.Failed || c.FoundNothing() {
		return
	}
	if isUnusual := !t.background[c.Shape][c.Gist()]; !(t.followsPolls && isUnusual) && !t.findsWork(c, isUnusual) {
		return
	}
	if c.Role == servicelog.Waits || !slices.Contains(t.calls, c) { // it may have waited since an earlier story
		t.calls = append(slices.DeleteFunc(t.calls, func(other *Call) bool { return other == c }), c)
		c.Copy, c.Sent, c.HeldUntil = t.nameOf(c.connection), c.Answered, 0
	}
	c.Background, c.Polled, c.connection.working = false, true, true
	c.Interpret()
	t.number(c)
}

// other returns the name that a copy has after Swap.
func (t *Traffic) other(name string) string {
	if i := slices.Index(t.copies[:2], name); i >= 0 {
		return t.copies[1-i]
	}
	return name
}

func (t *Traffic) nameOf(x *connection) string {
	if t.swapped {
		return t.other(x.Source)
	}
	return x.Source
}

// Swap exchanges the names of the first two copies, in the calls so far and from now on.
func (t *Traffic) Swap() {
	t.mu.Lock()
	defer t.mu.Unlock()
	counts := map[[3]string]int{}
	for key, n := range t.counts {
		key[0] = t.other(key[0])
		counts[key] = n
	}
	for _, c := range t.calls {
		c.Copy = t.other(c.Copy)
	}
	a, b := t.copies[0], t.copies[1]
	t.swapped, t.counts, t.rules[a], t.rules[b] = !t.swapped, counts, t.rules[b], t.rules[a]
}
