package logs

import (
	"cmp"
	"time"
)

// calendar records the months of the times without a year, and the hours of those without a date.
type calendar struct {
	months  [12]bool
	hours   [24]bool
	leapDay bool
	// layout formats a time for the report if its year or date is unknown. Otherwise it is "".
	layout string
}

// add records a time that notation.ParsePartial returned, and returns its kind.
func (c *calendar) add(t time.Time, hasDay bool) stamp {
	if !hasDay {
		c.hours[t.Hour()] = true
		return dateless
	}
	c.months[t.Month()-1], c.leapDay = true, c.leapDay || t.Month() == time.February && t.Day() == 29
	return yearless
}

// beginning returns the first of the hours or months that occur, which may be late in the day or year. It
// reports false if they spread over more than a quarter of it, because their order is then a guess.
func beginning(occur []bool) (first int, certain bool) {
	for first := range occur {
		certain = occur[first]
		for i := len(occur) / 4; i < len(occur); i++ {
			certain = certain && !occur[(first+i)%len(occur)]
		}
		if certain {
			return first, true
		}
	}
	return 0, false
}

// completeDates gives a year and a day to the times that lack them: those of --date, or else those
// that put them next to the other events.
func (r *reader) completeDates() error {
	for _, kind := range []stamp{yearless, dateless} {
		if err := r.complete(kind); err != nil {
			return err
		}
	}
	if n := r.stamps[localDate].n; n > 0 && n < int64(len(r.events)) {
		r.borrowZones()
	}
	return nil
}

func (r *reader) complete(kind stamp) error {
	c, all := &r.calendar, r.stamps[kind]
	if all.n == 0 {
		return nil
	}
	occur, lacks, cycle, layout := c.months[:], "year", 365*24*time.Hour, "Jan 2 15:04:05.999999999"
	if kind == dateless {
		occur, lacks, cycle, layout = c.hours[:], "day", 24*time.Hour, "15:04:05.999999999"
	}
	first, certain := beginning(occur)
	zone := cmp.Or(r.Dates.Zone, time.UTC)
	// date gives t the year or day of start, plus later years or days.
	date := func(t int64, start time.Time, later int) time.Time {
		u := time.Unix(0, t).UTC()
		if kind == yearless && int(u.Month())-1 < first || kind == dateless && u.Hour() < first {
			later++
		}
		year, month, day := start.AddDate(0, 0, later).Date()
		if kind == yearless {
			year, month, day = start.Year()+later, u.Month(), u.Day()
		}
		return time.Date(year, month, day, u.Hour(), u.Minute(), u.Second(), u.Nanosecond(), zone)
	}
	start, later, dated := r.Date, 0, r.dated()
	switch {
	case !start.IsZero():
		certain = true
	case dated.n > 0:
		start = time.Unix(0, dated.first).In(zone)
		later = int(start.Sub(date(all.first, start, 0)).Round(cycle) / cycle)
		certain = certain && dated.last-dated.first < int64(cycle/4)
	default:
		start, zone, c.layout = c.anyYear(first), time.UTC, layout
	}
	if !certain {
		return r.errorAt(all.at, "this time has no %s, and the logs are too long to tell it: cut them to one %[1]s, and give their first day with --date YYYY-MM-DD", lacks)
	}
	if r.Date.IsZero() {
		r.note("times without a %s count as close to each other as they can be (--date)", lacks)
	}
	becomes := localDate
	if r.Dates.Zone != nil {
		becomes = zonedDate
	}
	r.restamp(kind, func(e *event) { e.time, e.stamp = date(e.time, start, later).UnixNano(), becomes })
	return nil
}

// anyYear chooses a year for logs that state none. month is their first one, counted from 0. February has 29 days
// only if a line says so.
func (c *calendar) anyYear(month int) time.Time {
	year := 2001
	if c.leapDay {
		year = 2004 - min(month/2, 1)
	}
	return time.Date(year, time.June, 1, 0, 0, 0, 0, time.UTC)
}

// dated returns the first and the last time of the events that have whole dates.
func (r *reader) dated() (all span) {
	for _, s := range r.stamps[epochSeconds : localDate+1] {
		if s.n > 0 {
			all.add(s.first)
			all.add(s.last)
		}
	}
	return all
}

// borrowZones marks the times without a zone as UTC if other lines of their file confirm that.
func (r *reader) borrowZones() {
	r.restamp(localDate, func(e *event) {
		if fileAt(r.files, e.at).inUTC {
			e.stamp = zonedDate
		}
	})
	r.note("times without a zone count as UTC, because the lines next to them agree with that (--zone)")
}

// restamp changes the times of one kind.
func (r *reader) restamp(kind stamp, change func(*event)) {
	r.stamps[kind] = span{}
	for i := range r.events {
		if e := &r.events[i]; e.stamp == kind {
			change(e)
			r.countTime(e)
		}
	}
}

// describeZero says which time is 0 ms in the report.
func (r *reader) describeZero() string {
	return "0 ms is " + time.Unix(0, r.zero).UTC().Format(cmp.Or(r.calendar.layout, time.RFC3339Nano))
}
