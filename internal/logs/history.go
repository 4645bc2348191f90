package logs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"

	"github.com/lockcheck/lockcheck/history"
)

// readHistory reads a file that lockcheck or Jepsen wrote, in the order of its lines. It returns nil
// for any other file, and for one whose events need more care.
func readHistory(f *file, src source, o *Options) *Log {
	read := history.ReadOptions{Name: f.name, Format: o.Format, Size: f.size}
	var done int64
	in, packed, err := unpack(counted{start(src), func(n int) {
		if done += int64(n); o.Progress != nil {
			o.Progress(done)
		}
	}})
	if err != nil {
		return nil
	}
	begin, _ := in.Peek(peek)
	if format := o.formatOf(begin); format == FormatCSV || format == history.FormatJSONL && !isRecorded(begin) {
		return nil
	}
	if packed {
		read.Size = 0
	}
	h, err := history.Decode(in, read)
	if err != nil || h.Misordered != "" || h.Broken[history.UnknownF]+h.Broken[history.UnknownType] > 0 {
		return nil
	}
	for code := range h.Broken {
		if h.Format == history.FormatJSONL && code != history.IndexGap && code != history.DuplicateEvent && code != history.StillOpen {
			return nil
		}
	}
	l := &Log{History: h, Read: read, text: src, packed: packed}
	l.Reading.Clocks = o.Checker.Skew > 0
	l.Reading.Unread = discarded(h)
	return l
}

// discarded says which events package history could not use.
func discarded(h *history.History) []string {
	for _, a := range h.Assumptions {
		if a.Code.Discards() {
			return []string{fmt.Sprintf("%s: %s, so a grant or a release may be missing", a.Place(), a.Why)}
		}
	}
	return nil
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
		if len(begin) == peek && !bytes.HasSuffix(line, []byte("\n")) {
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
