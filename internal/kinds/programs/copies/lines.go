package copies

import (
	"regexp"
	"strconv"
	"time"
)

// readLines returns the functions that take evidence from each line of an execution, and from the end of its output.
func (p *player) readLines(r *programCopy, x *execution) (see func(line string), done func()) {
	work, idle, ready := matcher(p.config.Work), matcher(p.config.Idle), matcher(p.config.Ready)
	s := &stretch{player: p, of: r, trimmed: true}
	// A copy may lose the lock and get it again. That takes a lease, unless it has none.
	if s.longestGap = max(p.Lease, time.Second); !p.Leased {
		if s.longestGap = 5 * time.Second; p.Once {
			s.longestGap = 0
		}
	}
	return func(line string) {
		wall, arrival := time.Now(), p.now()
		if ready(line) {
			p.update(func() { x.ready = true })
		}
		switch {
		case idle(line):
			s.close()
		case work(line):
			age, precision, ok := ageOf(line, wall)
			if at := arrival - age; ok && at+precision >= x.began {
				s.add(sign{from: max(at, x.began), to: min(at+precision, arrival)})
			} else {
				s.add(sign{from: arrival, to: arrival, suspected: true})
			}
		}
	}, s.close
}

// matcher returns a function that matches lines. An empty pattern matches none.
func matcher(pattern string) func(line string) bool {
	re, err := regexp.Compile(pattern)
	if pattern == "" || err != nil { // program.Config.Check reports the error
		return func(string) bool { return false }
	}
	return re.MatchString
}

// timestamp matches a time of day, or a Unix time in seconds or finer units. Its groups are the
// minutes, seconds and fraction of the former, and the seconds and fraction of the latter.
var timestamp = regexp.MustCompile(`(?:^|[^\d:]|\d{4}:)\d?\d:(\d\d):(\d\d)(?:[.,:](\d{1,9}))?|\b([12]\d{9})(?:\.(\d{1,9})\d*|(\d{3}|\d{6}|\d{9}))?\b`)

// zoneStep is the unit in which time zones differ.
const zoneStep = 15 * time.Minute

// ageOf returns how long before its arrival a line was stamped, by the first timestamp in it. The
// true time is up to precision later than the stamp. ageOf needs neither the date nor the time zone,
// since no line that counts is older than zoneStep.
func ageOf(line string, arrival time.Time) (age, precision time.Duration, ok bool) {
	m := timestamp.FindStringSubmatch(line)
	if m == nil {
		return 0, 0, false
	}
	number := func(digits string) time.Duration {
		n, _ := strconv.ParseInt(digits, 10, 64) // "" counts as 0
		return time.Duration(n)
	}
	fraction := m[3] + m[5] + m[6]
	precision = time.Second
	for range fraction {
		precision /= 10
	}
	stamp := number(m[1])*time.Minute + number(m[2]+m[4])*time.Second + number(fraction)*precision
	const rounding = time.Millisecond // a stamp may be rounded up
	age = time.Duration(arrival.UnixNano()) + rounding - stamp
	if m[4] == "" {
		age %= zoneStep
	}
	return max(age-rounding, 0), precision, age >= 0
}
