package traffic

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Call is a live call, which changes as its reply arrives. Outside a [Rule], use [Traffic.Read] to read it safely.
type Call struct {
	servicelog.Call

	connection *connection
	gate       chan struct{} // non-nil while the call or its reply must wait; closing the gate ends the wait
	stopped    bool          // the proxy is waiting at the gate
	held       []byte        // the bytes that wait at the gate, from the start of the message
	parkedAt   time.Time
}

// awaitsReply reports whether the call has no reply yet, and can still get one.
func (c *Call) awaitsReply() bool { return c.Answered == 0 && !c.Lost }

func (c *Call) endsTransaction() bool {
	return c.Role == servicelog.Commits || c.Role == servicelog.Aborts
}

// blocksInRedis reports whether the call is a blocking command of Redis, such as BLPOP.
func (c *Call) blocksInRedis() bool { return c.Waited() && c.Protocol == "RESP" }

// Now returns the story's time: the nanoseconds since Begin or Take.
func (t *Traffic) Now() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.log.now()
}

// Calls returns a snapshot of the calls so far. Their roles come from the protocol alone, not from the model.
func (t *Traffic) Calls(withBackground bool) servicelog.Calls {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.log.snapshot(withBackground)
}

// Read returns a snapshot of c.
func (t *Traffic) Read(c *Call) Call {
	t.mu.Lock()
	defer t.mu.Unlock()
	return *c
}

// callLog has the clock and the calls of the current story. Parked calls are not in the log.
type callLog struct {
	began  time.Time
	calls  []*Call
	counts map[sequence]int
}

// sequence identifies the calls that are numbered together, such as all updates of one table by copy A.
type sequence struct{ copyName, server, command string }

func (l *callLog) now() int64 { return int64(time.Since(l.began)) }

func (l *callLog) add(c *Call) { l.calls = append(l.calls, c) }

func (l *callLog) remove(c *Call) { l.calls = without(l.calls, c) }

func (l *callLog) has(matches func(*Call) bool) bool { return slices.ContainsFunc(l.calls, matches) }

// number gives c the next number in its sequence, from 1.
func (l *callLog) number(c *Call) {
	key := sequence{copyName: c.Copy, server: c.Server, command: c.Command}
	l.counts[key]++
	c.Number = l.counts[key]
}

func (l *callLog) snapshot(withBackground bool) servicelog.Calls {
	var all servicelog.Calls
	for _, c := range l.calls {
		if withBackground || !c.Background {
			all = append(all, new(c.Call))
		}
	}
	return all
}

// renameCopies applies rename to the copy of each call and of each sequence.
func (l *callLog) renameCopies(rename func(string) string) {
	counts := map[sequence]int{}
	for key, count := range l.counts {
		key.copyName = rename(key.copyName)
		counts[key] = count
	}
	l.counts = counts
	for _, c := range l.calls {
		c.Copy = rename(c.Copy)
	}
}

// where returns the matching calls in a new slice.
func where(calls []*Call, matches func(*Call) bool) []*Call {
	return slices.DeleteFunc(slices.Clone(calls), func(c *Call) bool { return !matches(c) })
}

// without removes c from calls in place, and returns the shortened slice.
func without(calls []*Call, c *Call) []*Call {
	return slices.DeleteFunc(calls, func(other *Call) bool { return other == c })
}
