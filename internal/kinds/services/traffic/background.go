package traffic

import (
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// background has the answers that idle copies get, by the shape of the call. Positive numbers in them are 1.
type background map[string]map[string]bool

// emptyAnswer matches the answers of a poll that has found nothing.
var emptyAnswer = regexp.MustCompile(`^(?:|nil|0|0 (?:rows|items)|(?:UPDATE|DELETE|INSERT 0) 0|OK, 0 rows|1 row: (?:false|0|NULL))$`)

// FoundNothing reports whether a call has no answer yet, or one without rows or items.
func FoundNothing(c *servicelog.Call) bool { return emptyAnswer.MatchString(c.Answer) }

// Class is the same for calls that differ only in their numbers and ids, and have such answers.
func Class(c *servicelog.Call) string {
	return contents.Pattern(c.Text) + "\x00" + positive.ReplaceAllString(c.Answer, "1")
}

// MarkBackground chooses among the calls so far. All calls like those count as background from now on.
func (t *Traffic) MarkBackground(chosen func(*servicelog.Call) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.calls {
		if !chosen(&c.Call) {
			continue
		}
		if t.background[c.shape] == nil {
			t.background[c.shape] = map[string]bool{}
		}
		t.background[c.shape][positive.ReplaceAllString(c.Answer, "1")] = true
	}
}

// FollowPolls makes a call of the background count if it gets an answer that idle copies do not get.
// That is how a worker finds an item.
func (t *Traffic) FollowPolls() { t.update(func() { t.followsPolls = true }) }

// promote takes a call that has just been answered out of the background, if it has found work.
func (t *Traffic) promote(c *Call) {
	isPoll := c.Role != servicelog.Begins && c.Role != servicelog.Commits && c.Role != servicelog.Aborts && t.background[c.shape] != nil
	if !t.followsPolls || !c.Background || !isPoll || c.Failed || FoundNothing(&c.Call) || t.background[c.shape][positive.ReplaceAllString(c.Answer, "1")] {
		return
	}
	if c.Role == servicelog.Waits || !slices.Contains(t.calls, c) { // it may have waited since an earlier story
		t.calls = append(slices.DeleteFunc(t.calls, func(other *Call) bool { return other == c }), c)
		c.Copy, c.Sent, c.HeldUntil = t.nameOf(c.connection), c.Answered, 0
	}
	if c.Role == servicelog.Waits {
		c.Role = servicelog.Writes
	}
	c.Background, c.Polled, c.connection.working = false, true, true
	t.number(c)
}

var otherCopy = map[string]string{"A": "B", "B": "A"}

func (t *Traffic) nameOf(x *connection) string {
	if t.swapped {
		return otherCopy[x.Source]
	}
	return x.Source
}

// Swap exchanges the names of the copies, in the calls so far and from now on.
func (t *Traffic) Swap() {
	t.mu.Lock()
	defer t.mu.Unlock()
	counts := map[[3]string]int{}
	for key, n := range t.counts {
		key[0] = otherCopy[key[0]]
		counts[key] = n
	}
	for _, c := range t.calls {
		c.Copy = otherCopy[c.Copy]
	}
	t.swapped, t.counts, t.rules["A"], t.rules["B"] = !t.swapped, counts, t.rules["B"], t.rules["A"]
}
