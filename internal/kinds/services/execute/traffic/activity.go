package traffic

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Activity is what a copy has done since some time, apart from its background.
type Activity struct {
	Last    int64 // time of its last call or reply, or 0
	Open    int   // calls that a server has not answered yet
	Queued  bool  // a call waits behind one that is held back
	Denied  bool  // its last call about a lock or data was refused, or waits for news
	SetsUp  bool  // the copy waits for a new connection, a login, a ping or a prepared statement
	Denials int   // how many times it has sent that call
	Repeats int   // how many times the copy has sent its latest call
}

// Activity returns what a copy has done since some time.
func (t *Traffic) Activity(name string, since int64) (a Activity) {
	t.mu.Lock()
	defer t.mu.Unlock()
	held, repeats := map[*connection]bool{}, map[string]int{}
	for _, c := range t.calls {
		held[c.connection] = held[c.connection] || c.gate != nil
		open := c.Answered == 0 && !c.Lost && c.gate == nil && c.Role != servicelog.Waits
		if c.Copy != name || c.Background || c.At() < since && !open {
			continue
		}
		repeats[c.Shape]++
		a.Last, a.Repeats = max(a.Last, c.At()), repeats[c.Shape]
		if open && held[c.connection] {
			a.Queued = true
		} else if open {
			a.Open++
		}
		if role := t.roleOf(c.Call).Role; !slices.Contains([]servicelog.Role{"", servicelog.Unlocks, servicelog.Begins, servicelog.Aborts, servicelog.Commits}, role) {
			if a.Denied = role == servicelog.Denied || role == servicelog.Waits; a.Denied {
				a.Denials = repeats[c.Shape]
			}
		}
	}
	for x, asked := range t.setups {
		a.SetsUp = a.SetsUp || t.nameOf(x) == name && time.Since(asked) < longestSetup
	}
	return a
}

// longestSetup is how long a silent connection keeps Activity.SetsUp true. A copy may open one and never use it.
const longestSetup = time.Second

// followSetup notes whether a connection now waits for the reply to a login, a ping or the like.
// The caller must first pass each of the new messages to add.
func (t *Traffic) followSetup(x *connection, messages []protocol.Message) {
	delete(t.setups, x)
	if len(x.open) == 0 && slices.ContainsFunc(messages, func(m protocol.Message) bool { return m.Request && !m.Facts.Does.Any(fact.Unanswered) }) {
		t.setups[x] = time.Now()
	}
}
