package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A journal is a pipe through which other processes of this machine record their own events.
// They write an invocation before they act, and the recorder empties the pipe before it stamps an
// event. So an operation still begins before its request and ends after its answer.

// journalLine is the most that Linux writes to a pipe in one piece (PIPE_BUF).
const journalLine = 4096

// Journal is the end of a journal to which a process writes. It is safe for concurrent use.
//
// Deprecated: Record all events in one process, with [Recorder.Record].
type Journal struct {
	to   io.Writer
	zero int64

	mu      sync.Mutex
	events  int64
	pending [][]byte // lines
}

// OpenJournal returns a journal for the results of [Recorder.Journal] in the parent process.
//
// Deprecated: Record all events in one process, with [Recorder.Record].
func OpenJournal(to io.Writer, zero int64) *Journal { return &Journal{to: to, zero: zero} }

// Now returns the current time on the history's clock.
func (j *Journal) Now() int64 { return monotonic() - j.zero }

// Add stamps an event with the time and the journal's own index, and keeps it until Flush.
func (j *Journal) Add(e Event) Event {
	j.mu.Lock()
	defer j.mu.Unlock()
	e.Index, e.Time = j.events, j.Now()
	j.events++
	line, err := appendEvent(nil, &e)
	if err != nil || len(line) > journalLine {
		e.Value, e.Error = nil, "the value or the error does not fit into a line of the journal"
		line, _ = appendEvent(nil, &e) // only a value can fail
	}
	j.pending = append(j.pending, line)
	return e
}

// Flush writes the added events. Call it before you do what they announce.
func (j *Journal) Flush() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	for ; len(j.pending) > 0; j.pending = j.pending[1:] {
		if _, err := j.to.Write(j.pending[0]); err != nil {
			return fmt.Errorf("journal: %w", err)
		}
	}
	return nil
}

// monotonic reads the clock that all processes share. It makes a system call, which the fault
// "clock" does not change.
func monotonic() int64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // fails only for an unknown clock
	return t.Nano()
}

// journalPipe is the recorder's end of a journal. Recorder.mu guards it.
type journalPipe struct {
	from, to *os.File
	zero     int64
	unread   []byte
	open     map[string]journalOp // by process
	invoked  map[journalOp]Event  // invocations of operations whose outcome is unknown
}

// journalOp names an operation by the index of its invocation in its process's journal.
type journalOp struct {
	process string
	index   int64
}

// Journal returns a file for child processes to inherit, and the history's time 0. Both are for
// [OpenJournal]. Close closes the file.
//
// Deprecated: Record all events in one process, with [Recorder.Record].
func (r *Recorder) Journal() (to *os.File, zero int64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, 0, fmt.Errorf("journal: %w", os.ErrClosed)
	}
	if r.journal == nil {
		j := &journalPipe{zero: monotonic() - r.Now(), open: map[string]journalOp{}, invoked: map[journalOp]Event{}}
		if j.from, j.to, err = os.Pipe(); err != nil {
			return nil, 0, fmt.Errorf("journal: %w", err)
		}
		r.journal = j
		go r.followJournal()
	}
	return r.journal.to, r.journal.zero, nil
}

// Invocation returns the history's index for the nth event in a process's journal, if that event
// invoked an operation whose outcome is unknown.
//
// Deprecated: Record all events in one process, with [Recorder.Record].
func (r *Recorder) Invocation(process string, n int64) (index int64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.journal == nil {
		return 0, false
	}
	r.readJournal()
	e, ok := r.journal.invoked[journalOp{process, n}]
	return e.Index, ok
}

// Abandon records that a process will not write the outcome of its open operation to the journal.
//
// Deprecated: Record all events in one process, with [Recorder.Record].
func (r *Recorder) Abandon(process, why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.journal == nil {
		return
	}
	r.readJournal()
	if op, ok := r.journal.open[process]; ok {
		e := r.journal.invoked[op]
		r.addFromJournal(Event{Time: r.Now(), Process: process, Type: Info, F: e.F, Key: e.Key, Error: why})
	}
}

// followJournal empties the pipe every millisecond, until the recorder is closed.
func (r *Recorder) followJournal() {
	for closed := false; !closed; time.Sleep(time.Millisecond) {
		r.mu.Lock()
		r.readJournal()
		closed = r.closed
		r.mu.Unlock()
	}
}

// readJournal records the events that are in the pipe, if there is one. The caller must hold r.mu.
func (r *Recorder) readJournal() {
	j := r.journal
	if j == nil {
		return
	}
	r.keepError(j.read())
	for {
		line, rest, whole := bytes.Cut(j.unread, []byte("\n"))
		if !whole {
			return
		}
		j.unread = rest
		var e Event
		if err := json.Unmarshal(line, &e); err != nil {
			r.invalid = cmp.Or(r.invalid, fmt.Errorf("a client's journal is damaged: %w", err))
			continue
		}
		r.addFromJournal(e)
	}
}

// read moves what is in the pipe to unread, without waiting for more.
func (j *journalPipe) read() error {
	conn, err := j.from.SyscallConn()
	if err != nil {
		return err
	}
	return conn.Control(func(fd uintptr) {
		var buf [journalLine]byte
		for n := len(buf); n == len(buf); {
			n, _ = unix.Read(int(fd), buf[:]) // fails if the pipe is empty
			j.unread = append(j.unread, buf[:max(n, 0)]...)
		}
	})
}

func (r *Recorder) addFromJournal(e Event) {
	j, recorded := r.journal, r.add(e, e.Time)
	if e.Type == Invoke {
		op := journalOp{e.Process, e.Index}
		j.open[e.Process], j.invoked[op] = op, recorded
	} else if op, ok := j.open[e.Process]; ok && j.invoked[op].F == e.F && j.invoked[op].Key == e.Key {
		delete(j.open, e.Process)
		if e.Type != Info {
			delete(j.invoked, op)
		}
	}
}

// closeJournal records what is left in the pipe, and closes it. The caller must hold r.mu.
func (r *Recorder) closeJournal() {
	if j := r.journal; j != nil {
		r.readJournal()
		j.to.Close()
		j.from.Close()
		r.journal = nil
	}
}
