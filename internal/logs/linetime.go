package logs

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/logs/rows"
)

// lineTime is the time of a line, which need not be an event.
type lineTime struct {
	time  int64
	stamp stamp
	text  []byte
	at    place
}

const (
	zoneStep     = 15 * time.Minute // all zones differ by multiples of it
	longestDelay = 2 * time.Minute  // between two times that show how their zones differ
)

// rowTime returns the time of the current row. If a collector has added a time to the program's own, the
// program's counts, because output may be buffered. The collector's supplies its date and zone.
func (r *reader) rowTime() (t lineTime, err error) {
	outer, times := r.columns.get(fieldTime), r.message.Times
	t = lineTime{text: outer.Text, at: r.lines}
	if t.time, t.stamp, err = r.parseTime(outer); err != nil {
		return t, wrongCell(outer, err)
	}
	if len(times) < 2 || r.Fields.mapped[fieldTime] != nil {
		return t, nil
	}
	inner := times[len(times)-1]
	own := lineTime{text: inner.Text, at: r.lines}
	if own.time, own.stamp, _ = r.parseTime(inner); own.stamp <= relative {
		return t, nil
	}
	delay := time.Duration(t.time - own.time)
	switch delay -= delay.Round(zoneStep); {
	case own.time%int64(time.Second) == 0 && delay >= 0 && delay < time.Second && !bytes.ContainsAny(own.text, ".,"):
		return t, nil // the same time, but finer
	case own.stamp.zoned() && (!t.stamp.zoned() || time.Duration(t.time-own.time).Abs() <= longestDelay):
	case !own.stamp.zoned() && delay.Abs() <= longestDelay:
		own.time, own.stamp = t.time-int64(delay), t.stamp
	case r.Dates.Zone == nil:
		return t, fmt.Errorf("the line has the times %s and %s: if it was written at the second, confirm that with --zone; otherwise remove the second", quote(t.text), quote(own.text))
	}
	return own, nil
}

// follow records the time of a file's next line. If a line without a zone agrees with its neighbour's
// time in UTC, the file is in UTC.
func (f *file) follow(t lineTime) {
	if p := &f.previous; !f.inUTC && min(p.stamp, t.stamp) > relative && p.stamp.zoned() != t.stamp.zoned() {
		ahead := time.Duration(p.time - t.time)
		f.inUTC = (ahead - ahead.Round(24*time.Hour)).Abs() <= longestDelay
	}
	t.text = append(f.previous.text[:0], t.text...)
	f.previous = t
}

// passTime records the time of a message that is no event. It shows that its client still runs.
func (r *reader) passTime(f *file, row *rows.Row) {
	if len(r.message.Times) == 0 || !row.Text && !r.inWords {
		return
	}
	defer r.columns.withdraw(slices.Clone(r.columns.unread))
	r.supplyPlace(f, row)
	t, err := r.rowTime()
	if err != nil {
		return
	}
	f.follow(t)
	name := r.columns.get(fieldProcess).Text
	id := r.processes.ids[string(name)]
	if id == 0 && string(name) != f.client && len(r.hosts) < MaxFields {
		r.hosts[string(name)] = true
	}
	if last := r.lastLines[id]; id != 0 && r.stamps[t.stamp].n > 0 && (t.time > last.time || t.stamp > localDate) {
		r.lastLines[id] = event{time: t.time, stamp: t.stamp, at: t.at, process: id, index: -1, op: skip, flags: alive}
	}
}

// keepLastLines adds the latest message of each client to the events.
func (r *reader) keepLastLines() error {
	if !r.inWords {
		return nil
	}
	for _, e := range slices.SortedFunc(maps.Values(r.lastLines), func(a, b event) int { return cmp.Compare(a.at, b.at) }) {
		if err := r.keep(e); err != nil {
			return err
		}
	}
	return nil
}
