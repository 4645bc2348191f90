package normalize

import (
	"math"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// distance returns how far t may have lain ahead when it was written. The result is a range, because the write happened
// at an unknown moment since the restore. Each end has a second of slack, because programs round times to whole seconds.
func (s State) distance(t time.Time) servicelog.Distance {
	left := t.Sub(s.Time).Seconds()
	least := int64(math.Floor(left)) - 1
	most := int64(math.Ceil(left+s.Age.Seconds())) + 1
	return servicelog.Distance{least, most}
}

// distanceOf parses value as a time, and returns how far that time lay ahead. ok is false if value is not a time.
func (s State) distanceOf(value string) (_ servicelog.Distance, ok bool) {
	t, ok := timeOf(value, s.Time)
	if !ok {
		return servicelog.Distance{}, false
	}
	return s.distance(t), true
}

// isPresent reports whether value is a time between the restore of the data and s.Time.
func (s State) isPresent(value string) bool {
	t, ok := timeOf(value, s.Time)
	if !ok {
		return false
	}
	restored := s.Time.Add(-s.Age).Truncate(time.Second)
	return !t.Before(restored) && t.Before(s.Time.Add(time.Second))
}

// unixTime matches a Unix time in seconds, milliseconds, microseconds or nanoseconds.
// Group 1 has the seconds, and group 2 or 3 has the fraction.
var unixTime = regexp.MustCompile(`^([12]\d{9})(?:\.(\d+)|(\d{3}|\d{6}|\d{9}))?$`)

// timeOf parses a Unix time, an HTTP date or an ISO 8601 timestamp.
// A timestamp without a zone is read as UTC or as local time, whichever is nearer to now.
func timeOf(value string, now time.Time) (_ time.Time, ok bool) {
	const shortest = 10
	const longest = 40
	if len(value) < shortest || len(value) > longest {
		return time.Time{}, false
	}
	if m := unixTime.FindStringSubmatch(value); m != nil {
		seconds, _ := strconv.ParseFloat(m[1]+"."+m[2]+m[3], 64)
		return time.UnixMilli(int64(seconds * 1e3)), true
	}
	if startsWithYear := value[4] == '-'; startsWithYear {
		return parseISOTime(value, now)
	}
	t, err := time.Parse(http.TimeFormat, value)
	return t, err == nil
}

func parseISOTime(value string, now time.Time) (_ time.Time, ok bool) {
	const layout = "2006-01-02T15:04:05"
	value = strings.Replace(value, " ", "T", 1)
	for _, zone := range []string{"Z07:00", "Z0700", "Z07"} {
		if t, err := time.Parse(layout+zone, value); err == nil {
			return t, true
		}
	}
	utc, err := time.Parse(layout, value)
	if err != nil {
		return time.Time{}, false
	}
	local, _ := time.ParseInLocation(layout, value, now.Location())
	if local.Sub(now).Abs() < utc.Sub(now).Abs() {
		return local, true
	}
	return utc, true
}

func isTime(value string) bool {
	_, ok := timeOf(value, time.Time{})
	return ok
}

// HasTime reports whether c has written a timestamp, from which a service may count a lease.
func HasTime(c contents.Change) bool {
	for _, value := range valuesOf(flattenChange(c)) {
		if isTime(value) {
			return true
		}
	}
	return false
}

// OnlyTimes reports whether c only moves timestamps in a row, as a heartbeat does.
func OnlyTimes(c contents.Change) bool {
	for name, value := range valuesOf(c) {
		if !isTime(value) && !isKey(c, name) {
			return false
		}
	}
	return isUpdate(c)
}
