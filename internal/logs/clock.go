package logs

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/rows"
)

// stamp is the kind of a time in a log.
type stamp uint8

const (
	noStamp stamp = iota
	// relative is a number that counts from an unknown moment.
	relative
	// The next four are numbers that may count from 1970. Their size gives their unit.
	epochSeconds
	epochMillis
	epochMicros
	epochNanos
	// epoch is a number that certainly counts from 1970.
	epoch
	zonedDate
	localDate
	// The last two become dates when all files are read.
	yearless
	dateless
	stampCount
)

// zoned reports whether a time of this kind is the same moment everywhere.
func (s stamp) zoned() bool { return s > relative && s <= zonedDate }

var epochUnits = map[stamp]time.Duration{epochSeconds: time.Second, epochMillis: time.Millisecond, epochMicros: time.Microsecond, epochNanos: time.Nanosecond}

// A number may count from 1970 if it then lies between these seconds: from 2001 to 2096.
const firstEpoch, lastEpoch = 1e9, 4e9

// epochUnit returns the unit in which n is a time since 1970, or noStamp.
func epochUnit(n int64) stamp {
	for s := epochSeconds; s <= epochNanos; s, n = s+1, n/1000 {
		if firstEpoch <= n && n < lastEpoch {
			return s
		}
	}
	return noStamp
}

// span describes some times.
type span struct {
	n           int64
	first, last int64
	at          place // of the first one that was added
}

func (s *span) add(t int64) {
	if s.n++; s.n == 1 {
		s.first, s.last = t, t
	}
	s.first, s.last = min(s.first, t), max(s.last, t)
}

// in returns the span of the numbers that were multiplied by a unit.
func (s span) in(unit time.Duration) span {
	s.first, s.last = s.first/int64(unit), s.last/int64(unit)
	return s
}

// dense reports whether the times, as nanoseconds, are closer together than the events of a real lock.
func (s span) dense() bool { return s.n > 1 && (s.last-s.first)/(s.n-1) < int64(10*time.Microsecond) }

// couldBeRun reports whether the times may be nanoseconds since the start of a run.
func (s span) couldBeRun() bool { return s.first < int64(24*time.Hour) && !s.dense() }

// parseTime returns a time in nanoseconds. For a number that may count from 1970, it assumes that it does.
func (r *reader) parseTime(c rows.Cell) (int64, stamp, error) {
	if len(c.Text) == 0 {
		return 0, noStamp, nil
	}
	d, isNumber := notation.Decimal{}, false
	if !slices.Contains(c.Text, ':') {
		d, isNumber = notation.ParseDecimal(c.Text)
	}
	if !isNumber {
		if t, hasDay, ok := r.Dates.ParsePartial(c.Text); ok {
			return t.UnixNano(), r.calendar.add(t, hasDay), nil
		}
		t, zoned, err := r.Dates.Parse(c.Text)
		switch {
		case err != nil:
			return 0, 0, err
		case t.Unix() < firstEpoch || t.Unix() >= lastEpoch:
			return 0, 0, errors.New("the date is not between 2001 and 2096")
		case zoned || r.Dates.Zone != nil:
			return t.UnixNano(), zonedDate, nil
		}
		return t.UnixNano(), localDate, nil
	}
	unit, kind := cmp.Or(r.TimeUnit, r.unitOf(c.Name)), epochUnit(d.Whole)
	switch {
	case unit != 0 && unit == epochUnits[kind], unit == 0 && kind != noStamp && d.Billionths != 0:
		unit, kind = epochUnits[kind], epoch
	case unit != 0:
		r.unitStated, kind = true, relative
	case kind != noStamp:
		unit = epochUnits[kind]
	case d.Billionths != 0:
		return 0, 0, errors.New("its unit is not known: give --time-unit s, ms, us or ns")
	default:
		unit, kind = time.Nanosecond, relative
	}
	t, ok := d.Times(unit)
	if !ok {
		return 0, 0, errors.New("it is too large: check --time-unit")
	}
	return t, kind, nil
}

// recordResolution records the last digit of a time that a client wrote. Many programs drop zeros at
// the end, so the client's finest one counts.
func (r *reader) recordResolution(e *event, text []byte) {
	resolution := time.Second
	if e.stamp < zonedDate && !slices.Contains(text, ':') {
		whole, _ := notation.ParseDecimal(text)
		if resolution = epochUnits[epochUnit(whole.Whole)]; bytes.ContainsAny(text, "eE") {
			resolution = 0
		}
	}
	if point := bytes.LastIndexAny(text, ".,"); point > bytes.IndexByte(text, ':') {
		for _, c := range text[point+1:] {
			if c < '0' || c > '9' {
				break
			}
			resolution /= 10
		}
	}
	if int(e.process) == len(r.resolutions) {
		r.resolutions = append(r.resolutions, resolution)
	}
	r.resolutions[e.process] = min(r.resolutions[e.process], resolution)
}

// unitOf returns the unit in the name of a field, or 0.
func (r *reader) unitOf(name []byte) time.Duration {
	unit, found := r.units[string(name)]
	if !found {
		unit = notation.UnitOfName(name)
		r.units[string(name)] = unit
	}
	return unit
}

