package notation

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Dates says how to read what a date leaves open.
type Dates struct {
	Zone  *time.Location // of dates without one
	Order string         // of dates such as 01/02/2026: DayFirst, MonthFirst, YearFirst, or "" if it is not known
}

// Values of Dates.Order.
const (
	DayFirst   = "dmy"
	MonthFirst = "mdy"
	YearFirst  = "ymd"
)

// date matches the usual forms of a date with a time of day. Its groups are the three parts of the
// date, the hour, the minutes and seconds, the fraction, AM or PM, the offset, and the name of the zone.
var date = regexp.MustCompile(`(?i)^(\d{1,4})[-/.](\d{1,2})[-/.](\d{1,4})(?:[T_\t-]|,? +| @ )(\d{1,2})(:\d\d(?::\d\d)?)(?:[.,](\d+))?[ \x{202f}]?([AP]M)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?( ?[A-Z]{3,5}| [+-]\d{2,4}|\[[\w/+-]+\])?(?: m=\S+)?$`)

var errNoDate = errors.New(`want a date such as 2026-09-21T14:13:21.5Z, or a number such as the seconds or milliseconds since 1970; --field time=DATE+TIME joins two fields`)

var errDayOrMonth = fmt.Errorf("either the day or the month comes first: say which with --date-order %s or %s", DayFirst, MonthFirst)

// Parse returns the time of a date, and whether the text says its zone. A date without a zone
// counts in o.Zone, or else in UTC.
func (o Dates) Parse(text []byte) (t time.Time, zoned bool, err error) {
	if t.UnmarshalText(text) == nil {
		return t, true, nil
	}
	m := date.FindStringSubmatch(string(text))
	if m == nil {
		m = date.FindStringSubmatch(inNumbers(string(text)))
	}
	if m == nil && o.Order == "" && (hasShape(text, "00-00 ") || hasShape(text, "00/00 ")) {
		return t, false, errDayOrMonth
	}
	if m == nil {
		return t, false, errNoDate
	}
	year, month, day, err := o.orderDate(m[1], m[2], m[3], m[0][len(m[1])] == '.')
	if err != nil {
		return t, false, err
	}
	hour, _ := strconv.Atoi(m[4])
	if m[7] != "" {
		if hour %= 12; strings.EqualFold(m[7], "PM") {
			hour += 12
		}
	}
	zone := cmp.Or(o.Zone, time.UTC)
	if m[8] != "" {
		if zone, err = ParseZone(m[8]); err != nil {
			return t, false, errNoDate
		}
	}
	const layout = "2006-1-2 15:04:05"
	local := fmt.Sprintf("%s-%s-%s %02d%s.%s0", year, month, day, hour, (m[5] + ":00")[:6], m[6])
	if t, err = time.ParseInLocation(layout, local, zone); err != nil {
		return t, false, errNoDate
	}
	if name, _ := t.Zone(); m[8] == "" && m[9] != "" && name != strings.TrimSpace(m[9]) {
		return t, false, errors.New("the name of a zone may stand for several: write its offset, as in +02:00, or give its place, as in --zone Europe/Berlin")
	}
	if m[8] == "" && occursTwice(t) {
		return t, false, fmt.Errorf("this time occurs twice in %s, because the clocks went back: give --zone an offset, as in +02:00", zone)
	}
	return t, m[8] != "", nil
}

// otherDates are the layouts of Kibana, Apache, HTTP, the command date, ISO 8601 without separators,
// Redis, Tomcat, java.util.logging and glog.
// zone is the layout of what they say about their zone.
var otherDates = []struct{ layout, zone string }{
	{"Jan 2, 2006 @ 15:04:05", ""}, {"02/Jan/2006:15:04:05 -0700", "-0700"}, {time.RFC1123Z, "-0700"}, {"Mon, 02 Jan 2006 15:04:05 GMT", "Z"},
	{time.UnixDate, " MST"}, {"Mon 02 Jan 2006 03:04:05 PM MST", " MST"}, {"20060102T150405Z0700", "-0700"}, {time.ANSIC, ""}, {"2 Jan 2006 15:04:05", ""}, {"02-Jan-2006 15:04:05", ""},
	{"02-Jan-2006 15:04:05 UTC", "Z"}, {"02/Jan/2006 15:04:05", ""}, {"Jan 2, 2006 3:04:05 PM", ""}, {"Jan 2 2006 15:04:05", ""}, {"20060102 15:04:05", ""},
}

// ParsePartial reads a time without a year, as klog and syslog write it, or one without a date. The
// result is in UTC, in a leap year.
func (o Dates) ParsePartial(text []byte) (t time.Time, hasDay, ok bool) {
	if hasShape(text, "0000-") {
		return t, false, false
	}
	layouts := []string{"0102 15:04:05", time.Stamp, time.TimeOnly, "3:04:05 PM", "2 Jan 15:04:05"}
	switch o.Order {
	case DayFirst:
		layouts = append(layouts, "02-01 15:04:05", "02/01 15:04:05")
	case MonthFirst, YearFirst:
		layouts = append(layouts, "01-02 15:04:05", "01/02 15:04:05")
	}
	for _, layout := range layouts {
		if t, err := time.Parse(layout, string(text)); err == nil {
			return t.AddDate(2004, 0, 0), strings.Contains(layout, "2"), true
		}
	}
	return t, false, false
}

// inNumbers rewrites one of otherDates so that date matches it. It returns "" for other texts.
func inNumbers(text string) string {
	for _, d := range otherDates {
		if t, err := time.Parse(d.layout, text); err == nil {
			return t.Format("2006-01-02 15:04:05.999999999" + d.zone)
		}
	}
	return ""
}

// orderDate tells the year, the month and the day among the parts of a date. A short year comes
// last in a date with dots.
func (o Dates) orderDate(a, b, c string, dots bool) (year, month, day string, err error) {
	if len(a) == 4 {
		return a, b, c, nil
	}
	first, _ := strconv.Atoi(a)
	second, _ := strconv.Atoi(b)
	if len(c) <= 2 && o.Order == YearFirst {
		return "20" + a, b, c, nil
	}
	if len(c) == 2 {
		if o.Order == "" && !dots && len(a) == 2 && second <= 12 && c <= "31" && a != c {
			return "", "", "", fmt.Errorf("the year comes either first or last: say which with --date-order %s, %s or %s", YearFirst, DayFirst, MonthFirst)
		}
		c = "20" + c
	}
	switch {
	case o.Order == DayFirst, o.Order != MonthFirst && (first > 12 || first == second):
		return c, b, a, nil
	case o.Order == MonthFirst, second > 12:
		return c, a, b, nil
	}
	return "", "", "", errDayOrMonth
}

// occursTwice reports whether the clocks of t's zone show its time at another instant, too.
func occursTwice(t time.Time) bool {
	_, before := t.Add(-2 * time.Hour).Zone()
	_, after := t.Add(2 * time.Hour).Zone()
	shift := time.Duration(before-after) * time.Second
	same := func(u time.Time) bool { return u.Format(time.DateTime) == t.Format(time.DateTime) }
	return shift > 0 && (same(t.Add(shift)) || same(t.Add(-shift)))
}

// ParseZone reads an offset such as +02:00, or a name such as Europe/Berlin.
func ParseZone(text string) (*time.Location, error) {
	switch strings.ToUpper(text) {
	case "Z", "UTC", "GMT":
		return time.UTC, nil
	}
	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		if t, err := time.Parse(layout, text); err == nil {
			_, offset := t.Zone()
			return time.FixedZone(text, offset), nil
		}
	}
	return time.LoadLocation(text)
}
