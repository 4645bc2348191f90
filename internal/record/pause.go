package record

import (
	"encoding/json"

	"github.com/lockcheck/lockcheck/history"
)

// The process "harness" records these events when it pauses and resumes one thread. The value of each is a Pause.
// A scheduler may pause any thread, so such a pause is no fault, and excuses nothing.
const (
	PausedEvent  = "paused"
	ResumedEvent = "resumed"
)

// Pause says which thread lockcheck has held before which line of the library.
type Pause struct {
	Client string `json:"client"` // whose work the thread does
	During string `json:"during"` // that work, such as "release"
	Thread string `json:"thread"`
	Line   string `json:"line"`
	Other  string `json:"other"` // the client that works meanwhile

	From, To history.Event `json:"-"`
}

// Pauses returns the pauses among some events. One that has not ended has its own event as To.
func Pauses(events []history.Event) (all []Pause) {
	for _, e := range events {
		switch {
		case e.Process != history.Harness:
		case e.F == PausedEvent:
			p := Pause{From: e, To: e}
			if json.Unmarshal(e.Value, &p) == nil {
				all = append(all, p)
			}
		case e.F == ResumedEvent && len(all) > 0:
			all[len(all)-1].To = e
		}
	}
	return all
}

// PauseBefore returns the last pause that began by some time, or nil.
func PauseBefore(h *history.History, t int64) (last *Pause) {
	for _, p := range Pauses(h.Other) {
		if p.From.Time <= t {
			last = &p
		}
	}
	return last
}
