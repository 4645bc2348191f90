package worklog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Takeovers collects the takeovers of several stories, by the word of their fault. A fault under which no copy
// took over has an empty list.
type Takeovers map[string][]time.Duration

// Add adds a story. ok says whether a copy took over.
func (t Takeovers) Add(word string, took time.Duration, ok bool) {
	times := t[word]
	if ok {
		times = append(times, took)
	}
	t[word] = times
}

// Longest returns the longest takeover under a fault, or 0.
func (t Takeovers) Longest(word string) time.Duration {
	return slices.Max(append([]time.Duration{0}, t[word]...))
}

// String lists the longest takeover for each fault.
func (t Takeovers) String() string {
	var measured, never []string
	for _, word := range FaultWords() {
		if times, tried := t[word]; len(times) > 0 {
			measured = append(measured, fmt.Sprintf("%s %.1f s", word, t.Longest(word).Seconds()))
		} else if tried {
			never = append(never, word)
		}
	}
	parts := []string{strings.Join(measured, ", ")}
	if never != nil {
		parts = append(parts, "none under "+strings.Join(never, ", "))
	}
	return cmp.Or(strings.TrimPrefix(strings.Join(parts, "; "), "; "), "not measured")
}

// Unmoved says why the stories prove too little if the lock has a stated lease, and yet stayed with each copy
// that was cut off or frozen. Otherwise it returns "".
func (t Takeovers) Unmoved(lease time.Duration) string {
	cut, triedCut := t[FaultWord(Cut)]
	frozen, triedFreeze := t[FaultWord(Freeze)]
	if lease == 0 || !triedCut && !triedFreeze || len(cut)+len(frozen) > 0 {
		return ""
	}
	return fmt.Sprintf("no replica took over from one that was partitioned or paused for longer than the lease of %v, so those stories prove nothing: "+
		"state the real lease with --ttl, or leave it out if the lock ends only with its connection", lease)
}
