package traffic

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Activity summarizes the recent calls of a copy, without its background calls.
type Activity struct {
	Last    int64 // the time of the latest call or reply, or 0
	Open    int   // the number of calls that a server has not answered yet
	Queued  bool  // a call waits behind a held call on the same connection
	Denied  bool  // the latest call for a lock or for data was refused, or is a blocking read such as BLPOP
	SetsUp  bool  // the copy waits for a new connection, a login, a ping or a prepared statement
	Denials int   // how many times the copy has sent the call that was denied last
	Repeats int   // how many times the copy has sent its latest call
}

// Activity summarizes the calls of the named copy from the story time since on. Older calls count if they are still open.
func (t *Traffic) Activity(name string, since int64) Activity {
	t.mu.Lock()
	defer t.mu.Unlock()
	var a Activity
	blocked := map[*connection]bool{}
	repeats := map[string]int{}
	for _, c := range t.log.calls {
		if c.gate != nil {
			blocked[c.connection] = true
		}
		open := c.awaitsReply() && c.gate == nil && c.Role != servicelog.Waits
		if c.Copy != name || c.Background {
			continue
		}
		if !open && c.At() < since {
			continue
		}
		repeats[c.Shape]++
		a.Repeats = repeats[c.Shape]
		a.Last = max(a.Last, c.At())
		if open && blocked[c.connection] {
			a.Queued = true
		} else if open {
			a.Open++
		}
		a.noteRole(t.roleOf(c.Call).Role)
	}
	for conn, began := range t.setups {
		if t.copies.ownerOf(conn) == name && time.Since(began) < longestSetup {
			a.SetsUp = true
			break
		}
	}
	return a
}

// noteRole updates Denied and Denials with the role of the latest call.
func (a *Activity) noteRole(role servicelog.Role) {
	switch role {
	case "", servicelog.Unlocks, servicelog.Begins, servicelog.Aborts, servicelog.Commits:
	// A retry loop sends such calls between its attempts, so they do not end a denial.
	case servicelog.Denied, servicelog.Waits:
		a.Denied = true
		a.Denials = a.Repeats
	default:
		a.Denied = false
	}
}

// longestSetup is how long a silent connection keeps Activity.SetsUp true. A copy may open a connection and never use it.
const longestSetup = time.Second

// setups has the connections that wait for a reply to something other than a call, such as a login or a ping.
// The value is the time at which the wait began.
type setups map[*connection]time.Time

// update notes whether conn waits for such a reply after messages. The connection must have recorded the messages already.
func (s setups) update(conn *connection, messages []protocol.Message) {
	delete(s, conn)
	expectsReply := func(m protocol.Message) bool { return m.Request && !m.Facts.Does.Any(fact.Unanswered) }
	if len(conn.unanswered) == 0 && slices.ContainsFunc(messages, expectsReply) {
		s[conn] = time.Now()
	}
}
