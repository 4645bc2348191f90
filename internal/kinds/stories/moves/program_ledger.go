package moves

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// ledger knows which locks of a program are in use. It judges nothing: it only says which locks are worth a try.
// Its methods and those of its entries may be called concurrently.
type ledger struct {
	entries []*entry
	calls   atomic.Int64 // that have ended
}

// entry is one lock of a program.
type entry struct {
	name string

	mu sync.Mutex
	usage
}

// usage is how threads have used a lock.
type usage struct {
	users   int       // the threads that hold the lock or ask for it
	holders int       // those of them that hold it
	process int       // that of the last holder, or else of the first thread that asked
	granted time.Time // when the last grant came
	touched time.Time // when a thread last began or ended its use; zero if none has
}

func newLedger(names []string) *ledger {
	l := new(ledger)
	for _, name := range names {
		l.entries = append(l.entries, &entry{name: name})
	}
	return l
}

// find returns the locks whose usage meets a condition, the one that was touched last first.
func (l *ledger) find(condition func(usage) bool) (found []*entry) {
	touched := map[*entry]time.Time{}
	for _, e := range l.entries {
		if u := e.read(); condition(u) {
			found = append(found, e)
			touched[e] = u.touched
		}
	}
	slices.SortStableFunc(found, func(a, b *entry) int { return touched[b].Compare(touched[a]) })
	return found
}

func (e *entry) read() usage {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.usage
}

// enter notes that a thread of a process asks for the lock.
func (e *entry) enter(process int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.touched.IsZero() {
		e.process = process
	}
	e.users++
	e.touched = time.Now()
}

func (e *entry) grant(process int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.holders++
	e.process = process
	e.granted = time.Now()
}

// leave notes that a thread no longer uses the lock. held is true after a release, and false after a failed acquire.
func (e *entry) leave(held bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if held {
		e.holders--
	}
	e.users--
	e.touched = time.Now()
}
