package logs

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"runtime/debug"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// longestLog is the longest time from the first event to the last, in nanoseconds: 36 years.
const longestLog = 1<<60 - MaxEvents*3

// writer writes events as the lines of a history.
type writer struct {
	*reader
	out     *bufio.Writer
	line    []byte
	last    int64           // time of the last line
	origins []place         // by index in the history
	indexes map[int32]int64 // of invocations, by their index in the logs
}

// write returns the history of the ordered events. missing is the result of missingCalls.
func (r *reader) write(missing map[int][]int) (*Log, error) {
	if n := len(r.events); n > 0 && r.events[n-1].time-r.zero > longestLog {
		return nil, r.errorAt(r.events[n-1].at, "this time is more than 36 years after the first: mend the line, or check --time-unit")
	}
	text := &stream.Spool{}
	w := &writer{reader: r, out: bufio.NewWriterSize(text, stream.Peek), last: -1, origins: make([]place, 0, len(r.events)), indexes: map[int32]int64{}}
	for i := -1; i < len(r.events); i++ {
		if i >= 0 {
			w.writeEvent(&r.events[i])
		}
		for _, answer := range missing[i] {
			w.writeRequest(&r.events[answer], r.events[max(i, 0)].time)
		}
	}
	if err := w.out.Flush(); err != nil {
		return nil, errors.Join(err, text.Close())
	}
	l := &Log{Reading: r.reading, Read: history.ReadOptions{Name: r.files[0].name, Format: history.FormatJSONL, MaxLine: 8 * history.MaxLine, Size: text.Size()}, text: text}
	files, origins, timeless, format := r.files, w.origins, r.timeless, r.format
	l.Reading.Origin = func(index int64) string { return where(files, origins[index]) }

	// Free the events before decoding, so that they and the history are not in memory together.
	if *r = (reader{}); len(origins) > 1<<17 {
		debug.FreeOSMemory()
	}
	h, err := history.Decode(l.Text(), l.Read)
	if err != nil {
		return nil, errors.Join(err, text.Close())
	}
	h.Timeless, h.Format = timeless, cmp.Or(format, h.Format)
	for i := range h.Assumptions {
		a := &h.Assumptions[i]
		f, line := locate(files, origins[a.Index])
		a.File, a.Line = f.name, line
	}
	if l.History = h; len(l.Reading.Unread) == 0 {
		l.Reading.Unread = verdict.Discarded(h)
	}
	return l, nil
}

func (w *writer) writeEvent(e *event) {
	if e.flags&(waits|alive) != 0 {
		return
	}
	if e.flags&standalone != 0 {
		w.writeRequest(e, e.time)
	}
	d := &w.details[e.detail]
	out := w.convert(e)
	if d.text != nil {
		out.F, out.Client, out.Error = cmp.Or(out.F, d.text.f), d.text.client, cmp.Or(out.Error, d.text.error)
	}
	if !w.reading.OnlyMutex {
		out.TTL = d.ttl
	}
	if d.until != 0 {
		out.Until = min(max(d.until-w.zero, 1), longestLog)
	}
	if d.delivery != history.MaybeSent && out.Type == history.Fail {
		out.Sent = new(d.delivery == history.Sent)
	}
	if d.hasOp {
		if op, found := w.indexes[int32(d.op)]; found {
			out.Op = new(op)
		}
	}
	if e.phase == invoked && e.index >= 0 && e.op > skip { // the resource applies only reads and writes
		w.indexes[e.index] = int64(len(w.origins))
	}
	w.writeLine(&out, e.time, e.at)
	if e.flags&lastSign != 0 {
		w.writeLine(&history.Event{Process: out.Process, Type: history.Info, F: history.Lost, Key: out.Key, Error: history.Inferred}, e.time, e.at)
	}
}

// writeRequest writes an invoke event for an answer whose request is not in the log.
func (w *writer) writeRequest(answer *event, time int64) {
	out := w.convert(answer)
	out.Type, out.Error = history.Invoke, history.Inferred
	w.writeLine(&out, time, answer.at)
}

// convert returns the fields that a request and its answer share.
func (w *writer) convert(e *event) history.Event {
	out := history.Event{Process: w.processes.all[e.process], Type: phases[e.phase], F: operations[e.op], Key: w.keys.all[e.key]}
	d := &w.details[e.detail]
	if d.hasToken {
		out.Token = &d.token
	}
	if e.flags&firstSign != 0 {
		out.F, out.Error = history.Acquire, history.AlreadyHeld
	}
	if d.text != nil {
		out.Value = json.RawMessage(d.text.value)
	}
	return out
}

// writeLine gives an event its index and its time. The times of a history rise strictly.
func (w *writer) writeLine(e *history.Event, time int64, at place) {
	e.Index, e.Time = int64(len(w.origins)), max(time-w.zero, w.last+1)
	w.last, w.origins = e.Time, append(w.origins, at)
	w.line, _ = e.AppendLine(w.line[:0]) // the value is valid
	_, _ = w.out.Write(w.line)           // Flush returns the error
}
