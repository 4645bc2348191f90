package logs

import (
	"bytes"
	"encoding/json"
	"errors"
	"regexp"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/logs/rows"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// readHistory reads a file that lockcheck or Jepsen wrote, in the order of its lines. It returns nil
// for any other file, and for one whose events need more care.
func readHistory(f *file, src stream.Source, o *Options) (*Log, error) {
	read := history.ReadOptions{Name: f.name, Format: o.Format, Size: f.size}
	var done int64
	in, packed, err := stream.Unpack(stream.Counted(stream.Start(src), func(n int) {
		if done += int64(n); o.Progress != nil {
			o.Progress(done)
		}
	}))
	if err != nil {
		return nil, nil
	}
	begin, _ := in.Peek(stream.Peek)
	if format := o.formatOf(begin); format == FormatCSV || format == FormatText || format == history.FormatJSONL && !isRecorded(begin) {
		return nil, nil
	}
	if packed {
		read.Size = 0
	}
	h, err := history.Decode(in, read)
	if syntax, ok := errors.AsType[*history.SyntaxError](err); ok && syntax.Msg == rows.ErrLongLine.Error() {
		return nil, err // no other reader would take it
	}
	if err != nil || needsMerging(h) {
		return nil, nil
	}
	l := &Log{History: h, Read: read, text: src, packed: packed}
	l.Reading.Clocks = o.Checker.Skew > 0
	l.Reading.Unread = verdict.Discarded(h)
	return l, nil
}

// needsMerging reports whether package history had to ignore the times or the words of events.
func needsMerging(h *history.History) bool {
	broken := h.Broken[history.UnknownF] + h.Broken[history.UnknownType]
	if h.Format == history.FormatJSONL {
		broken += h.Broken[history.IndexOrder] + h.Broken[history.ReusedIndex]
	}
	return broken > 0 || h.Misordered != "" || len(h.Ops) == 0 && h.Broken[history.NoInvocation] > 0
}

// header matches the beginning of the history of a run.
var header = regexp.MustCompile(`^\{"index":\d+,"time":\d+,"process":"harness"`)

// isRecorded reports whether JSON begins as a history that lockcheck wrote.
func isRecorded(begin []byte) bool {
	if header.Match(begin) {
		return true
	}
	var times span
	for line := range bytes.Lines(begin) {
		if len(begin) == stream.Peek && !bytes.HasSuffix(line, []byte("\n")) {
			break
		}
		var e history.Event
		d := json.NewDecoder(bytes.NewReader(line))
		d.DisallowUnknownFields()
		if !bytes.HasPrefix(line, []byte(`{"index":`)) || d.Decode(&e) != nil || e.Key == "" && e.F == history.Acquire {
			return false
		}
		times.add(e.Time)
	}
	return times.n > 0 && (epochUnit(times.first) == 0 || times.couldBeRun())
}
