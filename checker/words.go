package checker

import (
	"fmt"
	"strconv"

	"github.com/lockcheck/lockcheck/history"
)

// formatTime formats a time of the history for people, or the number of the event if
// the history has no times.
func formatTime(h *history.History, t int64) string {
	switch {
	case t >= history.Never:
		return "the end"
	case t <= -history.Never:
		return "the start"
	case h.Timeless:
		return fmt.Sprintf("event %d", t)
	}
	return formatMillis(t)
}

// objectName names a key in a sentence.
func objectName(h *history.History, key int32) string { return quoteOr(h.Keys[key], "the object") }

// quoteOr quotes a key. If the key is empty, it returns fallback instead.
func quoteOr(key, fallback string) string {
	if key == "" {
		return fallback
	}
	return fmt.Sprintf("%q", key)
}

// shorten truncates long values for use in sentences.
func shorten(s string) string {
	if len(s) > 40 {
		return s[:37] + "..."
	}
	return s
}

// formatMillis formats a duration in milliseconds, with one decimal. Durations below 1 ms
// get three decimals, those below 1 µs six.
func formatMillis(d int64) string {
	digits := 1
	switch size := max(d, -d); {
	case size == 0:
	case size < 1_000:
		digits = 6
	case size < 1_000_000:
		digits = 3
	}
	return strconv.FormatFloat(float64(d)/1e6, 'f', digits, 64) + " ms"
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
