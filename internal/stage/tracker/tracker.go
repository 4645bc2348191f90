// Package tracker knows who holds and who awaits a lock, while a history is recorded.
package tracker

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// Tracker follows a history. The zero value is the state at its beginning.
type Tracker struct {
	holds   []held            // in the order of the grants
	Waiting map[string]string // clients that are trying to acquire a lock, and the lock that they want
}

// held is a grant that the client has neither released nor learned to be lost.
type held struct {
	client, key string
	until       int64 // when the client stops believing in it, by its deadline or a check
}

// Observe handles the next event.
func (t *Tracker) Observe(e history.Event) {
	switch e.Process {
	case history.Nemesis, history.Harness, history.Resource, history.Observer:
		return
	}
	if t.Waiting == nil {
		t.Waiting = map[string]string{}
	}
	own := func(h held) bool { return h.client == e.Process && h.key == e.Key }
	switch i := slices.IndexFunc(t.holds, own); {
	case e.F == history.Acquire && e.Type == history.Invoke:
		t.Waiting[e.Process] = e.Key
	case e.F == history.Acquire:
		delete(t.Waiting, e.Process)
		if e.Type == history.OK {
			t.holds = append(slices.DeleteFunc(t.holds, own), held{e.Process, e.Key, cmp.Or(e.Until, history.Never)})
		}
	case i < 0:
	case e.F == history.Release && e.Type == history.Invoke, e.F == history.Lost:
		t.holds = slices.Delete(t.holds, i, i+1)
	case e.F == history.Renew && e.Type == history.OK:
		t.holds[i].until = cmp.Or(e.Until, t.holds[i].until)
	case e.F == history.Check && string(e.Value) == "false":
		t.holds[i].until = e.Time
	}
}

// OverlapsUntil returns until when two clients believe that they hold a lock, unless something
// else happens. It returns 0 if there is at most one holder.
func (t *Tracker) OverlapsUntil(key string) int64 {
	var last, second int64
	for _, h := range t.holds {
		if h.key == key {
			last, second = max(last, h.until), max(second, min(last, h.until))
		}
	}
	return second
}

// Held reports whether a client is known to hold the lock.
func (t *Tracker) Held(key string) bool {
	return slices.ContainsFunc(t.holds, func(h held) bool { return h.key == key })
}

// Holder returns the preferred client if it holds a lock. Otherwise it returns the holder
// with the latest grant, or "" if there is none.
func (t *Tracker) Holder(preferred string) string {
	last := ""
	for _, h := range t.holds {
		if h.client == preferred {
			return preferred
		}
		last = h.client
	}
	return last
}
