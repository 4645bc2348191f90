package notation

import (
	"bytes"
	"regexp"
)

const (
	monthName = `(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*`
	weekday   = `(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,? )?`
	zoneName  = `(?:UTC|GMT|(?:[ECMP]|AE|NZ)[SD]T|[CEW]ES?T|[BIJK]ST|MSK|SGT|HKT|BRT)`
)

var (
	// dayBefore matches a date at the end of a text. It also matches forms that Parse refuses, so that
	// they do not pass for a time without a date.
	dayBefore = regexp.MustCompile(`(?:\b[IWEF]|\b)(` + weekday + `(?:\d{1,4}[-/.]\d\d?[-/.]\d{1,4}|\d\d[-/]\d\d|(?:20\d\d)?[01]\d[0-3]\d|` +
		monthName + ` +\d\d?(?:,? \d{4})?|\d{1,4}[-/ ]` + monthName + `(?:[-/ ]\d{2,4})?)(?:[T:_-]|,? +|\t| @ ))$`)
	// clockAfter matches what may follow the seconds.
	clockAfter = regexp.MustCompile(`^(?:[.,]\d+)?(?:[ \x{202f}][AP]M\b)?(?:Z\b| ?[+-]\d\d(?::?\d\d)?\b(?: [+-]\d+\b)?)?(?: ` + zoneName + `\b)?`)
	yearAfter  = regexp.MustCompile(`^ 20\d\d\b`)
	// epochFirst matches the seconds to nanoseconds since 1970 at the beginning of a line.
	epochFirst = regexp.MustCompile(`^\[?([1-3]\d{9}(?:\.\d+|(?:\d{3}){0,3})|[1-3]\.\d+e\+09)[\s\]]`)
)

// FindTime returns the bounds of the first time in a line of text. A time of day needs its seconds, and
// a number counts only at the beginning.
func FindTime(line []byte) (from, to int, found bool) {
	const longestDay = 32
	if m := epochFirst.FindSubmatchIndex(line[:min(len(line), longestDay)]); m != nil {
		return m[2], m[3], true
	}
	for i := range line {
		if !hasShape(line[i:], "0:00:00") || hasShape(line[i:], "0:00:00:00") && !hasShape(line[i:], "0:00:00:000") {
			continue
		}
		if from, to = i, i+len("0:00:00"); i > 0 && hasShape(line[i-1:], "0") {
			from--
		}
		to += len(clockAfter.Find(line[to:min(len(line), to+2*longestDay)]))
		before := line[max(from-longestDay, 0):from]
		if day := dayBefore.FindSubmatch(before); day != nil {
			if from -= len(day[1]); line[from] > '9' && bytes.Count(day[1], []byte(" ")) > 2 { // as in Sat Mar 14 10:00:00 2026
				to += len(yearAfter.Find(line[to:]))
			}
		} else if bytes.HasSuffix(before, []byte(":")) && bytes.Count(before[max(len(before)-4, 0):], []byte(":")) > 1 {
			continue // the end of a hardware address
		}
		return from, to, true
	}
	return 0, 0, false
}

// hasShape reports whether a text begins like shape, in which 0 stands for any digit.
func hasShape(text []byte, shape string) bool {
	if len(text) < len(shape) {
		return false
	}
	for i, c := range text[:len(shape)] {
		if c != shape[i] && (shape[i] != '0' || c < '0' || c > '9') {
			return false
		}
	}
	return true
}
