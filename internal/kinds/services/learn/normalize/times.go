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

// State is the changes at one moment.
type State struct {
	Changes Changes
	Time    time.Time
	Answers Changes       `json:"-"`          // from OfAnswer
	Age     time.Duration `json:",omitempty"` // since the data was restored
}

// With returns the state with other changes.
func (s State) With(changes ...contents.Change) State {
	s.Changes = changes
	return s
}

// all returns the changes, and then the answers.
func (s State) all(yield func(int, contents.Change) bool) {
	for i := range len(s.Changes) + len(s.Answers) {
		if !yield(i, s.at(i)) {
			return
		}
	}
}

func (s State) at(i int) contents.Change {
	if i < len(s.Changes) {
		return s.Changes[i]
	}
	return s.Answers[i-len(s.Changes)]
}

// distance returns how far a time may have lain ahead when it was written. Programs round times to whole seconds.
func (s State) distance(t time.Time) servicelog.Distance {
	left := t.Sub(s.Time).Seconds()
	return servicelog.Distance{int64(math.Floor(left)) - 1, int64(math.Ceil(left+s.Age.Seconds())) + 1}
}

// isPresent reports whether a value is a time between the restore and the state.
func (s State) isPresent(value string) bool {
	t, ok := timeOf(value, s.Time)
	return ok && !t.Before(s.Time.Add(-s.Age).Truncate(time.Second)) && t.Before(s.Time.Add(time.Second))
}

var unixTime = regexp.MustCompile(`^([12]\d{9})(?:\.(\d+)|(\d{3}|\d{6}|\d{9}))?$`)

// timeOf reads a timestamp or a Unix time. One without a zone is in UTC or in local time, whichever is nearer to now.
func timeOf(value string, now time.Time) (_ time.Time, ok bool) {
	const shortest, longest = 10, 40
	if len(value) < shortest || len(value) > longest {
		return time.Time{}, false
	} else if m := unixTime.FindStringSubmatch(value); m != nil {
		seconds, _ := strconv.ParseFloat(m[1]+"."+m[2]+m[3], 64)
		return time.UnixMilli(int64(seconds * 1e3)), true
	} else if value[4] != '-' {
		t, err := time.Parse(http.TimeFormat, value)
		return t, err == nil
	}
	const layout = "2006-01-02T15:04:05"
	value = strings.Replace(value, " ", "T", 1)
	for _, zone := range []string{"Z07:00", "Z0700", "Z07"} {
		if t, err := time.Parse(layout+zone, value); err == nil {
			return t, true
		}
	}
	t, err := time.Parse(layout, value)
	if local, _ := time.ParseInLocation(layout, value, now.Location()); local.Sub(now).Abs() < t.Sub(now).Abs() {
		t = local
	}
	return t, err == nil
}

func isTime(value string) bool {
	_, ok := timeOf(value, time.Time{})
	return ok
}

// expiryColumn has the time at which a key expires.
const expiryColumn = "expiry"

// columned returns the state's changes with a column for each value in JSON, and one for the expiry of a key.
func (s State) columned() Changes {
	all := flatten(s.Changes)
	for i, copied := 0, false; i < len(all); i++ {
		if c := all[i]; c.Left > 0 && c.New != nil {
			if !copied {
				all, copied = append(Changes(nil), all...), true
			}
			all[i].New = contents.Row{expiryColumn: s.Time.Add(c.Left).UTC().Format(time.RFC3339Nano)}
			for name, value := range c.New {
				all[i].New[name] = value
			}
		}
	}
	return all
}

// HasTime reports whether a change has written a timestamp, from which a service may count a lease.
func HasTime(c contents.Change) bool {
	for _, value := range valuesOf(flatten(Changes{c})[0]) {
		if isTime(value) {
			return true
		}
	}
	return false
}

// OnlyTimes reports whether a change only moves timestamps in a row, as a heartbeat does.
func OnlyTimes(c contents.Change) bool {
	for name, value := range valuesOf(c) {
		if !isTime(value) && !isKey(c, name) {
			return false
		}
	}
	return isUpdate(c)
}