// setClock decides how the times of all events compare, and says so in the notes.
func (r *reader) setClock() error {
	if err := r.completeDates(); err != nil {
		return err
	}
	total, s := int64(len(r.events)), &r.stamps
	switch {
	case s[noStamp].n == total && (len(r.files) == 1 || total == 0):
		r.timeless = true
		if total > 0 && r.format == "" {
			r.note(`no event has a "time", so the lines count in their order; joined logs would hide an overlap`)
		}
		return nil
	case s[noStamp].n > 0:
		return r.errorAt(s[noStamp].at, `there is no "time", so the event has no place among the others: give each event a time, or name its field with --field time=NAME`)
	}
	r.wall = r.countsFrom1970()
	switch {
	case r.wall && s[relative].n > 0:
		return r.errorAt(s[relative].at, "this time is no date, unlike the others: mend the line, or give --time-unit if all times count from one moment")
	case s[localDate].n > 0 && s[localDate].n < total:
		return r.errorAt(s[localDate].at, "this time has no zone, unlike the others: give it with --zone, as in --zone UTC or --zone Europe/Berlin")
	case r.smallTTL != 0 && (r.wall || r.unitStated && r.TimeUnit != time.Nanosecond):
		return r.errorAt(r.smallTTL, `the unit of "ttl" is not known: give --ttl-unit s, ms, us or ns`)
	case r.wall:
		r.setWallClock()
		return nil
	}
	return r.setRelativeClock()
}

// countsFrom1970 reports whether the times are dates. lockcheck's own times are nanoseconds since the
// start of a run, so the time 1790000001 is either in its second second, or in September 2026.
func (r *reader) countsFrom1970() bool {
	s, total := &r.stamps, int64(len(r.events))
	if s[epochMicros].n+s[epochNanos].n+s[epoch].n+s[zonedDate].n+s[localDate].n > 0 {
		return !r.recorded || s[epochMicros].n == 0
	}
	seconds, millis := s[epochSeconds], s[epochMillis]
	dates := span{}
	for _, x := range []span{seconds, millis} {
		if x.n > 0 {
			dates.add(x.first)
			dates.add(x.last)
		}
	}
	const year = int64(365 * 24 * time.Hour)
	switch {
	case dates.n == 0, dates.last-dates.first > year:
		return false
	case r.indexed == total, s[relative].n > 0:
		return 2*(seconds.n+millis.n) > total && (seconds.in(time.Second).dense() || millis.in(time.Millisecond).dense())
	}
	return true
}

// roundByChance is the number of events from which round times show that the clocks are coarse,
// however many digits they write.
const roundByChance = 10

func (r *reader) setWallClock() {
	tick, all := time.Minute, span{}
	for i := range r.events {
		t := r.events[i].time
		for all.add(t); t%int64(tick) != 0; {
			tick = min(tick/10, time.Second)
		}
	}
	r.zero, r.reading.Clocks, r.reading.Tick = all.first, true, tick
	r.reading.Resolution = max(slices.Max(r.resolutions), tick)
	if all.n < roundByChance {
		r.reading.Resolution = max(slices.Max(r.resolutions), min(tick, time.Millisecond))
	}
	text := r.describeZero()
	var units []string
	for s, name := range []string{epochSeconds: "seconds", epochMillis: "milliseconds", epochMicros: "microseconds", epochNanos: "nanoseconds"} {
		if name != "" && r.stamps[s].n > 0 {
			units = append(units, name)
		}
	}
	if len(units) > 0 {
		text += fmt.Sprintf(", if the times are %s since 1970", strings.Join(units, " and "))
	}
	if r.stamps[localDate].n > 0 {
		text += ", if all times are in UTC (--zone)"
		r.doubtZones()
	}
	if step := max(tick, r.reading.Resolution); step >= time.Second {
		text += fmt.Sprintf("; times come in steps of %v, so a shorter overlap cannot show", step)
	}
	r.note("%s", text)
}

// doubtZones looks for files without zones that lie so far apart that their hosts may be in different ones.
func (r *reader) doubtZones() {
	const apart = int64(25 * time.Minute) // zones differ by at least half an hour
	files := slices.DeleteFunc(slices.Clone(r.files), func(f *file) bool { return f.dates.n == 0 })
	slices.SortFunc(files, func(a, b *file) int { return cmp.Compare(a.dates.first, b.dates.first) })
	latest := files[0]
	for _, f := range files {
		if gap := f.dates.first - latest.dates.last; gap > apart {
			r.reading.Gaps = append(r.reading.Gaps, fmt.Sprintf("%s begins %v after the end of %s, and the times have no zone: confirm with --zone that the hosts share one, or add the zones to the times",
				f.name, time.Duration(gap).Round(time.Minute), latest.name))
			return
		}
		if f.dates.last > latest.dates.last {
			latest = f
		}
	}
}

func (r *reader) setRelativeClock() error {
	var all span
	for i := range r.events {
		e := &r.events[i]
		e.time = asNanoseconds(e.time, e.stamp)
		all.add(e.time)
	}
	for i := range r.details {
		d := &r.details[i]
		d.until = asNanoseconds(d.until, d.untilStamp)
	}
	r.zero, r.reading.Clocks = min(all.first, 0), len(r.files) > 1 || r.Checker.Skew > 0
	if r.unitStated {
		return nil
	}
	if all.dense() && max(time.Duration(r.Checker.TTL), r.Checker.Skew, r.longestTTL) >= time.Millisecond {
		return r.errorAt(r.events[0].at, "as nanoseconds, the times would all lie within %v: give --time-unit s, ms, us or ns", time.Duration(all.last-all.first))
	}
	if r.restarted != 0 {
		return r.errorAt(r.restarted, "this file counts its events from 0 again, and the times are no dates, so the files may come from different runs: check them one by one, or give --time-unit if they share a clock")
	}
	if !r.recorded && r.format == "" {
		r.note("the times are no dates, so they count as nanoseconds on one clock (--time-unit)")
	}
	return nil
}

// asNanoseconds returns the number from which a time since 1970 was made.
func asNanoseconds(t int64, kind stamp) int64 { return t / int64(cmp.Or(epochUnits[kind], 1)) }
