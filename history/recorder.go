package history

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"
)

// Recorder writes events to a file as they happen. Nothing else in a run takes
// timestamps. It is safe for concurrent use.
//
// Events reach the operating system within a millisecond, so they survive if
// the harness is killed later. A goroutine of the recorder writes them. So a
// slow disk does not delay the run unless it falls behind by maxPending bytes.
type Recorder struct {
	start time.Time
	file  io.WriteCloser

	mu       sync.Mutex
	wake     *sync.Cond // tells the writer that pending has grown or closed was set
	hasRoom  *sync.Cond // tells Record that the writer has taken pending
	events   int64
	last     int64
	pending  []byte // lines not yet written
	err      error  // first error of the file
	invalid  error  // error for the first value that was not JSON
	closed   bool
	watchers []func(Event)
	redact   func(string) string // nil for none
	journal  *journalPipe        // nil until Journal is called

	written chan struct{} // closed when the writer has ended
}

const maxPending = 4 << 20

// Create starts a history in a new file at path. Time 0 of the history is now. The caller
// must close the recorder.
func Create(path string) (*Recorder, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create history: %w", err)
	}
	return NewRecorder(f), nil
}

// NewRecorder starts a history that is written to f. Close closes f too.
func NewRecorder(f io.WriteCloser) *Recorder {
	r := &Recorder{
		start:   time.Now(),
		last:    -1,
		file:    f,
		written: make(chan struct{}),
	}
	r.wake, r.hasRoom = sync.NewCond(&r.mu), sync.NewCond(&r.mu)
	go r.write()
	return r
}

// write writes pending whenever it is not empty. Events in quick succession
// share a system call, and a single event is not delayed.
func (r *Recorder) write() {
	defer close(r.written)
	var buf []byte
	r.mu.Lock()
	defer r.mu.Unlock()
	for {
		for len(r.pending) == 0 {
			if r.closed {
				return
			}
			r.wake.Wait()
		}
		buf, r.pending = r.pending, buf[:0]
		r.hasRoom.Broadcast()
		if r.err != nil {
			continue // later events would hide the gap
		}
		r.mu.Unlock()
		_, err := r.file.Write(buf)
		r.mu.Lock()
		r.keepError(err)
	}
}

func (r *Recorder) keepError(err error) {
	if err != nil && r.err == nil {
		r.err = err
	}
}

// firstErr returns the error to report. The caller must hold r.mu.
func (r *Recorder) firstErr() error {
	if r.err != nil {
		return r.err
	}
	return r.invalid
}

// Watch makes Record call f for every later event, in order. f must be quick
// and must not call the recorder.
func (r *Recorder) Watch(f func(Event)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.watchers = append(r.watchers, f)
}

// Redact makes Record replace the Error of every later event with what f returns for it. f must
// not call the recorder.
func (r *Recorder) Redact(f func(string) string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.redact = f
}

// Record stamps e with the next index and the current time, writes it, and
// returns it as written. After a write error the run goes on, but the recorder writes
// nothing more, and Err and Close return the error. So the run can report at its end that
// the history is incomplete. If e.Value is not JSON, the recorder drops only the value,
// but Err and Close return that error as well.
func (r *Recorder) Record(e Event) Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.add(e, r.awaitTurn())
}

// RecordGrant is like Record for an event whose TTL counts from an earlier time, since. It records
// what is left of that lease at the event's own time, but at least 1 ns, because 0 means no lease.
// A caller cannot work that out itself: any wait for the recorder would lengthen the lease.
func (r *Recorder) RecordGrant(e Event, since int64) Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	at := r.awaitTurn()
	if e.TTL > 0 {
		e.TTL = max(1, e.TTL-(at-since))
	}
	return r.add(e, at)
}

// awaitTurn waits until the next event can be added, and returns its time. The caller must hold r.mu.
func (r *Recorder) awaitTurn() int64 {
	for len(r.pending) > maxPending {
		r.hasRoom.Wait()
	}
	r.readJournal()
	return max(r.Now(), r.last+1)
}

// add records an event at the given time, or just after the last event. The caller must hold r.mu.
func (r *Recorder) add(e Event, at int64) Event {
	e.Index = r.events
	e.Time = max(at, r.last+1)
	if r.redact != nil && e.Error != "" {
		e.Error = r.redact(e.Error)
	}
	if r.closed {
		return e
	}
	r.events++
	r.last = e.Time
	before := len(r.pending)
	var err error
	r.pending, err = appendEvent(r.pending, &e)
	if err != nil {
		e.Value = nil
		if r.invalid == nil {
			r.invalid = err
		}
	}
	for _, f := range r.watchers {
		f(e)
	}
	if before == 0 {
		r.wake.Signal()
	}
	return e
}

// Now returns the current time on the history's clock.
func (r *Recorder) Now() int64 { return int64(time.Since(r.start)) }

// Len returns the number of events recorded so far.
func (r *Recorder) Len() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.readJournal()
	return r.events
}

// Err returns the first error, if any.
func (r *Recorder) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.firstErr()
}

// Close writes all pending events and closes the file. It returns the first
// error since Create, also on repeated calls. Events recorded after Close are
// dropped.
func (r *Recorder) Close() error {
	r.mu.Lock()
	r.closeJournal()
	first := !r.closed
	r.closed = true
	r.wake.Signal()
	r.mu.Unlock()
	<-r.written
	r.mu.Lock()
	defer r.mu.Unlock()
	if first {
		r.keepError(r.file.Close())
	}
	if err := r.firstErr(); err != nil {
		return fmt.Errorf("history is incomplete: %w", err)
	}
	return nil
}
