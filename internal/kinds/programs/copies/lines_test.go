package copies

import (
	"fmt"
	"testing"
	"time"
)

func TestAgeOfReadsTheUsualTimestampsInAnyZone(t *testing.T) {
	stamped := time.Date(2026, 12, 26, 23, 59, 58, 123456789, time.UTC)
	const age = 3 * time.Second
	lines := map[string]time.Duration{
		fmt.Sprintf(`{"ts":%d.123456,"msg":"work"}`, stamped.Unix()): time.Microsecond,
		fmt.Sprintf(`{"time":%d,"pid":1}`, stamped.UnixMilli()):      time.Millisecond,
		fmt.Sprint(stamped.UnixNano(), " work"):                      time.Nanosecond,
		fmt.Sprint(stamped.Unix(), " work"):                          time.Second,
	}
	for _, offset := range []time.Duration{0, -8 * time.Hour, 5*time.Hour + 45*time.Minute} {
		for layout, precision := range map[string]time.Duration{
			time.RFC3339Nano: time.Nanosecond, time.RFC3339: time.Second, time.UnixDate: time.Second, "2006-01-02 15:04:05,000 INFO": time.Millisecond,
			"I0102 15:04:05.000000": time.Microsecond, "[02/Jan/2006:15:04:05 -0700]": time.Second, "3:04:05 PM": time.Second, "[15:04:05.00]": 10 * time.Millisecond,
		} {
			lines[stamped.In(time.FixedZone("", int(offset.Seconds()))).Format(layout)+" job due at 10:00:00"] = precision
		}
	}
	for line, want := range lines {
		got, precision, ok := ageOf(line, stamped.Add(age))
		if !ok || precision != want || got < age || got-precision >= age {
			t.Errorf("%s: age %v within %v (%v), want %v within %v", line, got, precision, ok, age, want)
		}
	}
	for _, line := range []string{"work", "order 1234567 of 127.0.0.1:6379", "took 12:30", "id 2900000000"} {
		if _, _, ok := ageOf(line, stamped); ok {
			t.Errorf("%q has no timestamp", line)
		}
	}
}
